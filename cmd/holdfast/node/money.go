package node

import (
	"context"
	"log/slog"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// Every replica watches the contract's money and roles for itself. The manager knows nothing of that, so no finding can
// halt a duty.

const (
	// The time between two polls is consistency.verification_interval, within these bounds.
	minMoneyInterval, maxMoneyInterval = time.Second, 15 * time.Second
	// changesFile has the roles and adapters that were last seen, and their changes.
	changesFile = "contract.json"
	// barrierTimeout bounds the wait for a leader who confirms that an asset is not registered.
	barrierTimeout = 2 * time.Second
)

// newMoney returns nil without an L1.
func newMoney(
	l1 *manager.L1Config, machine *fsm.Machine, raft *cluster.Node, dir string, log *slog.Logger,
) *server.Money {
	if l1 == nil {
		return nil
	}
	unregistered := func(ctx context.Context, asset uint32) bool {
		ctx, cancel := context.WithTimeout(ctx, barrierTimeout)
		defer cancel()
		if _, err := raft.ReadBarrier(ctx); err != nil {
			return false
		}
		registered := false
		_ = machine.Read(func(r *fsm.Reader) error { // fails only if this function does
			_, registered = r.Asset(asset)
			return nil
		})
		return !registered
	}
	contract := layer1.NewContract(l1.Client, l1.Contract)
	return &server.Money{
		Contract: contract, Changes: solvency.OpenChangeWatch(contract, filepath.Join(dir, changesFile)),
		Solvency: solvency.NewMonitor(solvency.Config{
			Rollup: machine, Client: l1.Client, Contract: l1.Contract, Unregistered: unregistered, Logger: log,
			Followed: func() uint64 { return machine.Cursor().ReachedBlock() },
			Symbol:   func(asset uint32) string { return machine.Cursor().Symbol(cursor.Listing{ID: asset}) },
		}),
	}
}

func moneyInterval(configured time.Duration) time.Duration {
	return min(max(configured, minMoneyInterval), maxMoneyInterval)
}

// watchMoney polls until ctx ends.
func watchMoney(ctx context.Context, m *server.Money, interval time.Duration) {
	if m == nil {
		return
	}
	interval = moneyInterval(interval)
	var changes sync.WaitGroup
	defer changes.Wait()
	changes.Go(func() { m.Changes.Run(ctx, interval) })
	m.Solvency.Run(ctx, interval)
}

// money reports solvency, and the changes of the contract's roles and programs.
func (w writer) money(m *server.Money, c *cursor.Cursor) {
	if m == nil {
		return
	}
	report := m.Solvency.Report()
	verdict, _ := report.Verdict()
	for _, f := range solvency.Findings() {
		w.flag("solvency_verdict", "Whether this is the gravest finding about the contract's money.", f == verdict,
			"finding", f.String())
	}
	for i := range report.Assets {
		a := &report.Assets[i]
		id := strconv.FormatUint(uint64(a.ID), 10)
		for _, f := range solvency.Findings() {
			w.flag("solvency_asset", "Whether this is the finding about an asset.", f == a.Finding,
				"asset", id, "finding", f.String())
		}
		w.gauge("solvency_owed_units", "Supply, unclaimed withdrawals and unconsumed deposits of an asset.",
			float64(a.Owed), "asset", id)
		w.gauge("solvency_payable_units", "What the contract can really pay of an asset.",
			float64(a.Payable), "asset", id)
		w.gauge("solvency_missing_units", "What is owed of an asset and cannot be paid.",
			float64(a.Missing()), "asset", id)
	}
	changes, err := m.Unreviewed(c)
	var newest uint64
	for i := range changes {
		newest = max(newest, changes[i].Block)
	}
	w.gauge("contract_change_block",
		"L1 block of the newest change of the contract's roles or programs that is not reviewed; 0 for none.",
		float64(newest))
	w.flag("contract_paused", "Whether the contract is paused.", m.Changes.PausedSince() != 0)
	w.flag("contract_changes_unreadable", "Whether the last search for such changes failed.", err != nil)
}
