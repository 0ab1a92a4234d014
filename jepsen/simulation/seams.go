package simulation

import (
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// seams connects a whole node to the simulation. It implements node.Seams.
type seams struct{ *process }

func (p seams) Executor() manager.Executor { return executor(p) }

// L1 passes the duties' requests on with their contexts, which the checks of the fences read.
func (p seams) L1(c *layer1.ClientConfig) { c.Transport = l1Transport(p) }

func (seams) Manager(c *manager.Config) {
	if simtime.Active() {
		c.ExecutionPatience = executionTimeout
	}
}

func (p seams) Machine(c *fsm.Config) {
	report, checks := c.OnSeal, p.sim.checks
	c.Memory = nil // it takes megabytes at a time
	c.OnSeal = func(info fsm.SealInfo) {
		p.replica.lastSeal.Store(info.Index)
		if first := checks.sealed(p.process, info); first {
			p.sim.must(p.checkSealed(info.Batch))
		}
		report(info)
	}
}

func (p seams) Cluster(c *cluster.Config, m *fsm.Machine) cluster.Machine {
	stop := c.OnFatal
	c.OnFatal = func(err error) {
		p.alarms.messages.Store(err.Error(), nil)
		stop(err)
	}
	c.Genesis.MinVersion = p.sim.minVersion // as if an earlier release had founded the cluster
	c.Genesis.CoreRequired = c.Genesis.CoreRequired && !p.sim.upgraded
	c.Seams = cluster.Seams{
		Dial: p.dial, WrapLogStore: p.stores.wrapLog, WrapStable: p.stores.wrapStable, Space: p.stores.space,
		MutateRoot:    p.misreport,
		WrapTransport: func(w cluster.Wire) cluster.Wire { return transport{w, p.process} },
		Clock:         func() time.Time { return time.Now().Add(time.Duration(p.replica.skew.Load())) },
	}
	p.machine = m
	return watchedMachine{m, p.process}
}

// watchedMachine is the state machine as Raft sees it: it stalls, and its entries are checked.
type watchedMachine struct {
	*fsm.Machine
	process *process
}

// ApplyBatch implements raft.BatchingFSM.
func (m watchedMachine) ApplyBatch(entries []*raft.Log) (results []any) {
	p := m.process
	p.step()
	defer p.step()
	p.applies(entries)
	p.sim.applying.Lock()
	defer p.sim.applying.Unlock()
	for _, e := range entries {
		before, waited := m.Cursor(), m.Status().Redo.Waiting
		result := m.Apply(e)
		if r, ok := result.(*fsm.Result); ok && r.Lease != nil {
			p.lineage.grants.began.LoadOrStore(r.Lease.Epoch, r.Index)
		}
		p.sim.must(p.checkApplied(before, waited))
		results = append(results, result)
	}
	return results
}

// Restore implements raft.FSM.
func (m watchedMachine) Restore(snapshot io.ReadCloser) error {
	m.process.pause(time.Duration(m.process.restore.Load()))
	if m.process.lineage.Index() > 0 {
		return m.Machine.Restore(snapshot)
	}
	m.process.sim.applying.Lock() // a recovered cluster begins
	defer m.process.sim.applying.Unlock()
	if err := m.Machine.Restore(snapshot); err != nil {
		return err
	}
	m.process.sim.must(m.process.record(m.Cursor(), 0))
	return nil
}
