package sidecar

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Engine is a matching engine in another process. It implements client.GroupCore.
type Engine struct {
	*link
	withReceipts, withRollbacks bool
}

func (e *Engine) ask(name string, m *pb.ToEngine) (*pb.EngineAnswer, error) {
	a, err := e.call(name, encode(m))
	return a.EngineAnswer, err
}

// WantsReceipts reports what the engine has asked for in its greeting.
func (e *Engine) WantsReceipts() bool { return e.withReceipts }

// Load gives the engine a page of a snapshot.
func (e *Engine) Load(page *pb.Records, sequence uint64) error {
	load := &pb.EnginePage{Records: page, Sequence: sequence}
	_, err := e.ask("load", &pb.ToEngine{Kind: &pb.ToEngine_Load{Load: load}})
	return err
}

// Apply gives the engine transitions that Holdfast has accepted.
func (e *Engine) Apply(accepted []*pb.AcceptedTransition) error {
	_, err := e.ask("apply", &pb.ToEngine{Kind: &pb.ToEngine_Apply{Apply: &pb.AcceptedTransitions{Accepted: accepted}}})
	return err
}

// Checksums asks for the checksums of the engine's state.
func (e *Engine) Checksums() (*pb.Checksums, error) {
	a, err := e.ask("checksums", &pb.ToEngine{Kind: &pb.ToEngine_Checksums{Checksums: true}})
	if err == nil && a.GetChecksums() == nil {
		err = e.failf("has answered checksums without any")
	}
	return a.GetChecksums(), err
}

// Match has the engine execute transitions, and appends its claims. It is on every order's path, so it encodes by hand.
func (e *Engine) Match(claims []command.Claim, ts []command.Transition) ([]command.Claim, error) {
	a, err := e.call("execute", func(dst []byte) (_ []byte, err error) {
		dst, execute := wire.Open(dst, tagExecute)
		for i := range ts {
			var at int
			dst, at = wire.Open(dst, tagTransitions)
			if dst, err = wire.AppendTransition(dst, &ts[i]); err != nil {
				return nil, err
			}
			dst = wire.Close(dst, at)
		}
		return wire.Close(dst, execute), nil
	})
	if err != nil {
		return nil, err
	}
	if n := len(a.claims); n != len(ts) {
		return nil, e.failf("has answered execute with %d claims for %d transitions", n, len(ts))
	}
	if slices.Contains(a.claims, command.Claim{}) {
		return nil, e.failf("has answered execute with a claim that has no checksums")
	}
	return append(claims, a.claims...), nil
}

// Account asks for the account of a deposit.
func (e *Engine) Account(address command.Address) (uint64, error) {
	a, err := e.ask("account", &pb.ToEngine{Kind: &pb.ToEngine_Account{Account: address[:]}})
	if err == nil && a.GetAccount() == 0 {
		err = e.failf("has answered account with 0, which is the fee account")
	}
	return a.GetAccount(), err
}
