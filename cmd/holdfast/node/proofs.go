package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// A verifying key that is not published ends a start. So does a program whose verifier on the contract differs from
// the configuration. Otherwise every proof would be wasted.

// openProofs returns the configuration of the prover queue, or nil under the execution policy.
func openProofs(ctx context.Context, cfg *config.Config, l1 *manager.L1Config, log *slog.Logger) (*manager.ProofsConfig, error) {
	if cfg.ZKVM.System() == 0 {
		return nil, nil
	}
	registry, programs, err := OpenRegistry(cfg)
	if err != nil {
		return nil, err
	}
	store, err := inputs.Open(filepath.Join(cfg.Node.DataDir, inputsDirectory),
		int64(min(cfg.ZKVM.MaxInputsBytes, math.MaxInt64)))
	if err != nil {
		return nil, fmt.Errorf("open the directory of inputs for provers: %w", err)
	}
	p := &manager.ProofsConfig{
		System: cfg.ZKVM.System(), Programs: programs, Verifier: registry, Inputs: store, Lease: cfg.ZKVM.Lease,
		Ranges: manager.RangePolicy{
			MaxAge: cfg.ZKVM.RangeAge, MaxTransitions: cfg.ZKVM.RangeTransitions,
			Optional: cfg.OnRealChain(), // ranges are the default there, whatever contract the cluster has
		},
		Grace: cfg.ZKVM.Lease, Overdue: cmp.Or(cfg.ZKVM.OverdueAfter, 30*time.Minute),
		Rehearsal: cfg.ZKVM.Rehearsal,
	}
	if cfg.ZKVM.Proofs == config.ProofsDevelopment {
		log.Warn("finality rests on development proofs, which prove nothing", "key", "zkvm.proofs")
	}
	if l1 == nil {
		return p, nil
	}
	ctx, cancel := context.WithTimeout(ctx, cfg.L1.RequestTimeout) // longer than checkLimit: a slow L1 must not skip this check
	defer cancel()
	contract := layer1.NewContract(l1.Client, l1.Contract)
	if p.Ranges.MaxAge > 0 && !p.Ranges.Optional {
		terms, _ := contract.Terms(ctx, layer1.Latest) // if L1 is down, the duty says it later
		if err = manager.CheckRanges(terms.Version); err != nil {
			return nil, err
		}
	}
	return p, checkPrograms(ctx, p, contract, log)
}

// OpenRegistry reads the verifying keys of the proof system, and the key of each program version.
func OpenRegistry(cfg *config.Config) (*proof.Registry, map[uint32][32]byte, error) {
	programs := map[uint32][32]byte{}
	var keys []proof.Key
	if cfg.ZKVM.Proofs == config.ProofsDevelopment {
		for _, v := range zkvm.Versions() {
			id, err := zkvm.ID(v)
			if err != nil {
				return nil, nil, err
			}
			programs[v] = develop.Program(id)
		}
		keys = append(keys, develop.Key())
	}
	for _, path := range cfg.ZKVM.Keys {
		file, err := os.ReadFile(path)
		if err != nil {
			return nil, nil, fmt.Errorf("zkvm.keys: %w", err)
		}
		keys = append(keys, proof.Key{System: proof.System(cfg.ZKVM.Proofs), File: file})
	}
	for _, p := range cfg.ZKVM.Program {
		key, err := p.Hash()
		if err != nil {
			return nil, nil, fmt.Errorf("zkvm.program: %w", err)
		}
		programs[p.Version] = key
	}
	registry, err := proof.NewRegistry(cfg.L1.ChainID, keys...)
	if err != nil {
		return nil, nil, fmt.Errorf("zkvm.keys: %w", err)
	}
	return registry, programs, nil
}

// checkPrograms compares the contract's schedule of programs with the configuration. It only logs a warning if L1 does
// not answer or a version is not scheduled yet, because both can still change.
func checkPrograms(ctx context.Context, p *manager.ProofsConfig, contract *layer1.Contract, log *slog.Logger) error {
	for version := range p.Programs {
		scheduled, err := contract.Program(ctx, version)
		if err == nil && scheduled.Kind == layer1.AdapterNone && p.System == cursor.ProofDevelopment {
			continue // nobody has configured this version: development proofs know every one in the build
		}
		if err == nil {
			err = p.Check(scheduled)
		}
		if wrong, ok := errors.AsType[*manager.ProgramMismatchError](err); ok && wrong.Scheduled.Kind != layer1.AdapterNone {
			return fmt.Errorf("zkvm.program: %w", err)
		}
		if err != nil {
			log.Warn("the contract's verifier of a program version could not be compared with zkvm.program", "version", version, "error", err)
		}
	}
	return nil
}
