package server

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/reflection"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/aside"
)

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
	View(n uint64) (*tree.View, error)
	Cursor() *cursor.Cursor
	Status() fsm.Status
	Subscribe(buffer int) *fsm.Subscription
	Fatal() error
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

// Anchors carries out operators' orders about pending anchors, on the leader only.
type Anchors interface {
	RetryAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error
	CancelAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error
}

// RefusedError is the error of a call that a replica could carry out and refuses. It says why, and what to do instead.
type RefusedError struct{ Err error }

func (e *RefusedError) Error() string { return e.Err.Error() }
func (e *RefusedError) Unwrap() error { return e.Err }

// Observer takes measurements. It must not block.
type Observer interface {
	// Call reports a call that has ended; code is the name of its gRPC code.
	Call(ctx context.Context, method, code string, took time.Duration)
	// Submitted reports a group of transitions that got its receipts or failed.
	Submitted(ctx context.Context, transitions int, o cluster.Outcome, took time.Duration)
}

// Config is the replica that a Server serves, and the server's limits.
type Config struct {
	NodeID     string
	Cluster    Cluster
	Machine    Machine
	L1         L1         // nil if this replica has none
	Archive    Archive    // nil for none; then older batches are not served
	Anchors    Anchors    // nil if this replica does not anchor
	Operations Operations // nil for none
	Prover     Prover     // nil for none; then no batch is proved
	Recovery   Recovery   // nil for none; then no checkpoints are made
	Observe    Observer   // nil for none
	Logger     *slog.Logger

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
	// Credentials are this replica's; nil for plaintext, where every caller has every role.
	Credentials *mtls.Store
	// Roles gives identities such as "client/alice" their roles, in place of those that their certificates name.
	Roles map[string][]Role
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
}

// Server adapts one replica to the protocol.
type Server struct {
	cfg     Config
	log     *slog.Logger
	fills   *fillLog
	heads   *headLog
	books   *bookLog
	contact *contact
	peers   *forwarder
	health  *health.Server
	// services are the names of the registered services; health reports the state of each.
	services []string
	codec    *wire.Codec
	rules    map[string]rule // by method; never changed
	shares   *shares
	conns    *connections
	prover   *prover // one for gRPC and HTTP, which share its limit of inputs

	// Each kind of work beside the order flow has its own places or pace.
	sealed   *pace              // reads of sealed batches
	outside  map[string]*places // reads of L1 and the archive, by method; never changed
	readers  *pace              // reads of the open state
	watchers *pace
	scrapes  *pace
	bulk     *pace // long requests

	inFlight  *inFlight
	withdrawn *withdrawn

	expiredLook atomic.Int64 // when the sessions were last searched for expired ones (submit_once.go), in log time
	replayed    atomic.Bool  // a read barrier has passed since the start
}

// New makes a server. Zero limits take the defaults of a single node's configuration.
func New(cfg Config) (*Server, error) {
	if cfg.Cluster == nil || cfg.Machine == nil || cfg.NodeID == "" {
		return nil, errors.New("make server: node id, cluster and machine must be given")
	}
	cfg.MaxMessageBytes = cmp.Or(cfg.MaxMessageBytes, 4<<20)
	cfg.MaxStreams = cmp.Or(cfg.MaxStreams, 1024)
	cfg.StreamWindow = cmp.Or(cfg.StreamWindow, 64)
	cfg.FillHistory = cmp.Or(cfg.FillHistory, 65536)
	cfg.CallTimeout = cmp.Or(cfg.CallTimeout, 30*time.Second)
	cfg.KeepaliveInterval = cmp.Or(cfg.KeepaliveInterval, 20*time.Second)
	cfg.KeepaliveTimeout = cmp.Or(cfg.KeepaliveTimeout, 10*time.Second)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	noted, err := openWithdrawn(cfg.Withdrawals)
	if err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, log: cfg.Logger, withdrawn: noted,
		fills:   newFillLog(cfg.FillHistory),
		heads:   newHeadLog(headHistory),
		books:   newBookLog(),
		contact: newContact(),
		peers:   newForwarder(cfg.MaxMessageBytes, cfg.Credentials),
		rules:   rules(),
		shares:  newShares(cfg.Rate, cfg.MaxMessageBytes),
		conns:   newConnections(cfg.Logger),
		health:  health.NewServer(),
		codec:   wire.NewCodec(),

		sealed:   &pace{places: newPlaces(aside.Spare(), MaxWaitingReads), share: asideShare * float64(aside.Processors())},
		outside:  outsidePlaces(),
		readers:  newPace(aside.Processors(), readShare),
		watchers: newPace(1, watchShare*float64(aside.Processors())),
		scrapes:  newPace(1, 1),
		bulk:     newPace(1, bulkShare),
		inFlight: newInFlight(cmp.Or(cfg.MaxInFlight, 65536)),
	}
	s.prover = newProver(s)
	return s, nil
}

// streamWorkers is how many goroutines wait for calls. They are reused, so that their stacks need not grow anew in each
// call. Further calls get goroutines of their own.
const streamWorkers = 1024

// Limits of connections, most of them for the time before the first call.
const (
	maxHandshakes  = 256
	handshakeLimit = 5 * time.Second
	maxHeaderBytes = 16 << 10
	// receiveWindow is how many bytes of a stream may arrive before the replica takes them: some groups of the largest size.
	receiveWindow = 256 << 10
	// idleLimit is how long a connection without calls stays open. A client opens another one when it needs it.
	idleLimit = 15 * time.Minute
)

