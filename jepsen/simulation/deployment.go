package simulation

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// deployment is what an operator chooses before the first start.
type deployment struct {
	replicaCount int
	tls          bool
	logStore     string
	// shortLog compacts all but ten entries, so that a replica that was away needs a snapshot.
	//
	// Raft 1.7.3 can then send in circles. A follower that lacks the entry before the sent ones answers NoRetryBackoff.
	// The leader goes back until its own log ends, installs its snapshot, and begins again right after it. The follower
	// refuses again if it compacted that entry away and has others behind it. The leader's next snapshot ends the circle.
	// A real node keeps 16384 entries, far more than a deposed leader appends.
	shortLog    bool
	minVersion  uint32
	program     state.Rules // and so the contract's version
	primary     string      // the provider of data that L1 names
	proved      bool        // finality needs proofs
	ranged      bool        // one proof covers several batches, and commits wait for more batches too
	leased      bool        // two sequencers compete, and anchors wait for a core's attestations
	upgraded    bool        // the genesis does not require the core, so the leader's default must
	engines     bool        // they run under the Go client's RunCore, instead of misbehaving
	checked     int         // percent of the leases that are in checked mode
	limited     bool        // an asset has a daily limit on withdrawals
	trusting    bool        // the submitter is among consistency.accepted_submitters
	endpoints   int
	quorum      int
	earlyCredit bool // deposits are credited after one block, not at finality
	frugal      bool // replicas release the payload of a batch as soon as it is committed
	watched     bool // a watcher rebuilds the state from L1
	preferred   int  // so many replicas are the preferred leaders
}

// verificationInterval is how often a replica compares the layers.
const verificationInterval = 10 * time.Second

// Values of da.primary.
const inArchive, inCallData, inAltDA = "archive", "calldata", "altda"

// deploymentOf draws a seed's deployment. Every third seed has the one that the manual advises for production.
func deploymentOf(seed uint64) deployment {
	r := newRandom(seed<<32 | 1)
	d := deployment{
		replicaCount: pick(r, 3, 3, 3, 3, 5), shortLog: r.chance(50), checked: pick(r, 0, 40, 40, 100),
		tls: true, logStore: storage.StoreWAL, minVersion: fsm.Version, program: state.Version2, primary: inCallData,
		proved: true, ranged: true, leased: true, limited: true, endpoints: 3, quorum: 2, watched: true,
	}
	if seed%3 == 2 {
		d.engines, d.preferred = r.chance(40), pick(r, 0, 1, 2)
		return d
	}
	d.minVersion = fsm.BaseVersion + uint32(r.below(int(fsm.Version-fsm.BaseVersion+1)))
	if r.chance(15) { // a tenth of all seeds
		d.program = state.Version1
	}
	d.tls, d.logStore = r.chance(20), pick(r, storage.StoreWAL, storage.StoreWAL, storage.StoreBoltDB)
	d.primary = pick(r, inArchive, inArchive, inArchive, inCallData, inAltDA)
	d.proved, d.earlyCredit, d.watched = r.chance(25), r.chance(50), r.chance(25)
	d.frugal = d.earlyCredit && r.chance(60)
	d.ranged = d.proved && d.program == state.Version2 && r.chance(50)
	d.leased, d.limited = r.chance(35), r.chance(30)
	if r.chance(80) {
		d.endpoints, d.quorum = pick(r, 1, 2, 2), 1
	}
	d.engines, d.trusting = d.leased && r.chance(40), r.chance(70)
	d.upgraded = d.leased && r.chance(60)
	if d.minVersion >= cursor.Since(cursor.Configured{Setting: cursor.SettingPreferredLeaders}) {
		d.preferred = pick(r, 0, 0, 1, 2)
	}
	return d
}

