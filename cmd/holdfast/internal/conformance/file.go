package conformance

import (
	"cmp"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

//go:embed rules.jsonl
var rulesText string

// File is the file of rules. Its first line has these fields, and each later one a Rule or one of that rule's steps.
type File struct {
	Version int    `json:"version"`
	Program uint32 `json:"program"`
	// NotCovered has the reason for each rejection code or rule that no step shows.
	NotCovered map[string]string `json:"notCovered"`
	Rules      []Rule            `json:"-"`
}

// Rule is a named run of steps. It begins in the state in which the rule before it ended.
type Rule struct {
	Name string `json:"rule"`
	Text string `json:"text"`
	Flow Flow   `json:"flow,omitempty"`
	// Settings are those of a Policy rule, by their keys. Under them the cluster rejects the Refused steps, which come
	// after the others and change nothing.
	Settings map[string]string `json:"settings,omitempty"`
	Refused  []Step            `json:"refused,omitempty"`
	Line     int               `json:"-"`
	Steps    []Step            `json:"-"`
}

// Contract stands for the contract's address in the file.
var Contract = command.Address{0xc0} //nolint:gochecknoglobals // a constant

// Flow says what Play does in addition to a rule's steps.
type Flow string

// The flows.
const (
	// Standby rules are followed even by a core that matches the others, so they begin and end with a handover.
	Standby Flow = "standby"
	// Rollback rules are played, rolled back and played again.
	Rollback Flow = "rollback"
	// Queue rules have entries of the L1 queue.
	Queue Flow = "queue"
	// Policy rules have settings, which only a core in checked mode must apply.
	Policy Flow = "policy"
	// Failover rules lose the cluster's leader.
	Failover Flow = "failover"
)

// Source says where a step comes from if it is not submitted.
type Source string

// The sources.
const (
	FromL1   Source = "l1"   // an entry of the L1 queue
	FromExit Source = "exit" // the cluster clears the way for the exit request that follows
)

// The codes of a step that are not rejections.
const (
	accepted = "accepted"
	invalid  = "INVALID"
)

// Step is a transition with its result.
type Step struct {
	JSON  json.RawMessage `json:"transition"`
	From  Source          `json:"from,omitempty"`
	Times int             `json:"times,omitempty"` // the result is that of the last time
	Code  string          `json:"code"`
	Rests uint64          `json:"rests,omitempty,string"`
	// Fills has the maker's order id, the price, the size, the maker's fee and the taker's fee of the first trades.
	Fills [][5]string `json:"fills,omitempty"`
	// The state after the step. The file leaves out what has not changed, and Read fills it in.
	Sequence uint64  `json:"sequence,omitempty,string"`
	Orders   *uint64 `json:"orders,omitempty,string"`
	Funds    *uint64 `json:"funds,omitempty,string"`

	Line       int                `json:"-"`
	Transition command.Transition `json:"-"` // zero if the step is invalid
}

// Read returns the file of rules. The file's tokens and owners are made up, so aliases gives the addresses that stand
// for them on a chain. No checksum depends on an address.
func Read(aliases map[command.Address]command.Address) (*File, error) {
	var pairs []string
	for from, to := range aliases {
		pairs = append(pairs, base64.StdEncoding.EncodeToString(from[:]), base64.StdEncoding.EncodeToString(to[:]))
	}
	f, before, n := &File{}, Step{Orders: new(uint64), Funds: new(uint64)}, 0
	for line := range strings.Lines(strings.NewReplacer(pairs...).Replace(rulesText)) {
		var err error
		switch n++; {
		case n == 1:
			err = json.Unmarshal([]byte(line), f)
		case strings.HasPrefix(line, `{"rule"`):
			f.Rules = append(f.Rules, Rule{Line: n})
			err = json.Unmarshal([]byte(line), &f.Rules[len(f.Rules)-1])
		default:
			before, err = readStep(line, Step{Line: n}, &before)
			rule := &f.Rules[len(f.Rules)-1]
			rule.Steps = append(rule.Steps, before)
		}
		if err != nil {
			return nil, fmt.Errorf("read line %d of the rules: %w", n, err)
		}
	}
	return f, nil
}

func readStep(line string, s Step, before *Step) (_ Step, err error) {
	if err = json.Unmarshal([]byte(line), &s); err != nil {
		return s, err
	}
	s.Times, s.Sequence = max(s.Times, 1), cmp.Or(s.Sequence, before.Sequence)
	s.Orders, s.Funds = cmp.Or(s.Orders, before.Orders), cmp.Or(s.Funds, before.Funds)
	m := &pb.Transition{}
	if err = protojson.Unmarshal(s.JSON, m); err == nil && s.Code != invalid {
		s.Transition, err = wire.Transition(m)
	}
	return s, err
}

// Accepted yields the transitions of the accepted steps.
func (f *File) Accepted() iter.Seq[command.Transition] {
	return func(yield func(command.Transition) bool) {
		for _, rule := range f.Rules {
			for _, s := range rule.Steps {
				if s.Code == accepted && !yield(s.Transition) {
					return
				}
			}
		}
	}
}

// differsFrom describes how a cluster's state differs from the one after the step. It is empty if they are equal.
func (s *Step) differsFrom(now *pb.GetLeaseResponse) string {
	sequence, sums := now.GetMark().GetSequence(), now.GetChecksums()
	if sequence == s.Sequence && sums.GetOrders() == *s.Orders && sums.GetFunds() == *s.Funds {
		return ""
	}
	return fmt.Sprintf("the cluster has sequence %d, orders %d, funds %d instead of %d, %d, %d",
		sequence, sums.GetOrders(), sums.GetFunds(), s.Sequence, *s.Orders, *s.Funds)
}
