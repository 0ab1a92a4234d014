package server

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/consent"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Config is the replica that a Server serves, and the server's limits.
type Config struct {
	NodeID     string
	Cluster    Cluster
	Machine    Machine
	L1         L1         // nil if this replica has none
	Money      *Money     // nil if this replica has no L1
	Archive    Archive    // nil for none; then older batches are not served
	Anchors    Anchors    // nil if this replica does not anchor
	Operations Operations // nil for none
	Prover     Prover     // nil for none; then no batch is proved
	Recovery   Recovery   // nil for none; then no checkpoints are made
	Observe    Observer   // nil for none
	Logger     *slog.Logger

	// Follower makes this the server of a watcher, which has no Cluster; nil for a replica.
	Follower Follower
	// History is the archive from which Follow reads old batches and checkpoints; nil serves only retained batches.
	History *da.Archive
	// Catalog has the final batches that the replica has released; nil for none.
	Catalog *archive.Catalog
	// SubmitLatency reads the histogram that Observe keeps of successful submissions; nil for none.
	SubmitLatency func() (count uint64, buckets []*pb.LatencyBucket)
	// LogLevel is the level of the replica's log; nil if it cannot be changed.
	LogLevel *slog.LevelVar
	// Withdrawals is the file in which the replica notes the batches of withdrawals; empty for none.
	Withdrawals string
	// ConfigYAML is the configuration in force, with its secrets masked.
	ConfigYAML string
	// ConfigDigest is the hash of the configured values that should be the same on all replicas.
	ConfigDigest []byte
	// Settings are the values that this replica's configuration has for the settings.
	Settings map[cursor.Setting]uint64
	// Fractions are the exact texts of those Settings that are rounded down, by key.
	Fractions map[string]string
	// Credentials are this replica's; nil for plaintext, where every caller has every role.
	Credentials *mtls.Store
	// Roles gives identities such as "client/alice" their roles, in place of those that their certificates name.
	Roles map[string][]Role
	// OperatorAdministers gives administrative transitions (assets, markets, imports) to operators instead of sequencers.
	OperatorAdministers bool
	// Rate limits each identity.
	Rate    Rate
	Version string
	// ProofPolicy names the evidence that the proven head rests on, such as "execution" or "sp1".
	ProofPolicy string

	MaxMessageBytes   int // of one request
	MaxStreams        uint32
	StreamWindow      int // unanswered requests of one Submit stream
	MaxInFlight       int // transitions that the cluster takes at a time
	FillHistory       int // fills that are kept for watchers
	CallTimeout       time.Duration
	KeepaliveInterval time.Duration
	KeepaliveTimeout  time.Duration

	// TokenSymbol names an asset that has no symbol in the state, or returns "". It must not block, and may be nil.
	TokenSymbol func(asset uint32) string
}

// Cluster is the replica's part in the cluster; *cluster.Node is one.
type Cluster interface {
	SubmitAsync(ctx context.Context, subs []command.Submission, acks []command.Ack, done func(cluster.Outcome)) error
	Propose(ctx context.Context, t command.Type, body []byte) (*fsm.Result, error)
	ReadBarrier(ctx context.Context) (index uint64, err error)
	Leader() (id, rpcAddr string)
	IsLeader() bool
	Status() cluster.Status
	TransferLeadership(ctx context.Context, to string) error
	TimeMs() int64 // the log's time, for every timestamp that enters the log
	Members
}

// Machine is the replica's state; *fsm.Machine is one.
type Machine interface {
	WaitApplied(ctx context.Context, index uint64) error
	Position() fsm.Position
	Read(fn func(r *fsm.Reader) error) error
	Sealed(n uint64) (*fsm.SealedBatch, error)
	SealedHeader(n uint64) (*fsm.SealedBatch, error)
	Reverted(rollback uint64) (fsm.Reverted, error)
	StillReverted(rollback uint64) (fsm.Reverted, error)
	TryRollback(to uint64) (fsm.Reverted, error)
	Fates(rollback uint64) (fsm.Fates, error)
	View(n uint64) (*tree.View, error)
	Cursor() *cursor.Cursor
	Status() fsm.Status
	Subscribe(buffer int) *fsm.Subscription
	Fatal() error
	consent.History
}

// Anchored is the record that L1 has of a batch.
type Anchored struct {
	Committed, Verified, Finalized bool
	HeaderHash, Root               [32]byte
	Block                          uint64 // the L1 block that the record was read at
}

// L1 reads the contract's present state.
type L1 interface {
	Anchored(ctx context.Context, batch uint64) (Anchored, error)
}

// Anchors carries out operators' commands about pending anchors, on the leader only.
type Anchors interface {
	RetryAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error
	CancelAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error
}

// Observer takes measurements. It must not block.
type Observer interface {
	// Call reports a call that has ended; code is the name of its gRPC code.
	Call(ctx context.Context, method, code string, took time.Duration)
	// Submitted reports a group of transitions that got its receipts or failed.
	Submitted(ctx context.Context, transitions int, o cluster.Outcome, took time.Duration)
}