// Options returns the gRPC server's credentials, limits and interceptors.
func (s *Server) Options() []grpc.ServerOption {
	transport := insecure.NewCredentials()
	if s.cfg.Credentials != nil {
		transport = s.cfg.Credentials.ServerCredentials(s.welcome, maxHandshakes, handshakeLimit)
	}
	return []grpc.ServerOption{
		grpc.Creds(meteredCredentials{TransportCredentials: transport, conns: s.conns}),
		grpc.ReadBufferSize(0), grpc.InTapHandle(beginCall), // see meteredConn
		grpc.ForceServerCodecV2(s.codec),
		grpc.MaxRecvMsgSize(s.cfg.MaxMessageBytes),
		grpc.MaxConcurrentStreams(s.cfg.MaxStreams),
		grpc.InitialWindowSize(receiveWindow), grpc.InitialConnWindowSize(wire.ConnWindow),
		grpc.NumStreamWorkers(streamWorkers),
		grpc.ConnectionTimeout(handshakeLimit), grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.KeepaliveParams(keepalive.ServerParameters{
			Time: s.cfg.KeepaliveInterval, Timeout: s.cfg.KeepaliveTimeout, MaxConnectionIdle: idleLimit,
		}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.ChainUnaryInterceptor(s.unary),
		grpc.ChainStreamInterceptor(s.stream),
	}
}

// Register registers all services, health and reflection on server.
func (s *Server) Register(server *grpc.Server) {
	g := registrar{Server: server, to: s}
	s.services = s.serve(g)
	reflection.Register(g)
	s.setReady(false)
}

// serve registers the services and health, and returns the services' names.
func (s *Server) serve(g registrar) []string {
	q := &sequencer{Server: s}
	g.RegisterService(q.serviceDesc(), q)
	pb.RegisterStateServiceServer(g, &stateReads{Server: s})
	pb.RegisterMarketServiceServer(g, &marketData{Server: s})
	pb.RegisterVerifyServiceServer(g, &verifier{Server: s})
	pb.RegisterFinalityServiceServer(g, &finality{Server: s})
	pb.RegisterAdminServiceServer(g, &admin{Server: s})
	pb.RegisterMembersServiceServer(g, &members{Server: s})
	pb.RegisterProverServiceServer(g, s.prover)
	pb.RegisterAuditServiceServer(g, &audit{Server: s})
	pb.RegisterOperationsServiceServer(g, &operations{Server: s})
	pb.RegisterRecoveryServiceServer(g, &recoveries{Server: s})
	pb.RegisterUpgradeServiceServer(g, &upgrades{Server: s})
	names := slices.Sorted(maps.Keys(g.GetServiceInfo()))
	healthpb.RegisterHealthServer(g, s.health)
	return names
}

// Run keeps the histories of the watches and the readiness up to date until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.fills.run(ctx, s.cfg.Machine) })
	g.Go(func() error { return s.heads.run(ctx, s.cfg.Machine) })
	g.Go(func() error { return s.books.run(ctx, s.cfg.Machine) })
	g.Go(func() error { return s.watchReadiness(ctx) })
	g.Go(func() error { return s.conns.run(ctx) })
	g.Go(func() error { return s.withdrawn.run(ctx, s.cfg.Machine, s.log) })
	err := g.Wait()
	s.setReady(false)
	return errors.Join(err, s.peers.close(), s.withdrawn.close())
}

// readinessInterval is how often a replica checks that its state is current.
const readinessInterval = time.Second

// watchReadiness reports ready while this replica can answer a linearizable read, and notes whether a leader is known.
func (s *Server) watchReadiness(ctx context.Context) error {
	tick := time.NewTicker(readinessInterval)
	defer tick.Stop()
	for {
		s.setReady(s.caughtUp(ctx))
		leader, _ := s.cfg.Cluster.Leader()
		s.contact.look(leader != "")
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

func (s *Server) caughtUp(ctx context.Context) bool {
	if s.cfg.Machine.Fatal() != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, readinessInterval)
	defer cancel()
	if _, err := s.cfg.Cluster.ReadBarrier(ctx); err != nil {
		return false
	}
	s.replayed.Store(true)
	return true
}

// awaitReplay lets a replica that has just started apply its log, before it answers from its own state. Otherwise its heads
// would seem to have moved back. The wait is short, and there is none without a leader: operators need the answer most then.
func (s *Server) awaitReplay(ctx context.Context) {
	if leader, _ := s.cfg.Cluster.Leader(); leader != "" && !s.replayed.Load() {
		s.caughtUp(ctx)
	}
}

func (s *Server) setReady(ready bool) {
	st := healthpb.HealthCheckResponse_NOT_SERVING
	if ready {
		st = healthpb.HealthCheckResponse_SERVING
	}
	s.health.SetServingStatus("", st)
	for _, name := range s.services {
		s.health.SetServingStatus(name, st)
	}
}

// Ready reports whether the replica's state was current at the last check.
func (s *Server) Ready(ctx context.Context) bool {
	r, err := s.health.Check(ctx, &healthpb.HealthCheckRequest{})
	return err == nil && r.GetStatus() == healthpb.HealthCheckResponse_SERVING
}
