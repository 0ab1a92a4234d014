package layer1

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// AdapterKind is what kind of adapter verifies a program version's proofs.
type AdapterKind string

// Kinds of adapters.
const (
	AdapterNone      AdapterKind = "none"      // the version is not scheduled, or retired
	AdapterExecution AdapterKind = "execution" // takes batches without proofs
	AdapterSP1       AdapterKind = "sp1"       // for SP1's interface, which Ziren and the development system have too
	AdapterRiscZero  AdapterKind = "risc0"
)

// retired is the ActiveFrom of a retired program version.
const retired = ^uint64(0)

// Program is one program version, with the adapter by which the contract verifies its proofs.
type Program struct {
	Version    uint32
	Kind       AdapterKind
	Adapter    [20]byte
	ActiveFrom uint64   // seconds since the Unix epoch
	Key        [32]byte // verifying key's hash or image id; zero of the execution-only adapter
	Selector   [4]byte  // the first bytes of the proofs that the adapter takes
}

// Program reads the adapter that the contract has scheduled for a program version.
func (c *Contract) Program(ctx context.Context, version uint32) (Program, error) {
	fail := func(err error) (Program, error) {
		return Program{}, fmt.Errorf("program version %d: %w", version, err)
	}
	scheduled, err := read(ctx, c, Latest, c.binding.PackPrograms(version), c.binding.UnpackPrograms)
	if err != nil {
		return fail(err)
	}
	p := Program{Kind: AdapterNone, Adapter: scheduled.Verifier}
	if p.Adapter != ([20]byte{}) && scheduled.ActiveFrom != retired {
		if p, err = c.Adapter(ctx, p.Adapter); err != nil {
			return fail(err)
		}
	}
	p.Version, p.ActiveFrom = version, scheduled.ActiveFrom
	return p, nil
}

// Spares reads the adapters of a program version after the one that [Contract.Program] returns, in the order of their
// scheduling. It needs contract version 2.
func (c *Contract) Spares(ctx context.Context, version uint32) ([]Program, error) {
	all, err := read(ctx, c, Latest, binding2().PackVerifiers(version), binding2().UnpackVerifiers)
	if err != nil {
		return nil, fmt.Errorf("verifiers of program version %d: %w", version, err)
	}
	var spares []Program
	for _, scheduled := range all[1:] {
		if scheduled.Verifier == ([20]byte{}) || all[0].ActiveFrom == retired {
			break
		}
		p, err := c.Adapter(ctx, scheduled.Verifier)
		if err != nil {
			return nil, fmt.Errorf("verifiers of program version %d: %w", version, err)
		}
		p.Version, p.ActiveFrom = version, scheduled.ActiveFrom
		spares = append(spares, p)
	}
	return spares, nil
}

// Adapters returns the adapters of a program version, the first one first; none if it is not scheduled, or retired.
// spares says whether the contract can have more than one.
func (c *Contract) Adapters(ctx context.Context, version uint32) (all []Program, spares bool, err error) {
	terms, err := c.Terms(ctx, Latest)
	if err != nil {
		return nil, false, err
	}
	spares = terms.Version >= ContractVersion2
	first, err := c.Program(ctx, version)
	if err != nil || first.Kind == AdapterNone {
		return nil, spares, err
	}
	if spares {
		all, err = c.Spares(ctx, version)
	}
	return slices.Insert(all, 0, first), spares, err
}

// Adapter reads which proofs an adapter verifies. The adapter need not be scheduled. A contract with neither SP1's nor RISC Zero's
// interface counts as the execution-only adapter.
func (c *Contract) Adapter(ctx context.Context, at [20]byte) (Program, error) {
	p := Program{Kind: AdapterExecution, Adapter: at}
	sp1, risc0 := contract.NewSP1Adapter(), contract.NewRiscZeroAdapter()
	for _, as := range []struct {
		kind          AdapterKind
		key, selector []byte
	}{
		{AdapterSP1, sp1.PackProgramVKey(), sp1.PackSelector()},
		{AdapterRiscZero, risc0.PackImageId(), risc0.PackSelector()},
	} {
		key, has, err := c.callWord(ctx, at, as.key)
		if err != nil {
			return p, err
		}
		if !has {
			continue
		}
		selector, has, err := c.callWord(ctx, at, as.selector)
		if err != nil || !has {
			return p, errors.Join(err, fmt.Errorf("adapter %x has no selector", at))
		}
		p.Kind, p.Key, p.Selector = as.kind, key, [4]byte(selector[:4])
		break
	}
	return p, nil
}

// callWord asks a contract for 32 bytes; has is false if the contract reverts or answers with another length.
func (c *Contract) callWord(ctx context.Context, at [20]byte, call []byte) (word [32]byte, has bool, err error) {
	out, err := c.client.Call(ctx, at, call, Latest)
	if a, ok := errors.AsType[*AnswerError](err); ok && a.reverted() {
		return word, false, nil
	}
	if err != nil || len(out) != len(word) {
		return word, false, err
	}
	return [32]byte(out), true, nil
}

// ProgramDelay returns the seconds between the scheduling of a program version and its use.
func (c *Contract) ProgramDelay(ctx context.Context, at Tag) (uint64, error) {
	return read(ctx, c, at, c.binding.PackProgramDelay(), c.binding.UnpackProgramDelay)
}
