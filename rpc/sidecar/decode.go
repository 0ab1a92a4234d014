package sidecar

// Orders and claims are on every order's path, so their usual encodings are decoded by hand. Every other message goes
// to the generated code, which alone decides whether it is valid.

import (
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Tags of the fields: number << 3 | wire type (0 varint, 2 bytes).
const (
	tagExecute     = 4<<3 | 2 // ToEngine
	tagAnswer      = 1<<3 | 2 // FromEngine
	tagOrders      = 2<<3 | 2
	tagID          = 1 << 3 // EngineGroup
	tagTransitions = 2<<3 | 2
	tagClaims      = 4<<3 | 2 // EngineAnswer
)

// answer is an EngineAnswer with its claims decoded. A claim without checksums is the zero value.
type answer struct {
	*pb.EngineAnswer
	claims []command.Claim
}

// group is an EngineGroup of orders.
type group struct {
	id          uint64
	transitions []command.Transition
	faults      map[int]error // of the invalid ones, by index
}

// decode returns the answer or the orders that a FromEngine has, or neither if b is no such message.
func decode(b []byte) (*answer, *group) {
	if a, g, ok := scan(b); ok {
		return a, g
	}
	m := &pb.FromEngine{}
	switch err := proto.Unmarshal(b, m); {
	case err == nil && m.GetAnswer() != nil:
		a := &answer{m.GetAnswer(), make([]command.Claim, len(m.GetAnswer().GetClaims()))}
		for i, c := range a.GetClaims() {
			if c.GetChecksums() != nil {
				a.claims[i] = wire.ClaimOf(c.GetAccepted(), c.GetChecksums())
			}
		}
		return a, nil
	case err == nil && m.GetOrders() != nil:
		g := &group{id: m.GetOrders().GetId(), faults: map[int]error{}}
		for i, message := range m.GetOrders().GetTransitions() {
			t, fault := wire.Transition(message)
			g.transitions, g.faults[i] = append(g.transitions, t), fault
		}
		return nil, g
	}
	return nil, nil
}

func scan(b []byte) (a *answer, g *group, ok bool) {
	outer := wire.NewScan(b)
	kind := outer.Tag()
	s := wire.NewScan(outer.Bytes())
	switch kind {
	case tagAnswer:
		a = &answer{}
		a.claims, ok = scanAll(&s, tagClaims, wire.ScanClaim)
	case tagOrders:
		if g = (&group{}); s.Is(tagID) {
			g.id = s.Uvarint()
		}
		g.transitions, ok = scanAll(&s, tagTransitions, wire.ScanTransition)
	}
	return a, g, ok && s.Done() && outer.Done()
}

// scanAll decodes a repeated field of at most a group's length.
func scanAll[T any](s *wire.Scan, tag byte, one func([]byte, *T) bool) ([]T, bool) {
	n := 0
	for ahead := *s; n < wire.MaxGroup && ahead.Is(tag); ahead.Bytes() {
		n++
	}
	all := make([]T, n)
	for i := range all {
		if !s.Is(tag) || !one(s.Bytes(), &all[i]) {
			return nil, false
		}
	}
	return all, true
}
