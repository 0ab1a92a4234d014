package client

import (
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// serialCore calls a core one method at a time. So the check before a renewal can run at any moment, and waits for a
// call that hangs.
type serialCore struct {
	mu       sync.Mutex // held during each call
	core     Core
	matcher  Matcher     // the core, in checked mode only
	receipts ReceiptCore // the core, if it wants receipts
}

func newSerialCore(core Core, checked bool) *serialCore {
	s := &serialCore{core: core}
	s.receipts, _ = core.(ReceiptCore)
	if checked {
		s.matcher, _ = core.(Matcher)
	}
	return s
}

func (s *serialCore) Load(page *pb.Records, sequence uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Load(page, sequence)
}

func (s *serialCore) Apply(sequence uint64, t command.Transition, r *pb.Receipt) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.receipts != nil {
		return s.receipts.ApplyWithReceipt(sequence, t, r)
	}
	return s.core.Apply(sequence, t)
}

func (s *serialCore) Checksums() *pb.Checksums {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Checksums()
}

// Match also returns the checksums after the transition.
func (s *serialCore) Match(t command.Transition) (accepted bool, after *pb.Checksums) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.matcher.Match(t), s.core.Checksums()
}

func (s *serialCore) Account(address command.Address) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.matcher.Account(address)
}

// exclusively runs code of the program that uses the core.
func (s *serialCore) exclusively(use func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	use()
}
