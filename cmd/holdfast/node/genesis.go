package node

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// The first leader's configuration becomes the genesis. A replica whose configuration names another L1 contract
// stops.

// ErrOtherAnchor says that the cluster anchors on another contract than the configuration names.
var ErrOtherAnchor = errors.New("the cluster anchors on another contract than this configuration names")

// ErrNoVerifier says that a new history could not commit its batches to the contract.
var ErrNoVerifier = errors.New("the contract has no verifier")

// Genesis returns the genesis that a replica with this configuration commits if it is the first leader.
func Genesis(cfg *config.Config) command.Genesis {
	program := uint32(zkvm.ProgramVersion)
	if cfg.Anchoring() {
		program = zkvm.FirstVersion // unless the contract names another: see FirstProgram
	}
	return command.Genesis{
		ChainID: cfg.L1.ChainID, Contract: cfg.ContractAddress(),
		ProgramVersion: cmp.Or(cfg.ZKVM.GenesisVersion, program),
		PayloadKind:    uint8(batch.PayloadTransitions),
		Limits: command.Limits{
			SessionInFlight: uint32(cfg.Sessions.MaxInFlight), Sessions: uint32(cfg.Sessions.MaxSessions),
			SessionExpiryMs: cfg.Sessions.Expiry.Milliseconds(),
			RecentVersions:  uint32(cfg.Versions.Recent), RetainedBytes: cfg.Versions.MaxBytes,
		},
		DepositDepth: cfg.Risk.DepositDepth, MinVersion: fsm.Version,
		// A genesis that requires a core stops anchoring while none is counted. A named core is always counted.
		CoreRequired: cfg.Core.Required && cmp.Or(cfg.Core.Name, cursor.NoCore) != cursor.NoCore,
		CoreName:     cfg.Core.Name,
	}
}

// FirstProgram returns the program version that a new history on a contract begins with: the configured one, or else the
// oldest that the contract verifies. Batches of any other version could never be committed.
func FirstProgram(ctx context.Context, contract *layer1.Contract, cfg *config.Config) (uint32, error) {
	versions := zkvm.Versions()
	if v := cfg.ZKVM.GenesisVersion; v != 0 {
		versions = []uint32{v}
	}
	for _, v := range versions {
		p, err := contract.Program(ctx, v)
		if err != nil || p.Kind != layer1.AdapterNone {
			return v, err
		}
	}
	return 0, fmt.Errorf("%w for the program versions %d: correct zkvm.genesis_version, "+
		"or schedule one (`holdfast contract program schedule`)", ErrNoVerifier, versions)
}

// compareGenesis waits for the cluster's genesis and compares the configuration's contract with it.
func compareGenesis(ctx context.Context, m *fsm.Machine, cfg *config.Config) error {
	for m.Status().Genesis.Lineage == ([16]byte{}) {
		if err := m.WaitApplied(ctx, m.AppliedIndex()+1); err != nil {
			return nil //nolint:nilerr // the replica stops, and another part reports why
		}
	}
	genesis, configured := m.Status().Genesis, Genesis(cfg)
	if cfg.Anchoring() && (genesis.ChainID != configured.ChainID || genesis.Contract != configured.Contract) {
		return fmt.Errorf("%w: since its genesis it anchors on chain %d, contract 0x%s, but l1.chain_id and l1.contract name chain %d, contract 0x%s; correct the configuration, or begin a new cluster",
			ErrOtherAnchor, genesis.ChainID, hex.EncodeToString(genesis.Contract[:]), configured.ChainID, hex.EncodeToString(configured.Contract[:]))
	}
	return nil
}
