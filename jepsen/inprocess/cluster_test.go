package inprocess_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
)

// The first candidate dials itself, which times out if the machine stalls.
func TestATimerElectsIfTheFirstCampaignFails(t *testing.T) {
	c, err := inprocess.Start(inprocess.Options{IDs: []string{"a", "b", "c"}, Configure: func(config *cluster.Config) {
		config.HeartbeatTimeout = time.Second
		config.Seams.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			if addr == config.Bind {
				return nil, context.DeadlineExceeded
			}
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err = c.Leader(t.Context()); err != nil {
		t.Error(err)
	}
	if err = c.Close(); err != nil {
		t.Error(err)
	}
}
