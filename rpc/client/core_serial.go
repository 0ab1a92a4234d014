package client

import (
	"fmt"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// serialCore calls a core one method at a time. So the check before a renewal can run at any moment, and waits for a
// call that hangs.
type serialCore struct {
	mu           sync.Mutex // held during each call
	core         GroupCore
	withReceipts bool
}

func (s *serialCore) Load(page *pb.Records, sequence uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Load(page, sequence)
}

func (s *serialCore) Apply(accepted []*pb.AcceptedTransition) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Apply(accepted)
}

func (s *serialCore) Checksums() (*pb.Checksums, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Checksums()
}

func (s *serialCore) Match(claims []command.Claim, ts []command.Transition) ([]command.Claim, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	longer, err := s.core.Match(claims, ts)
	if n := len(longer) - len(claims); err == nil && n != len(ts) {
		err = fmt.Errorf("the core has made %d claims for %d transitions", n, len(ts))
	}
	return longer, err
}

func (s *serialCore) Account(address command.Address) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Account(address)
}

// exclusively runs code of the program that uses the core.
func (s *serialCore) exclusively(use func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	use()
}
