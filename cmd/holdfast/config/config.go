package config

import (
	"cmp"
	"path/filepath"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Config is the whole configuration. Default returns the values of the keys that a file leaves out, and
// ProductionDefault those on a real chain.
type Config struct {
	Node        Node        `yaml:"node"`
	Disk        Disk        `yaml:"disk"`
	Raft        Raft        `yaml:"raft"`
	RPC         RPC         `yaml:"rpc"`
	HTTP        HTTP        `yaml:"http"`
	TLS         TLS         `yaml:"tls"`
	Intake      Intake      `yaml:"intake"`
	Sessions    Sessions    `yaml:"sessions"`
	Versions    Versions    `yaml:"versions"`
	Batches     Batches     `yaml:"batches"`
	Consistency Consistency `yaml:"consistency"`
	L1          L1          `yaml:"l1"`
	DA          DA          `yaml:"da"`
	Checkpoints Checkpoints `yaml:"checkpoints"`
	Recovery    Recovery    `yaml:"recovery"`
	ZKVM        ZKVM        `yaml:"zkvm"`
	Core        Core        `yaml:"core"`
	Risk        Risk        `yaml:"risk"`
	Log         Log         `yaml:"log"`
	Traces      Traces      `yaml:"traces"`
}

// Node names the replica and its place on disk.
type Node struct {
	// ID is the replica's name, unique in the cluster.
	ID string `yaml:"id"`
	// Cluster is the cluster's name. A replica refuses replicas of another cluster.
	Cluster string `yaml:"cluster"`
	// DataDir is the directory of the log and the snapshots, and of the archive unless da.archive names another place.
	DataDir string `yaml:"data_dir"`
	// ShutdownTimeout bounds a graceful shutdown, including the transfer of leadership.
	ShutdownTimeout time.Duration `yaml:"shutdown_timeout"`
}

// Raft is the replica's part in the Raft group. A timeout of 0 means the cluster's own default.
type Raft struct {
	// Bind is the address where this replica listens for the other replicas.
	Bind string `yaml:"bind"`
	// Advertise is the address where the others reach Bind; empty for Bind itself.
	Advertise string `yaml:"advertise"`
	// LogStore is "wal", which commits faster, or "boltdb". If it is empty, an existing data directory keeps its store, and
	// a new one gets "wal".
	LogStore string `yaml:"log_store"`
	// Peers are all replicas of the first start, including this one; empty for a single replica.
	Peers []Peer `yaml:"peers"`
	// Join makes a replica with an empty data directory wait until `holdfast cluster members` invites it, instead of
	// beginning a cluster with its peers. It has no effect on a replica that has a state.
	Join bool `yaml:"join"`
	// AwaitVoters says when a starting replica takes no part until the other voters have said what they remember of it:
	// "if-copied", if the files of its data directory are copies; "always", which also covers a volume or virtual machine
	// that was put back, but keeps two of three from starting without the third; or "never", which also lets a majority that
	// was restored from backups of different ages continue from the newest one. Use "never" for one start only.
	AwaitVoters string `yaml:"await_voters"`
	// CleanUpAfter is how long a voter may be silent before the leader removes it; 0 for never.
	CleanUpAfter time.Duration `yaml:"clean_up_after"`
	// CleanUpVoters is the smallest number of voters that the leader leaves when it removes silent ones.
	CleanUpVoters int `yaml:"clean_up_voters"`
	// HeartbeatTimeout is how long a follower waits for the leader before it becomes a candidate.
	HeartbeatTimeout time.Duration `yaml:"heartbeat_timeout"`
	// ElectionTimeout is how long a candidate waits for votes.
	ElectionTimeout time.Duration `yaml:"election_timeout"`
	// MaxInFlight is how many submissions may wait for their receipts before new ones are refused.
	MaxInFlight int `yaml:"max_in_flight"`
	// MaxEntryBytes bounds one entry of the log.
	MaxEntryBytes int `yaml:"max_entry_bytes"`
	// SnapshotEntries is the number of new log entries after which the replica takes a snapshot; 0 for the cluster's own
	// default.
	SnapshotEntries uint64 `yaml:"snapshot_entries"`
	// SnapshotInterval is the time between two checks whether a snapshot is due; 0 for the cluster's own default.
	SnapshotInterval time.Duration `yaml:"snapshot_interval"`
	// TrailingEntries is how many entries before a snapshot the replica keeps, for replicas that are a little behind; 0 for
	// the cluster's own default.
	TrailingEntries uint64 `yaml:"trailing_entries"`
	// StallLimit is how long a leader may be unable to commit an entry, or to confirm its leadership, before it hands
	// over; 0 for the cluster's own default.
	StallLimit time.Duration `yaml:"stall_limit"`
	// TransferIdleLimit is how long a message between two replicas, such as a snapshot, may make no progress before its
	// connection ends; 0 for the cluster's own default.
	TransferIdleLimit time.Duration `yaml:"transfer_idle_limit"`
	// Insecure allows plaintext off loopback, for Raft and the API. Anybody who reaches these ports may then do everything.
	Insecure bool `yaml:"insecure"`
}

// Peer is one replica of the first start.
type Peer struct {
	// ID is the replica's name.
	ID string `yaml:"id"`
	// Address is the replica's Raft address.
	Address string `yaml:"address"`
	// RPCAddress is the address of the replica's API.
	RPCAddress string `yaml:"rpc_address"`
}

// RPC is the gRPC API.
type RPC struct {
	// Bind is the address where the replica serves the API.
	Bind string `yaml:"bind"`
	// Advertise is the address where the other replicas reach the API; empty for Bind itself.
	Advertise string `yaml:"advertise"`
	// MaxMessageBytes bounds one request. A response may be larger, if many orders sweep a book.
	MaxMessageBytes int `yaml:"max_message_bytes"`
	// MaxStreams bounds concurrent calls per connection.
	MaxStreams uint32 `yaml:"max_streams"`
	// StreamWindow bounds the unanswered requests of one Submit stream.
	StreamWindow int `yaml:"stream_window"`
	// CallTimeout bounds a unary call without a deadline of its own.
	CallTimeout time.Duration `yaml:"call_timeout"`
	// KeepaliveInterval is the time between two probes of an idle connection.
	KeepaliveInterval time.Duration `yaml:"keepalive_interval"`
	// KeepaliveTimeout is how long a probe may stay unanswered before the connection ends.
	KeepaliveTimeout time.Duration `yaml:"keepalive_timeout"`
	// FillHistory is how many recent fills the replica keeps, for watchers that resume.
	FillHistory int `yaml:"fill_history"`
	// MaxRate bounds the calls and stream messages that one identity may send per second; 0 for no limit. Each order on a
	// shared stream counts as a call. It has an effect only with TLS, because callers have no identity without it.
	MaxRate int `yaml:"max_rate"`
	// MaxByteRate bounds the bytes that one identity may send per second; 0 for no limit.
	MaxByteRate int `yaml:"max_byte_rate"`
}

// Intake slows the intake down while another layer is too far behind, and stops it before the memory is full.
type Intake struct {
	// MaxUnexecuted is how many transitions may wait for their execution before intake slows down; 0 for no limit.
	MaxUnexecuted uint64 `yaml:"max_unexecuted"`
	// MaxUncommitted is how many transitions may wait for their commit on L1, if there is one, before intake slows down; 0
	// for no limit.
	MaxUncommitted uint64 `yaml:"max_uncommitted"`
	// SlowRate is how many transitions per second the cluster takes while intake is slowed.
	SlowRate int `yaml:"slow_rate"`
	// MaxBacklogBytes is how much memory the batches that are not final may take before transitions are refused; 0 for a
	// quarter of the smallest member's heap limit.
	MaxBacklogBytes uint64 `yaml:"max_backlog_bytes,omitempty"`
}

// Checkpoints says when the leader writes a checkpoint to the archive: at whichever limit comes first.
type Checkpoints struct {
	// Interval is the time between two checkpoints; 0 for no limit of time.
	Interval time.Duration `yaml:"interval"`
	// Batches is the number of batches between two checkpoints; 0 for no limit of number.
	Batches uint64 `yaml:"batches"`
	// Keep is how many checkpoints of a lineage stay in the archive; 0 for all.
	Keep int `yaml:"keep"`
}

// Recovery says what empty replicas do if their contract holds a history.
type Recovery struct {
	// Automatic restores the batches of L1 and the archive once every voter has answered that it is empty. The cluster
	// accepts submissions after the guardian has handed the contract over to it. Without this setting the replicas stop,
	// and say what to do.
	Automatic bool `yaml:"automatic"`
	// AcceptDataLoss does not wait for silent voters if a majority is empty. Transitions that only the silent voters have
	// are lost.
	AcceptDataLoss bool `yaml:"accept_data_loss"`
}

// HTTP serves the console, /metrics, /healthz and /readyz, and the API for programs without gRPC (rpc/web).
type HTTP struct {
	// Bind is the address where the replica serves HTTP; empty for no HTTP.
	Bind string `yaml:"bind"`
	// TLS serves HTTP with the credentials of tls.directory. The console and the metrics then need a certificate with the
	// role reader, profiles need the role operator, and the API needs the same roles as over gRPC. /healthz and /readyz need
	// no certificate.
	TLS bool `yaml:"tls"`
	// Insecure allows plaintext off loopback. The API then needs raft.insecure as well.
	Insecure bool `yaml:"insecure"`
	// AllowOrigins are the origins, such as "https://trade.example", of other sites whose pages may call the API from a
	// browser (CORS). Without TLS such a page may do everything. Behind a proxy, name the proxy's own origin too.
	AllowOrigins []string `yaml:"allow_origins"`
	// Profiles serves Go's profiles under /debug/pprof as well. A profile slows the replica down while it is taken. The
	// profiles of waiting also cost a little all the time.
	Profiles bool `yaml:"profiles"`
}

// TLS is mutual TLS for Raft and the API, and for HTTP if http.tls is set.
type TLS struct {
	// Directory holds tls.crt, tls.key and ca.crt; empty for plaintext, which is for loopback. The certificate must have
	// holdfast://CLUSTER/node/ID among its subject alternative names, with this replica's cluster and id.
	Directory string `yaml:"directory"`
	// ReloadInterval is the time between two checks for new files.
	ReloadInterval time.Duration `yaml:"reload_interval"`
	// Roles are the roles of single identities. They replace the roles that the organizational units of their certificates
	// name.
	Roles []Grant `yaml:"roles"`
	// AdminRole is the role that may register assets, create and update markets, and import: "sequencer" or "operator".
	AdminRole string `yaml:"admin_role"`
}

// Grant gives an identity its roles.
type Grant struct {
	// Identity is the identity within the cluster, such as "client/alice".
	Identity string `yaml:"identity"`
	// Roles are "reader", "sequencer", "prover", "guardian" and "operator"; none to refuse the identity.
	Roles []string `yaml:"roles"`
}

// Given reports whether there is TLS.
func (t *TLS) Given() bool { return t.Directory != "" }

// Sessions bounds client sessions. The first leader's values become the cluster's, and the other replicas follow them.
type Sessions struct {
	// MaxInFlight is how many unacknowledged receipts a session may have.
	MaxInFlight int `yaml:"max_in_flight" replicated:"true"`
	// MaxSessions is how many sessions may be open.
	MaxSessions int `yaml:"max_sessions" replicated:"true"`
	// Expiry is the idle time, by the log's clock, after which the cluster closes a session.
	Expiry time.Duration `yaml:"expiry" replicated:"true"`
}

// Versions bounds the old versions of the state that replicas keep. The first leader's values become the cluster's, and the
// other replicas follow them.
type Versions struct {
	// Recent is how many of the newest versions are kept whole. Older ones, down to the finalized one, are kept as
	// differences.
	Recent int `yaml:"recent" replicated:"true"`
	// MaxBytes bounds the size of the retained payloads.
	MaxBytes uint64 `yaml:"max_bytes" replicated:"true"`
}

// Batches says when the leader seals a batch: at whichever limit comes first.
type Batches struct {
	// MaxTransitions is the largest number of transitions in a batch.
	MaxTransitions int `yaml:"max_transitions"`
	// MaxBytes is the largest size of a batch's payload.
	MaxBytes int `yaml:"max_bytes"`
	// MaxAge is the largest age of a batch's first transition. The limit is twice as high with 2,048 batches that are not
	// final, three times with 4,096, and so on.
	MaxAge time.Duration `yaml:"max_age"`
}

// Consistency says how a replica compares the layers, and what the leader does when they differ.
type Consistency struct {
	// VerificationInterval is the time between two checks of all layers. Every important event starts a check as well.
	VerificationInterval time.Duration `yaml:"verification_interval"`
	// ToleranceThreshold is the lag that still counts as consistent. Roots have no tolerance.
	ToleranceThreshold Tolerance `yaml:"tolerance_threshold"`
	// ReconciliationStrategy is the leader's answer to a divergence. "l1_wins" rolls back to the last common batch and
	// derives the rest from L1 and DA. "halt" stops intake and anchoring. "alert_only" stops anchoring and reports the
	// divergence.
	ReconciliationStrategy string `yaml:"reconciliation_strategy"`
	// AcceptedSubmitters are L1 accounts whose foreign batches l1_wins adopts without an operator, once L1 has verified
	// their proofs. Batches that this cluster sealed itself do not need this.
	AcceptedSubmitters []string `yaml:"accepted_submitters"`
}

// Tolerance bounds the lag of a layer.
type Tolerance struct {
	// Batches is how many batches a layer may be behind the sealed head.
	Batches uint64 `yaml:"batches"`
	// Blocks is for how many L1 blocks a lagging layer may make no progress. Without an L1 a block counts as 12 s.
	Blocks uint64 `yaml:"blocks"`
}

// L1 is the chain that batches are anchored on. Without endpoints nothing is anchored.
type L1 struct {
	// Endpoints are JSON-RPC URLs, the preferred one first.
	Endpoints []Endpoint `yaml:"endpoints"`
	// Quorum is how many of the endpoints must report the same blocks, logs and state; 0 for a majority. Two endpoints
	// must then both answer, so list three, or one. With 1 any single endpoint can have a false deposit credited.
	Quorum int `yaml:"quorum"`
	// ChainID is the chain id that the endpoints must have. Every chain but 1337 and 31337 is a real one, on which some
	// keys have [other defaults](../operate/production.md#deploy).
	ChainID uint64 `yaml:"chain_id" replicated:"true"`
	// Contract is the address of the Holdfast contract, 0x and 40 hex digits.
	Contract string `yaml:"contract" replicated:"true"`
	// SubmitterKey signs the commits.
	SubmitterKey Key `yaml:"submitter_key"`
	// ProverKey signs the verifications. It must be another account than the submitter's, because each account has its own
	// nonces.
	ProverKey Key `yaml:"prover_key"`
	// PublisherKey pays for the checkpoints that the leader of a rollup publishes on L1. It must be a third account, and
	// needs no role. A rollup needs it if it uses blobs, or began with a book.
	PublisherKey Key `yaml:"publisher_key"`
	// Confirmations is how many blocks deep a transaction must be before it counts.
	Confirmations uint64 `yaml:"confirmations"`
	// PollInterval is the time between two requests for new blocks.
	PollInterval time.Duration `yaml:"poll_interval"`
	// MaxFeeGwei caps the fee per gas. The caps on fees, tips and blob fees may have a fraction, such as 0.5.
	MaxFeeGwei uint64 `yaml:"max_fee_gwei"`
	// MaxTipGwei caps the tip per gas, even if the endpoints suggest more.
	MaxTipGwei uint64 `yaml:"max_tip_gwei"`
	// DailyBudgetGwei is the amount that the submitter and the prover together may spend within 24 hours. Beyond it the
	// leader begins no new anchor. 0 for no limit.
	DailyBudgetGwei uint64 `yaml:"daily_budget_gwei"`
	// RequestTimeout is how long a request to an endpoint may make no progress.
	RequestTimeout time.Duration `yaml:"request_timeout"`
	// MaxBlobFeeGwei caps the fee per blob gas.
	MaxBlobFeeGwei uint64 `yaml:"max_blob_fee_gwei"`
	// BatchesPerAnchor bounds the number of batches in one transaction.
	BatchesPerAnchor int `yaml:"batches_per_anchor"`
	// CommitWait is how long after its seal a batch waits for others to share its commit, which saves gas; 0 for no wait.
	// It waits as long again for later batches that are sealed and not executed yet. The wait ends with BatchesPerAnchor
	// batches, an exit request, a half-full inbox, or `holdfast batch synchronize`.
	CommitWait time.Duration `yaml:"commit_wait"`
	// AnchorsInFlight bounds the number of transactions of one kind that wait for a block.
	AnchorsInFlight int `yaml:"anchors_in_flight"`
	// BlobWait is the largest age of a batch whose commit waits for cheaper blobs; 0 for no limit of age.
	BlobWait time.Duration `yaml:"blob_wait"`
	// BlobWaitBatches is how many batches may wait for cheaper blobs; 0 for no limit of number. If BlobWait is 0 too,
	// commits do not wait.
	BlobWaitBatches uint64 `yaml:"blob_wait_batches"`
	// BlobPatience sets the blob fee that a commit without lag waits for, as a share of recent blocks in thousandths: 250
	// waits for a fee as low as in the cheapest quarter of them.
	BlobPatience uint64 `yaml:"blob_patience"`

	// Exact has the fee caps that were given with a fraction. Each counts while its whole part equals the cap's field.
	// Read the caps with [L1.CapsInWei].
	Exact struct{ Fee, Tip, BlobFee Gwei } `yaml:"-"`
}

// EffectiveQuorum returns how many endpoints must agree.
func (l *L1) EffectiveQuorum() int { return cmp.Or(l.Quorum, layer1.Majority(len(l.Endpoints))) }

// DA says where payloads are kept.
type DA struct {
	// Primary is the provider that keeps envelopes in addition to the archive: "blob", "calldata" or "altda"; "archive" for none.
	Primary string `yaml:"primary"`
	// Archive is the URL of a blob bucket, or a directory. It must be the same for every replica. A single replica may leave
	// it empty for a directory in its data directory.
	Archive string `yaml:"archive"`
	// ArchiveReplicated says that the archive's store keeps a second copy of every object as soon as it is written. Without
	// that or another primary, `holdfast doctor` and the metrics report that each batch has only one copy.
	ArchiveReplicated bool `yaml:"archive_replicated,omitempty"`
	// Codec is the compression of payloads: "range" (smallest), "zstd" or "raw". Every replica reads all of them.
	Codec string `yaml:"codec"`
	// Beacon are the base URLs of consensus clients' Beacon APIs, the preferred one first. The replica reads blobs back from
	// there. Since the Fusaka upgrade a client keeps whole blobs only with a flag: --semi-supernode in Lighthouse and Prysm,
	// --semiSupernode in Lodestar, --light-supernode in Nimbus, --p2p-subscribe-all-custody-subnets-enabled in Teku.
	// A blob archive works too.
	Beacon []Endpoint `yaml:"beacon"`
	// BeaconSlotIsBlock is for development nodes, such as anvil, that use a block's number as its slot. Their blobs
	// are found without it too, but a missing one then counts as unknown.
	BeaconSlotIsBlock bool `yaml:"beacon_slot_is_block"`
	// AltDA is the URL of an alt-DA server.
	AltDA Endpoint `yaml:"altda"`
	// AltDAGeneric is for alt-DA servers that choose their own commitments.
	AltDAGeneric bool `yaml:"altda_generic"`
	// MaxBlobs bounds the number of blobs in one transaction.
	MaxBlobs int `yaml:"max_blobs"`
	// MaxCalldataBytes bounds the size of the envelopes in one transaction's call data.
	MaxCalldataBytes int `yaml:"max_calldata_bytes"`
	// CensusInterval is the time between two checks in which the leader asks every provider for one of the newest batches; 0
	// for no checks.
	CensusInterval time.Duration `yaml:"census_interval"`
}

// ArchiveIsOnlyCopy reports whether L1 anchors batches whose payloads exist only once, in the archive.
func (c *Config) ArchiveIsOnlyCopy() bool {
	return c.Anchoring() && c.DA.Primary == "archive" && !c.DA.ArchiveReplicated
}

// Values of ZKVM.Executor.
const (
	ExecutorRun    = "run"
	ExecutorPaused = "paused"
	ExecutorNone   = "none"
)

// Values of ZKVM.Proofs; any other is a proof system's name.
const (
	ProofsExecution   = "execution"
	ProofsDevelopment = "development"
)

// ZKVM is the zkVM layer: the execution of batches, and the proofs that the proven head needs.
type ZKVM struct {
	// Proofs is the proof system that finality needs: "sp1", "risc0" or "ziren". On the development chains it may also be
	// "execution" (executed, not proven) or "development" (proofs with a key that can prove anything).
	Proofs string `yaml:"proofs"`
	// Keys are files with the proof system's verifying keys. The replica accepts only published keys.
	Keys []string `yaml:"keys"`
	// Program is the guest program that proofs are about, for each program version. The contract's schedule must name the
	// same programs.
	Program []Program `yaml:"program"`
	// GenesisVersion is the program version that a new cluster begins with; 0 for the oldest that the contract verifies, or
	// without L1 for the newest. A running cluster changes its version with `holdfast cluster upgrade activate`.
	GenesisVersion uint32 `yaml:"genesis_version,omitempty" replicated:"true"`
	// Rehearsal makes batches wait for proofs although the contract takes them without. The leader verifies each proof, and L1
	// gets none. It is for trying provers on a development chain whose cluster began with "execution".
	Rehearsal bool `yaml:"rehearsal"`
	// Lease is how long a prover keeps a job without reporting. For the same time a new leader keeps the jobs that it finds
	// for the provers that are working on them.
	Lease time.Duration `yaml:"lease"`
	// OverdueAfter is how long a prover has a job before a second prover gets it too, and HoldfastProofStuck fires. Set it
	// well above the time of a proof. 0 means 30m.
	OverdueAfter time.Duration `yaml:"overdue_after"`
	// RangeAge makes one proof cover a range of batches. The leader closes a range this long after the seal of its first
	// batch. 0 for one proof of each batch. Ranges need program 2 and contract 2; on a real chain, contract 1
	// ignores the key.
	RangeAge time.Duration `yaml:"range_age"`
	// RangeTransitions bounds the work of one proof: the leader closes a range that has so many transitions. 0 for 500,000.
	RangeTransitions uint64 `yaml:"range_transitions,omitempty"`
	// MaxInputsBytes bounds the inputs that this replica keeps on its disk for batches that wait for a prover. Beyond this
	// limit it rebuilds them from the archive when proofs have freed space. 0 for no limit.
	MaxInputsBytes uint64 `yaml:"max_inputs_bytes"`
	// CacheDir is the directory of the compiled program, which makes a start faster. Replicas on one machine may share it.
	// Empty for the directory cache in node.data_dir.
	CacheDir string `yaml:"cache_dir"`
	// Executor is "run", or another value for measurements. With "paused" no batch is executed, and so none is anchored:
	// this measures the trading path alone. With "none" the leader only seals batches, and nothing is published or checked.
	// This shows the cost of the other duties, and works only without an L1.
	Executor string `yaml:"executor"`
}

// Program is the key of one version of the guest.
type Program struct {
	// Version is the program version, as in batch headers.
	Version uint32 `yaml:"version"`
	// Key is the hash of the verifying key, or the image id: 0x and 64 hex digits.
	Key string `yaml:"key"`
}

// Core says how the sequencer's trading core takes part in the comparison of layers.
type Core struct {
	// Required makes anchoring wait until the counted core, if there is one, has attested a batch, and halts anchoring if
	// its checksums differ. While it does not attest, withdrawals wait too. With false a difference is only reported.
	Required bool `yaml:"required" replicated:"true"`
	// Name is the core whose attestations count while nobody holds the lease, at most 64 bytes; empty or "none" for no
	// core.
	Name string `yaml:"name" replicated:"true"`
}

// Risk holds settings that are risky and must be chosen explicitly.
type Risk struct {
	// ShallowDeposits allows a deposit_depth above 0. A reorganization of L1 may then remove deposits that accounts have
	// traded with, and the cluster rolls back everything since.
	ShallowDeposits bool `yaml:"shallow_deposits"`
	// DepositDepth is how many blocks must follow the block of a deposit before the cluster credits it; 0 to wait until L1
	// has finalized the block. `config set` changes it without regard to shallow_deposits.
	DepositDepth uint32 `yaml:"deposit_depth" replicated:"true"`
}

// Log is the log on standard error.
type Log struct {
	// Level is "debug", "info", "warn" or "error".
	Level string `yaml:"level"`
	// Format is "text" or "json".
	Format string `yaml:"format"`
}

// Default returns the configuration of a single replica on loopback without L1.
func Default() Config {
	return Config{
		Node: Node{ID: "node1", Cluster: "holdfast", DataDir: "data", ShutdownTimeout: 15 * time.Second},
		Disk: Disk{ReserveBytes: 256 << 20, LogBudgetBytes: 1 << 30, SlowLimit: time.Second, HangLimit: 3 * time.Second},
		Raft: Raft{
			Bind: "127.0.0.1:7001", MaxInFlight: 65536, MaxEntryBytes: 256 << 10, CleanUpVoters: 3, AwaitVoters: "if-copied",
		},
		RPC: RPC{
			Bind: "127.0.0.1:7101", MaxMessageBytes: 4 << 20, MaxStreams: 1024, StreamWindow: 64,
			CallTimeout: 30 * time.Second, KeepaliveInterval: 20 * time.Second, KeepaliveTimeout: 10 * time.Second,
			FillHistory: 65536, MaxRate: 20_000, MaxByteRate: 64 << 20,
		},
		HTTP:     HTTP{Bind: "127.0.0.1:7201"},
		TLS:      TLS{ReloadInterval: 10 * time.Second, AdminRole: "sequencer"},
		Intake:   Intake{MaxUnexecuted: 200_000, MaxUncommitted: 20_000_000, SlowRate: 1000},
		Sessions: Sessions{MaxInFlight: 65536, MaxSessions: 65536, Expiry: 24 * time.Hour},
		Versions: Versions{Recent: 8, MaxBytes: 1 << 30},
		Batches:  Batches{MaxTransitions: 20000, MaxBytes: 600 << 10, MaxAge: time.Second},
		Core:     Core{Required: true},
		Consistency: Consistency{
			VerificationInterval: time.Second, ToleranceThreshold: Tolerance{Batches: 16, Blocks: 32},
			ReconciliationStrategy: string(consistency.L1Wins),
		},
		L1: L1{
			ChainID: 1337, Confirmations: 1, PollInterval: 500 * time.Millisecond, RequestTimeout: 5 * time.Second,
			MaxFeeGwei: 200, MaxTipGwei: 50, MaxBlobFeeGwei: 100,
			BatchesPerAnchor: 8, AnchorsInFlight: 16, BlobWait: 2 * time.Minute, BlobWaitBatches: 64, BlobPatience: 250,
		},
		ZKVM: ZKVM{Proofs: ProofsExecution, Lease: time.Minute, MaxInputsBytes: 16 << 30, Executor: ExecutorRun},
		DA: DA{
			Primary: "archive", Codec: "range", MaxBlobs: da.MaxBlobs, MaxCalldataBytes: 100_000, CensusInterval: 10 * time.Second,
		},
		Checkpoints: Checkpoints{Interval: time.Hour, Keep: 3},
		Log:         Log{Level: "info", Format: "text"},
		Traces:      Traces{PerSecond: 10},
	}
}

// InForce returns a copy with the effective values. For example, it replaces a timeout of 0 by the default that it stands
// for.
func (c *Config) InForce() Config {
	out := *c
	r := &out.Raft
	filled := cluster.Config{
		HeartbeatTimeout: r.HeartbeatTimeout, ElectionTimeout: r.ElectionTimeout, SnapshotThreshold: r.SnapshotEntries,
		SnapshotInterval: r.SnapshotInterval, TrailingLogs: r.TrailingEntries, StallLimit: r.StallLimit, TransferIdleLimit: r.TransferIdleLimit,
	}.WithDefaults()
	r.HeartbeatTimeout, r.ElectionTimeout, r.SnapshotEntries = filled.HeartbeatTimeout, filled.ElectionTimeout, filled.SnapshotThreshold
	r.SnapshotInterval, r.TrailingEntries, r.StallLimit, r.TransferIdleLimit = filled.SnapshotInterval, filled.TrailingLogs, filled.StallLimit, filled.TransferIdleLimit
	r.Advertise, out.RPC.Advertise = cmp.Or(r.Advertise, r.Bind), cmp.Or(out.RPC.Advertise, out.RPC.Bind)
	if c.Anchoring() {
		out.L1.Quorum = c.L1.EffectiveQuorum()
	}
	return out
}

// Anchoring reports whether the configuration names an L1 to anchor on.
func (c *Config) Anchoring() bool { return len(c.L1.Endpoints) > 0 }

// CompiledDir returns the directory of the compiled program.
func (c *Config) CompiledDir() string {
	return cmp.Or(c.ZKVM.CacheDir, filepath.Join(c.Node.DataDir, "cache"))
}

// EvidenceDir returns the directory of evidence files, which describe mismatches with the zkVM layer.
func (c *Config) EvidenceDir() string { return filepath.Join(c.Node.DataDir, "evidence") }
