package client

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// InGroups returns a GroupCore that calls a core for each transition. Match and Account fail unless it is a [Matcher].
func InGroups(core Core) GroupCore {
	s := singleCore{Core: core}
	s.receipts, _ = core.(ReceiptCore)
	s.matcher, _ = core.(Matcher)
	return &s
}

type singleCore struct {
	Core
	receipts ReceiptCore // the core, if it wants receipts
	matcher  Matcher     // the core, if it can match
}

func (s *singleCore) WantsReceipts() bool { return s.receipts != nil }

func (s *singleCore) Checksums() (*pb.Checksums, error) { return s.Core.Checksums(), nil }

func (s *singleCore) Apply(accepted []*pb.AcceptedTransition) error {
	for _, a := range accepted {
		t, err := wire.AcceptedTransition(a.GetTransition())
		switch {
		case err != nil:
		case s.receipts != nil:
			err = s.receipts.ApplyWithReceipt(a.GetSequence(), t, a.GetReceipt())
		default:
			err = s.Core.Apply(a.GetSequence(), t)
		}
		if err != nil {
			return fmt.Errorf("apply transition %d: %w", a.GetSequence(), err)
		}
	}
	return nil
}

func (s *singleCore) Match(claims []command.Claim, ts []command.Transition) ([]command.Claim, error) {
	if s.matcher == nil {
		return nil, s.cannotMatch()
	}
	for i := range ts {
		accepted := s.matcher.Match(ts[i])
		claims = append(claims, wire.ClaimOf(accepted, s.Core.Checksums()))
	}
	return claims, nil
}

func (s *singleCore) Account(address command.Address) (uint64, error) {
	if s.matcher == nil {
		return 0, s.cannotMatch()
	}
	return s.matcher.Account(address), nil
}

func (s *singleCore) cannotMatch() error { return fmt.Errorf("%T is no client.Matcher", s.Core) }
