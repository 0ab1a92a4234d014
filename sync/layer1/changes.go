package layer1

// Whoever holds a role, or chooses a verifier, can take or freeze money, so every change of one must be seen. The
// events name each change, even of a role that a thief has restored between two polls. An endpoint may leave events
// out, so a watch also compares the state (controls.go).

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/ethereum/go-ethereum/accounts/abi"
	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// changeEvents names the events that change who or what controls the contract.
var changeEvents = []string{
	"RolesChanged", "OwnershipOffered", "OwnershipTaken", "ProgramScheduled", "ProgramRetired", "VerifierRetired",
}

// Change is one change of the contract's roles, ownership, programs or verifiers.
type Change struct {
	Block  uint64
	TimeMs int64    // of the block
	TxHash [32]byte // zero for a change that only the state shows; Block is then where it was noticed
	Text   string   // the event's name and arguments
	// EffectiveMs is when it takes effect: TimeMs, or later for a scheduled program or verifier.
	EffectiveMs int64
	// Gives has the address that gets each control, and Takes the controls that may lose one ([Contract.Controls]).
	Gives map[string]string `json:",omitempty"`
	Takes []string          `json:",omitempty"`
}

// Same reports whether two values describe one change.
func (c Change) Same(other Change) bool {
	return c.Block == other.Block && c.TimeMs == other.TimeMs && c.TxHash == other.TxHash && c.Text == other.Text
}

// Changes returns the changes in blocks from to to, inclusive, in the chain's order.
func (c *Contract) Changes(ctx context.Context, from, to uint64) ([]Change, error) {
	events := map[common.Hash]abi.Event{}
	for _, version := range []*bind.MetaData{&contract.HoldfastMetaData, &contract.Holdfast2MetaData} {
		parsed, err := version.ParseABI()
		if err != nil {
			return nil, fmt.Errorf("contract's ABI: %w", err)
		}
		for name, e := range parsed.Events {
			if slices.Contains(changeEvents, name) {
				events[e.ID] = e
			}
		}
	}
	var found []Change
	q := query{from: from, to: to, topics: []any{slices.Collect(maps.Keys(events))}}
	err := c.scan(ctx, q, func(logs []types.Log) (bool, error) {
		for i := range logs {
			if len(logs[i].Topics) == 0 {
				continue
			}
			if e, ok := events[logs[i].Topics[0]]; ok {
				change, failed := c.changeOf(ctx, &e, &logs[i])
				if failed != nil {
					return false, failed
				}
				found = append(found, change)
			}
		}
		return false, nil
	})
	if err != nil {
		return nil, fmt.Errorf("read the changes of roles and programs in blocks %d to %d: %w", from, to, err)
	}
	return found, nil
}

func (c *Contract) changeOf(ctx context.Context, e *abi.Event, log *types.Log) (Change, error) {
	values := map[string]any{}
	indexed := slices.DeleteFunc(slices.Clone(e.Inputs), func(a abi.Argument) bool { return !a.Indexed })
	if err := abi.ParseTopicsIntoMap(values, indexed, log.Topics[1:]); err != nil {
		return Change{}, fmt.Errorf("%s: %w", e.Name, err)
	}
	if err := e.Inputs.UnpackIntoMap(values, log.Data); err != nil {
		return Change{}, fmt.Errorf("%s: %w", e.Name, err)
	}
	block, err := c.client.Block(ctx, ViewOf(cursor.BlockRef{Number: log.BlockNumber, Hash: log.BlockHash}))
	if err != nil {
		return Change{}, err
	}
	words := []string{e.Name}
	for _, input := range e.Inputs {
		words = append(words, fmt.Sprintf("%s=%v", input.Name, values[input.Name]))
	}
	activeFrom, _ := values["activeFrom"].(uint64)
	gives, takes := effectOf(e.Name, values)
	return Change{
		Gives: gives, Takes: takes,
		Block: block.Number, TimeMs: block.TimeMs, TxHash: log.TxHash, Text: strings.Join(words, " "),
		EffectiveMs: max(block.TimeMs, int64(min(activeFrom, math.MaxUint32))*1000),
	}, nil
}

// effectOf says what an event with these arguments does to the controls.
func effectOf(event string, arguments map[string]any) (gives map[string]string, takes []string) {
	version, _ := arguments["version"].(uint32)
	switch event {
	case "ProgramScheduled":
		return map[string]string{ProgramControl(version): fmt.Sprint(arguments["verifier"])}, nil
	case "ProgramRetired", "VerifierRetired":
		return nil, []string{ProgramControl(version)}
	case "OwnershipOffered", "OwnershipTaken":
		takes = []string{"pendingOwner", "admin"}
	}
	gives = map[string]string{}
	for role, holder := range arguments {
		gives[role] = fmt.Sprint(holder)
	}
	return gives, takes
}
