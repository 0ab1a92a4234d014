package simulation

import (
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
)

// inCallData reports whether commits carry the payloads in a seed. Otherwise L1 names the archive.
func inCallData(seed uint64) bool { return seed%13%6 == 1 }

// startManager wires the real sync/manager to a process, as cmd/holdfast/node does.
func (p *process) startManager(dir string, log *slog.Logger) error {
	s := p.sim
	config := layer1.ClientConfig{ChainID: chain.ID, Timeout: l1Timeout, Transport: l1Transport{p}, Logger: log}
	for _, host := range endpointHosts {
		config.Endpoints = append(config.Endpoints, "http://"+host)
	}
	client, err := layer1.NewClient(config)
	if err != nil {
		return err
	}
	providers, err := p.openDA(client)
	if err != nil {
		return err
	}
	proofs, err := s.proofsConfig(dir)
	if err != nil {
		return err
	}
	var commitWait time.Duration
	if ranged(s.seed) {
		commitWait = time.Second
	}
	p.manager, err = manager.New(manager.Config{
		NodeID: p.replica.id, Seal: manager.SealPolicy{MaxTransitions: 24, MaxBytes: 1 << 20, MaxAge: time.Second},
		Interval: 10 * time.Second, CensusInterval: 10 * time.Second, Strategy: consistency.L1Wins,
		ExecutionPatience: executionTimeout, Proofs: proofs,
		L1: &manager.L1Config{
			Client: client, Contract: s.l1.address, Submitter: submitter, Prover: verifier,
			PollInterval: blockTime * 3 / 4, Depth: anchorDepth, AnchorsInFlight: 3, CommitWait: commitWait,
		},
	}, manager.Parts{
		Machine: p.machine, Cluster: p.node, Executor: executor{p}, DA: providers, Logger: log, Failpoint: p.failpoint,
	})
	if err != nil {
		return err
	}
	p.node.ServeExecutions(p.manager.Executions.Execute)
	p.node.RunDuties(func(ctx context.Context, term uint64) error {
		return p.manager.Duties(withTenure(ctx, term), term)
	}, 10*time.Second)
	ctx, cancel := context.WithCancel(context.Background())
	p.background.Go(func() { <-p.off; cancel() })
	p.background.Go(func() { p.manager.Watch(ctx) })
	return nil
}

func (p *process) openDA(client *layer1.Client) (*da.Set, error) {
	config := da.Config{Primary: da.ProviderArchive, Codec: da.CodecRaw, ArchiveURL: archiveScheme + "://"}
	if inCallData(p.sim.seed) {
		config.Primary = da.ProviderCalldata
	}
	ctx := context.WithValue(context.Background(), bucketOpener{}, p)
	return da.Open(ctx, config, layer1.NewContract(client, p.sim.l1.address), kzg.NewProver().Hash)
}

// proofsConfig returns nil where finality needs no proofs.
func (s *simulation) proofsConfig(dir string) (config *manager.ProofsConfig, err error) {
	if proved(s.seed) {
		config = &manager.ProofsConfig{
			System: cursor.ProofSP1, Programs: map[uint32][32]byte{uint32(programOf(s.seed)): programKey},
			Verifier: hashVerifier{}, Lease: proofLease,
		}
		var limit int64
		if ranged(s.seed) { // with space for the inputs of about two ranges
			config.Ranges, limit = manager.RangePolicy{MaxAge: 3 * time.Second, MaxTransitions: 80}, 64<<10
		}
		config.Inputs, err = inputs.Open(filepath.Join(dir, "inputs"), limit)
	}
	return config, err
}

// failpoint is called between any two steps of a duty. The duty may stall there, and the process may lose its power.
func (p *process) failpoint(ctx context.Context, place string) error {
	if at := p.crashAt.Load(); at != nil && strings.HasSuffix(place, *at) && !p.isOff() {
		p.sim.count(failpointCrash)
		p.mount.powerOff()
	}
	p.step()
	p.observe(ctx)
	return nil
}

// crashPlaces are the failpoints at which a leader dies in the middle of an anchor's life, or of a batch's.
var crashPlaces = []string{
	"intent" + manager.Unrecorded, "intent" + manager.Recorded, string(layer1.StepFenced), string(layer1.StepSent),
	"included" + manager.Unrecorded, "published" + manager.Unrecorded, "executed" + manager.Unrecorded,
	"cut" + manager.Recorded,
}

// crashAtFailpoint cuts the leader's power when a duty reaches a failpoint.
func crashAtFailpoint(s *simulation, _ *replica) {
	leader := s.leaderFirst()[0].current()
	leader.crashAt.Store(&crashPlaces[s.schedule.below(len(crashPlaces))])
	await(2*time.Second, leader.isOff)
	leader.crashAt.Store(nil)
}

// deposedLeader has a leader learn that L1 has dropped an anchor only after its successor has taken over. The leader is
// cut off, and Raft waits for its disk, so it has not stepped down. It must not send the anchor again.
func deposedLeader(s *simulation, _ *replica) {
	if !s.stopFaults() {
		return
	}
	cast := s.leaderFirst()
	leader, asked, answer := cast[0].current(), make(chan struct{}, 1), make(chan struct{})
	hold := func() {
		leader.holdLookup.Store(nil)
		asked <- struct{}{}
		<-answer
	}
	s.l1.drop(true)
	defer s.l1.drop(false)
	leader.holdLookup.Store(&hold)
	if await(2*time.Second, func() bool { return len(asked) > 0 }) {
		s.net.isolate(leader.replica)
		leader.mount.setFaults(func(a *diskFaults) { a.slowWrite = 2 * time.Second })
		_ = leader.probeWrite()
		await(l1Timeout, anyLeads(cast[1:]))
	}
	leader.holdLookup.Store(nil)
	close(answer)
	time.Sleep(probeLimit)
}
