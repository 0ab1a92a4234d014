package server

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/reflection"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/internal/journal"
	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/aside"
)

// Server adapts one replica to the protocol.
type Server struct {
	cfg   Config
	log   *slog.Logger
	codec *wire.Codec

	// The guards, in the order in which a call passes them.
	meter         *meter.Meter
	longRequests  *share.Pacer
	auth          *authenticator
	rules         map[string]rule // by method; never changed
	rates         *share.Rates
	trail         *auditTrail
	externalReads map[string]*share.Slots // reads of L1 and the archive, by method; never changed
	watchers      *share.Pacer
	scrapes       *share.Pacer
	inFlight      *inFlight

	// Parts that the services share.
	forwarder *forwarder
	reader    *stateReader
	readiness *readiness
	contact   *leaderContact

	// State of single services. It is here because gRPC and HTTP each register the services.
	fills       *fillLog
	heads       *headLog
	books       *bookLog
	stream      *streamService
	withdrawals *withdrawalIndex
	journal     *journal.Journal
	fetches     chan struct{} // has an element for each input that is being sent to a prover
}

// New makes a server. Zero limits take the defaults of a single node's configuration.
func New(cfg Config) (*Server, error) {
	if cfg.Follower != nil {
		cfg.Cluster = watcherCluster{follower: cfg.Follower, machine: cfg.Machine}
	}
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
	noted, err := openWithdrawalIndex(cfg.Withdrawals)
	if err != nil {
		return nil, err
	}
	toLeader, contact := newForwarder(&cfg), newLeaderContact()
	s := &Server{
		cfg: cfg, log: cfg.Logger, codec: wire.NewCodec(),

		meter:        meter.New(cfg.Logger),
		longRequests: newPacer(1, bulkShare),
		auth:         &authenticator{nodeID: cfg.NodeID, cluster: cfg.Cluster, credentials: cfg.Credentials, roles: cfg.Roles},
		rules:        rules(),
		rates:        share.NewRates(cfg.Rate.Messages, cfg.Rate.Bytes, cfg.MaxMessageBytes),
		trail: &auditTrail{
			cluster: cfg.Cluster, machine: cfg.Machine, forwarder: toLeader, callTimeout: cfg.CallTimeout, log: cfg.Logger,
		},
		externalReads: externalReadSlots(),
		watchers:      newPacer(1, watchShare*float64(aside.Processors())),
		scrapes:       newPacer(1, 1),
		inFlight:      newInFlight(cmp.Or(cfg.MaxInFlight, 65536)),

		forwarder: toLeader,
		reader:    newStateReader(&cfg),
		readiness: &readiness{cluster: cfg.Cluster, machine: cfg.Machine, contact: contact, health: health.NewServer()},
		contact:   contact,

		fills:       newFillLog(cfg.FillHistory),
		heads:       newHeadLog(headHistory),
		books:       newBookLog(),
		withdrawals: noted,
		journal:     journal.New(cfg.NodeID, time.Now()),
		fetches:     make(chan struct{}, maxFetches),
	}
	s.stream = newStreamService(s)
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
		transport = s.cfg.Credentials.ServerCredentials(s.auth.acceptPeer, maxHandshakes, handshakeLimit)
	}
	return []grpc.ServerOption{
		grpc.Creds(s.meter.Credentials(transport)),
		grpc.ReadBufferSize(0), grpc.InTapHandle(beginCall), // package meter needs both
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
		grpc.ChainUnaryInterceptor(s.interceptUnary),
		grpc.ChainStreamInterceptor(s.interceptStream),
	}
}

// Register registers all services, health and reflection on server.
func (s *Server) Register(server *grpc.Server) {
	g := registrar{Server: server, to: s}
	s.readiness.services = s.registerServices(g)
	reflection.Register(g)
	s.readiness.set(false)
}

// Backend returns a gRPC server without a listener, for the calls that package web receives over HTTP, and the names of
// its services.
func (s *Server) Backend() (backend *grpc.Server, services []string) {
	g := grpc.NewServer(
		grpc.ForceServerCodecV2(s.codec), grpc.MaxRecvMsgSize(s.cfg.MaxMessageBytes),
		grpc.ChainUnaryInterceptor(s.interceptUnary), grpc.ChainStreamInterceptor(s.interceptStream),
	)
	return g, s.registerServices(registrar{Server: g, to: s})
}

// registerServices registers the services and health, and returns the services' names.
func (s *Server) registerServices(g registrar) []string {
	q := &sequencerService{Server: s}
	g.RegisterService(q.serviceDesc(), q)
	pb.RegisterCoreServiceServer(g, &coreService{Server: s})
	pb.RegisterHolderServiceServer(g, &holderService{core: &coreService{Server: s}})
	pb.RegisterStreamServiceServer(g, s.stream)
	pb.RegisterStateServiceServer(g, &stateService{Server: s})
	pb.RegisterMarketServiceServer(g, &marketService{Server: s})
	pb.RegisterVerifyServiceServer(g, &verifyService{Server: s})
	pb.RegisterFinalityServiceServer(g, &finalityService{Server: s})
	pb.RegisterAdminServiceServer(g, &adminService{Server: s})
	pb.RegisterAlertServiceServer(g, &alertService{Server: s})
	pb.RegisterMembersServiceServer(g, &membersService{Server: s})
	pb.RegisterProverServiceServer(g, &proverService{Server: s})
	pb.RegisterAuditServiceServer(g, &auditService{Server: s})
	pb.RegisterOperationsServiceServer(g, &operationsService{Server: s})
	pb.RegisterRecoveryServiceServer(g, &recoveryService{Server: s})
	pb.RegisterUpgradeServiceServer(g, &upgradeService{Server: s})
	names := slices.Sorted(maps.Keys(g.GetServiceInfo()))
	healthpb.RegisterHealthServer(g, s.readiness.health)
	return names
}

// Run keeps the histories of the watches and the readiness up to date until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.fills.run(ctx, s.cfg.Machine) })
	g.Go(func() error { return s.heads.run(ctx, s.cfg.Machine) })
	g.Go(func() error { return s.books.run(ctx, s.cfg.Machine) })
	g.Go(func() error { return s.readiness.run(ctx) })
	g.Go(func() error { return s.meter.Run(ctx) })
	g.Go(func() error { return s.withdrawals.run(ctx, s.cfg.Machine, s.log) })
	g.Go(func() error { return s.keepJournal(ctx) })
	err := g.Wait()
	s.readiness.set(false)
	return errors.Join(err, s.forwarder.close(), s.withdrawals.close())
}

// Ready reports whether the replica's state was current at the last check.
func (s *Server) Ready(ctx context.Context) bool {
	r, err := s.readiness.health.Check(ctx, &healthpb.HealthCheckRequest{})
	return err == nil && r.GetStatus() == healthpb.HealthCheckResponse_SERVING
}

// propose commits a command. If the state machine refuses the command, the refusal is the error.
func propose(ctx context.Context, c Cluster, t command.Type, body []byte) (*fsm.Result, error) {
	r, err := c.Propose(ctx, t, body)
	if err != nil {
		return nil, err
	}
	if r.Err != nil {
		return nil, refused(r.Err)
	}
	return r, nil
}
