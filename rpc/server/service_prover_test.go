package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
)

type largeInputs struct{ Prover }

func (largeInputs) ProofInput(inputs.Key) ([]byte, [32]byte, error) {
	return make([]byte, 64<<20), [32]byte{}, nil
}

// farProver reads an input at a rate, in bytes per second.
type farProver struct {
	grpc.ServerStream

	rate time.Duration
}

func (farProver) Context() context.Context { return context.Background() }

func (p farProver) Send(m *pb.FetchInputResponse) error {
	time.Sleep(time.Duration(len(m.GetChunk())) * time.Second / p.rate)
	return nil
}

func TestALargeInputCrossesASlowLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &proverService{Server: &Server{
			cfg: Config{Prover: largeInputs{}, MaxMessageBytes: 1 << 20}, fetches: make(chan struct{}, 1),
		}}
		for rate, arrives := range map[time.Duration]bool{slowestFetch: true, slowestFetch / 4: false} {
			err := p.FetchInput(&pb.FetchInputRequest{HeaderHash: make([]byte, 32)}, farProver{rate: rate})
			if (err == nil) != arrives {
				t.Errorf("at %d bytes a second: %v", rate, err)
			}
		}
	})
}