// configOf returns a replica's configuration. Its intervals fit a chain with a block each second.
func (s *simulation) configOf(r *replica, dir string, user *process) *config.Config {
	c := config.Default()
	c.Node.ID, c.Node.DataDir, c.Raft.LogStore = r.id, dir, s.logStore
	c.Raft.Bind, c.RPC.Bind, c.HTTP.Bind = r.addr, r.rpcAddr, ""
	for _, peer := range s.replicas {
		c.Raft.Peers = append(c.Raft.Peers, config.Peer{ID: peer.id, Address: peer.addr, RPCAddress: peer.rpcAddr})
	}
	c.Raft.SnapshotEntries, c.Raft.SnapshotInterval = 240, 500*time.Millisecond
	if s.shortLog {
		c.Raft.SnapshotEntries, c.Raft.TrailingEntries = 40, 10
	}
	if s.tls {
		c.TLS.Directory = s.path("tls-" + r.id)
	}
	if !simtime.Active() { // a busy machine must not look like a hung disk
		c.Disk.HangLimit = runLimit
	}
	c.Versions.Recent, c.RPC.FillHistory = 4, 256 // few, so that runs release some
	c.Batches.MaxTransitions, c.Consistency.VerificationInterval = 24, verificationInterval
	c.Checkpoints.Batches, c.Checkpoints.Keep = 20, 4
	if s.leased {
		c.Core.Name = "follower"
	}
	if s.earlyCredit {
		c.Risk.ShallowDeposits, c.Risk.DepositDepth = true, 1
	}
	if s.frugal {
		c.Versions.MaxBytes = 1
	}
	if s.trusting {
		c.Consistency.AcceptedSubmitters = []string{common.Address(s.submitter().Address()).Hex()}
	}
	c.Recovery.Automatic = s.day.automatic
	s.configureLayers(&c, user)
	return &c
}

func (s *simulation) configureLayers(c *config.Config, user *process) {
	for _, host := range s.l1.hosts {
		c.L1.Endpoints = append(c.L1.Endpoints, config.Endpoint("http://"+host))
	}
	c.L1.Contract, c.L1.RequestTimeout = s.l1.address.Hex(), l1Timeout
	if s.quorum != c.L1.EffectiveQuorum() { // the other seeds rely on the default
		c.L1.Quorum = s.quorum
	}
	c.L1.SubmitterKey.File, c.L1.ProverKey.File = s.keyFile(s.submitter()), s.keyFile(verifier)
	c.L1.PollInterval, c.L1.Confirmations, c.L1.AnchorsInFlight = blockTime*3/4, anchorDepth, 3
	c.DA.Archive, c.DA.Codec, c.ZKVM.GenesisVersion = user.archiveURL, "raw", uint32(s.program)
	c.DA.Primary, c.DA.AltDA = s.primary, config.Endpoint(s.altDA)
	if s.proved {
		c.ZKVM.Proofs, c.ZKVM.Lease = config.ProofsDevelopment, proofLease
	}
	if s.ranged { // with space for the inputs of about two ranges
		c.ZKVM.RangeAge, c.ZKVM.RangeTransitions, c.ZKVM.MaxInputsBytes = 3*time.Second, 80, 64<<10
		c.L1.CommitWait = time.Second
	}
}

func (s *simulation) keyFile(a account) string { return s.path(fmt.Sprint(a.key, ".key")) }

// writeSecrets writes the keys for L1, and the certificates of the replicas and of one client with all roles.
func (s *simulation) writeSecrets() error {
	authority, err := mtls.NewAuthority(config.Default().Node.Cluster, time.Now(), 2*year)
	for _, a := range []account{firstSubmitter, newSubmitter, verifier, guardian, owner} {
		err = errors.Join(err, os.WriteFile(s.keyFile(a), fmt.Appendf(nil, "%064x", a.key), 0o600))
	}
	if err != nil || !s.tls {
		return err
	}
	issue := func(kind mtls.Kind, name string, roles ...string) {
		cert, key, failed := authority.Issue(mtls.Request{
			Identity: mtls.Identity{Cluster: config.Default().Node.Cluster, Kind: kind, Name: name}, Units: roles,
			NotBefore: time.Now(), NotAfter: time.Now().Add(year),
		})
		err = errors.Join(err, failed, mtls.WriteCredentials(s.path("tls-"+name), cert, key, authority.Certificate()))
	}
	for _, r := range s.replicas {
		issue(mtls.Node, r.id)
	}
	issue(mtls.Client, "client", "operator", "sequencer", "prover")
	return err
}

const year = 365 * 24 * time.Hour
