package server

import (
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// skewedCluster is a cluster whose other voters say that this replica's clock is ahead by skew.
type skewedCluster struct {
	*soloCluster
	skew time.Duration
}

func (c skewedCluster) Status() cluster.Status {
	return cluster.Status{Clock: cluster.Clock{Skew: c.skew}}
}

// A replica with a wrong clock reports the same ages as the others. Otherwise it would raise alerts, or hide them.
func TestAgesIgnoreAWrongClock(t *testing.T) {
	const age = 10 * time.Minute
	for _, skew := range []time.Duration{0, time.Hour, -time.Hour} {
		s := newSoloSequencer(t)
		c := skewedCluster{s.cfg.Cluster.(*soloCluster), skew}
		s.readiness.replayed.Store(true)
		s.cfg.Cluster, c.ms = c, time.Now().Add(-skew-age).UnixMilli()
		_, err := s.SubmitOnce(t.Context(), &pb.SubmitOnceRequest{
			Transition: &pb.Transition{Kind: &pb.Transition_EndImport{EndImport: &pb.EndImport{}}},
		})
		if err == nil {
			_, err = propose(t.Context(), c, command.TypeSeal, command.Seal{Number: 1, TimeMs: c.ms, ProgramVersion: 1}.Append(nil))
		}
		if err != nil {
			t.Fatal(err)
		}
		layers, err := (&verifyService{Server: s.Server}).Layers(t.Context(), &pb.LayersRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if got := time.Duration(layers.GetLags()[0].GetAgeMs()) * time.Millisecond; got.Truncate(age) != age {
			t.Errorf("with a skew of %v, a batch of %v ago has the age %v", skew, age, got)
		}
	}
}
