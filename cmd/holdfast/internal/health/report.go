// Package health collects the status of all replicas, and prints it.
//
//	report := health.Collect(ctx, rem, c)
//	health.Table(w, report)
package health

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Replica is the answer of one endpoint, or its error.
type Replica struct {
	Endpoint string         `json:"endpoint"`
	Error    string         `json:"error,omitempty"`
	Status   map[string]any `json:"status,omitempty"`

	Reply *pb.StatusResponse `json:"-"`
}

// Report is the status of each replica, and of the layers.
type Report struct {
	Replicas []*Replica     `json:"replicas"`
	Layers   map[string]any `json:"layers"`

	LayersReply *pb.LayersResponse `json:"-"`
}

// Collect asks all endpoints at the same time, and then the replicas that they name.
func Collect(ctx context.Context, rem *remote.Cluster, c *client.Client) *Report {
	r := &Report{}
	asked := map[string]bool{}
	ask := func(addrs []string) {
		var all sync.WaitGroup
		for _, addr := range addrs {
			if asked[addr] || addr == "" {
				continue
			}
			asked[addr] = true
			rs := &Replica{Endpoint: addr}
			r.Replicas = append(r.Replicas, rs)
			all.Go(func() { AskStatus(ctx, c, rs) })
		}
		all.Wait()
	}
	ask(rem.Endpoints)
	var named []string
	for _, rs := range r.Replicas {
		for _, p := range rs.Reply.GetPeers() {
			named = append(named, p.GetRpcAddress())
		}
	}
	ask(named)
	for _, rs := range r.Replicas {
		if rs.Error == "" && r.LayersReply == nil {
			r.LayersReply, _ = client.AskAt(ctx, c, rs.Endpoint, pb.NewVerifyServiceClient,
				pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
		}
	}
	if r.LayersReply != nil {
		r.Layers = output.Document(r.LayersReply)
	}
	return r
}

// AskStatus asks rs.Endpoint for its status, and stores the answer or the error in rs.
func AskStatus(ctx context.Context, c *client.Client, rs *Replica) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	var err error
	rs.Reply, err = client.AskAt(ctx, c, rs.Endpoint, pb.NewAdminServiceClient,
		pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		rs.Error = status.Convert(err).Message()
		return
	}
	rs.Status = output.Document(rs.Reply)
}

// Explain prints why single replicas do not answer, and returns the error of CheckLeader. If no replica answers, it
// prints nothing, because exit prints the same diagnosis.
func Explain(a *app.App, r *Report) error {
	var silent []string
	for _, rs := range r.Replicas {
		if rs.Error != "" {
			silent = append(silent, rs.Endpoint)
		}
	}
	if len(silent) < len(r.Replicas) {
		*a.Asked = false // so that exit does not diagnose the endpoints again
		for _, cause := range a.Diagnose(silent) {
			a.Progress("%s", cause)
		}
	}
	err := r.CheckLeader()
	if err != nil {
		a.Progress("if a majority of the disks is lost, `holdfast recover --config FILE` shows what can come back")
	}
	return err
}

// CheckLeader returns an error, with its exit status, if no replica answers or none knows a leader. Without a leader a
// cluster takes no writes.
func (r *Report) CheckLeader() error {
	answered := false
	for _, rs := range r.Replicas {
		if rs.Error == "" {
			answered = true
			if rs.Reply.GetLeader() != "" {
				return nil
			}
		}
	}
	if !answered {
		return &exitcode.Error{
			Code: exitcode.Unreachable, Err: errors.New("no replica answered when it was asked for its status"),
		}
	}
	return &exitcode.Error{Code: exitcode.Unreachable, Err: errors.New("no replica knows a leader: fewer than a majority are up, or an election is running; a new cluster waits for all its replicas")}
}

// newest returns the answer of the replica that has applied the most.
func (r *Report) newest() *pb.StatusResponse {
	var newest *pb.StatusResponse
	for _, rs := range r.Replicas {
		if rs.Reply.GetAppliedIndex() > newest.GetAppliedIndex() {
			newest = rs.Reply
		}
	}
	return newest
}

// drifted returns two replicas of one release whose configurations differ; ok is false if there are none.
func (r *Report) drifted() (one, other string, ok bool) {
	for i, x := range r.Replicas {
		for _, y := range r.Replicas[:i] {
			p, q := y.Reply, x.Reply
			if p != nil && q != nil && p.GetVersion() == q.GetVersion() && !bytes.Equal(p.GetConfigDigest(), q.GetConfigDigest()) {
				return p.GetId(), q.GetId(), true
			}
		}
	}
	return "", "", false
}
