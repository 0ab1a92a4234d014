package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Each try has a deadline of its own, so a replica that hangs costs one try, not the whole call. A write leaves it sooner
// (lookout.go).

// ErrUnknownOutcome says that a write may or may not have taken effect. Repeat it with the same sequence number.
var ErrUnknownOutcome = errors.New("outcome unknown")

// ErrSessionLost says that this program can no longer use its session. The session expired, was closed, belongs to another
// lineage, or another program uses it. Check for ErrTakenOver before you open another session. The error also
// matches ErrUnknownOutcome if a submission may have taken effect before.
var ErrSessionLost = errors.New("session lost")

// ErrTakenOver says that another program has resumed the session. This one must stop: with a new session, both would
// write. It also matches ErrSessionLost.
var ErrTakenOver = fmt.Errorf("%w: another program has taken it over", ErrSessionLost)

// ErrStaleState says that this program's next sequence number is not the session's, so it does not know what the
// session has submitted. It must bring its state up to date, and then use Client.TakeOverSession. The session is alive,
// and a new one would repeat or skip transitions, so the error does not match ErrSessionLost.
var ErrStaleState = errors.New("this program's state is stale")

// Config names the replicas of the cluster, and sets the client's limits.
type Config struct {
	// Endpoints are addresses of replicas, host:port; at least one.
	Endpoints []string
	// LearnMembers adds the cluster's other members to the Endpoints, so that one address is enough. The client turns to
	// them when the last endpoint has failed, and returns within seconds once an endpoint is ready again. It uses only
	// those that it has reached at their advertised addresses, so the endpoints may be proxies.
	LearnMembers bool
	// Credentials is a directory with tls.crt, tls.key and ca.crt, for mutual TLS. Renewed files are picked up.
	Credentials string
	// TryTimeout bounds one try at one replica; 0 for 5 s.
	TryTimeout time.Duration
	// MinBackoff and MaxBackoff bound the wait between tries; 0 for 5 ms and 500 ms.
	MinBackoff, MaxBackoff time.Duration
	// MaxMessageBytes bounds one request; 0 for 4 MiB. Answers have no bound: an order that sweeps a book has many fills, and the
	// cluster has executed it before their number is known.
	MaxMessageBytes int
	// DialOptions are added to those of the client's connections. Without Credentials or transport credentials among
	// them, connections are plaintext. The default service config is always the client's own.
	DialOptions []grpc.DialOption
	// SeparateCalls makes each Session.Submit a gRPC call of its own, for a proxy or a stats handler that must see each.
	// Otherwise calls that follow each other closely share a stream. Interceptors see each call either way.
	SeparateCalls bool
	// RefuseUsedIDs makes the client's sessions refuse client ids for this long after an accepted order has used them, at most a
	// day. So a program that places its order again after a timeout or a restart, in whichever session, does not trade twice:
	// the repeated order is rejected with code duplicate_client_id, and its receipt names the first one. With 0 an id is free
	// again as soon as its order rests no longer.
	RefuseUsedIDs time.Duration
	// A session stops when a rollback removes one of its submissions. The cluster then rejects its submissions with
	// code rollback_unacknowledged, until Session.AcknowledgeRollback. So none runs on a state that the program has not
	// seen. StopOnRollback refuses a cluster that is too old for that.
	StopOnRollback bool
	// ContinueAfterRollback opens sessions that do not stop, for a program whose submissions do not depend on its
	// earlier ones.
	ContinueAfterRollback bool
	// L1 is the client's own view of L1. If it is nil, the client verifies nothing.
	L1 AnchorReader
	// Logger gets each failover at debug level; nil for none.
	Logger *slog.Logger
}

// Client calls the replicas of a cluster. See the package comment.
type Client struct {
	cfg   Config
	log   *slog.Logger
	codec grpc.CallOption // for messages that are encoded already
	tls   credentials.TransportCredentials

	life     context.Context //nolint:containedctx // of the work in the background, ended by Close
	end      context.CancelFunc
	learning sync.Once

	lineage atomic.Pointer[[]byte] // the cluster's, as SubmitOnce last learned it

	supported atomic.Bool // the cluster has passed checkVersion

	unsettled unsettledKeys

	mu     sync.Mutex // guards the fields below; never held during a call
	conns  map[string]*grpc.ClientConn
	order  []string // endpoints, the preferred one first
	leader string   // address of the last known leader; empty if none is known
	closed bool

	members []string // learned addresses that are no endpoints; replaced, never changed
	detour  string   // the member that stands in for the endpoints; empty if none does

	questions map[string]*question // the newest one to each address
}

// maxConnect is the longest time to connect to a replica, even if the try itself may take longer.
const maxConnect = 5 * time.Second

// credentialsCheck is how often the client looks for renewed credentials.
const credentialsCheck = 10 * time.Second

// New makes a client. It connects when it is first used, or with Config.LearnMembers at once.
func New(cfg Config) (*Client, error) {
	if len(cfg.Endpoints) == 0 {
		return nil, errors.New("make client: no endpoints given")
	}
	cfg.TryTimeout = cmp.Or(cfg.TryTimeout, 5*time.Second)
	cfg.MinBackoff = cmp.Or(cfg.MinBackoff, 5*time.Millisecond)
	cfg.MaxBackoff = cmp.Or(cfg.MaxBackoff, 500*time.Millisecond)
	cfg.MaxMessageBytes = cmp.Or(cfg.MaxMessageBytes, 4<<20)
	log := cfg.Logger
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	c := &Client{
		cfg: cfg, log: log, codec: grpc.ForceCodecV2(wire.NewCodec()), tls: insecure.NewCredentials(),
		conns: map[string]*grpc.ClientConn{}, order: slices.Clone(cfg.Endpoints), questions: map[string]*question{},
	}
	c.life, c.end = context.WithCancel(context.Background())
	if cfg.Credentials != "" {
		store, err := mtls.Open(cfg.Credentials)
		if err != nil {
			return nil, fmt.Errorf("make client: %w", err)
		}
		c.tls = store.ClientCredentials(mtls.IsAnyNode)
		go store.Watch(c.life, credentialsCheck, log)
	}
	if cfg.LearnMembers {
		c.learnMembers()
	}
	return c, nil
}

// Close ends all connections. Calls under way fail.
func (c *Client) Close() error {
	c.end()
	c.mu.Lock()
	conns := c.conns
	c.conns, c.closed = nil, true
	c.mu.Unlock()
	var errs []error
	for _, conn := range conns {
		errs = append(errs, conn.Close())
	}
	return errors.Join(errs...)
}

var errClosed = status.Error(codes.Canceled, "the client is closed")

func (c *Client) conn(addr string) (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errClosed
	}
	if conn := c.conns[addr]; conn != nil {
		return conn, nil
	}
	conn, err := c.dial(addr)
	if err == nil {
		c.conns[addr] = conn
	}
	return conn, err
}

// dial makes a new connection, which the caller must close.
func (c *Client) dial(addr string) (*grpc.ClientConn, error) {
	opts := slices.Concat([]grpc.DialOption{
		grpc.WithChainUnaryInterceptor(c.checkBeforeCall), grpc.WithChainStreamInterceptor(c.checkBeforeStream),
		grpc.WithTransportCredentials(c.tls),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 20 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithDefaultCallOptions(
			grpc.MaxCallRecvMsgSize(math.MaxInt32), grpc.MaxCallSendMsgSize(c.cfg.MaxMessageBytes)),
		grpc.WithConnectParams(grpc.ConnectParams{
			// With gRPC's default delay of a second, the time to reconnect would decide how long a failover takes.
			Backoff:           backoff.Config{BaseDelay: c.cfg.MinBackoff, Multiplier: 1.6, Jitter: 0.2, MaxDelay: c.cfg.MaxBackoff},
			MinConnectTimeout: min(c.cfg.TryTimeout, maxConnect),
		}),
		grpc.WithInitialWindowSize(wire.StreamWindow), grpc.WithInitialConnWindowSize(wire.ConnWindow),
	}, c.cfg.DialOptions)
	opts = append(opts, grpc.WithDefaultServiceConfig(serviceConfig(c.cfg.TryTimeout)))
	shared := &sharer{try: c.cfg.TryTimeout, codec: c.codec, never: c.cfg.SeparateCalls}
	opts = append(opts, grpc.WithChainUnaryInterceptor(shared.intercept))
	conn, err := grpc.NewClient("passthrough:///"+addr, opts...)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", addr, err)
	}
	return conn, nil
}

// serviceConfig bounds each try of SubmitOne. For gRPC this is cheaper than a context with a deadline.
func serviceConfig(try time.Duration) string {
	service, method, _ := strings.Cut(strings.TrimPrefix(pb.SequencerService_SubmitOne_FullMethodName, "/"), "/")
	return fmt.Sprintf(`{"methodConfig":[{"name":[{"service":%q,"method":%q}],"timeout":"%.9fs"}]}`, service, method, try.Seconds())
}

// target returns the address for the next try. A write goes to the leader if it is known.
func (c *Client) target(write bool) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if write && c.leader != "" {
		return c.leader
	}
	if c.detour != "" && (write || c.cfg.LearnMembers) { // a prover's writes take the detour without the option
		return c.detour
	}
	return c.order[0]
}

// addresses returns how many addresses a call that goes to any replica can try.
func (c *Client) addresses() int { return len(c.cfg.Endpoints) + len(c.Members()) }

// failed notes that a try at addr failed, and remembers the leader that the replica named.
func (c *Client) failed(addr string, err error) {
	d := wire.ErrorDetails(err)
	hint := d.Metadata[wire.MetaLeaderAddress]
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.leader == addr {
		c.leader = ""
	}
	if hint != "" && hint != addr {
		c.leader = hint
	}
	switch {
	case d.Reason == wire.ReasonOverloaded || d.Reason == wire.ReasonDiskFull:
	case addr == c.detour:
		c.detour = c.memberAfter(addr)
	case addr == c.order[0]:
		if c.order = append(c.order[1:], addr); c.order[0] == c.cfg.Endpoints[0] && c.detour == "" {
			c.detour = c.memberAfter("")
		}
	}
}

// retryable reports whether another try, perhaps at another replica, may succeed.
func retryable(err error) bool {
	switch wire.ErrorDetails(err).Reason {
	case wire.ReasonNotLeader, wire.ReasonOverloaded, wire.ReasonDiskFull, wire.ReasonUnknownOutcome, wire.ReasonNotApplied,
		wire.ReasonShuttingDown, wire.ReasonStale, wire.ReasonBroken:
		return true
	case "":
	default:
		return false
	}
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Aborted:
		return true
	default:
		return false
	}
}

// perhapsApplied reports whether a write may have taken effect although its try failed.
func perhapsApplied(err error) bool {
	if _, unsent := errors.AsType[notSentError](err); unsent {
		return false
	}
	switch wire.ErrorDetails(err).Reason {
	case wire.ReasonUnknownOutcome, wire.ReasonShuttingDown, wire.ReasonBroken:
		return true
	case "":
	default:
		return false
	}
	if _, free := errors.AsType[*notTakenError](err); free || errors.Is(err, ErrSessionLost) ||
		errors.Is(err, ErrStaleState) {
		return false
	}
	if strings.HasPrefix(status.Convert(err).Message(), "connection error: ") {
		return false // gRPC's words when it had no connection to send the request on
	}
	switch status.Code(err) { // from gRPC or a proxy, not from a replica's own errors
	case codes.Unavailable, codes.DeadlineExceeded, codes.Aborted, codes.Canceled, codes.Unknown, codes.Internal, codes.ResourceExhausted:
		return true
	default:
		return false
	}
}

// refusedForContent reports whether a replica refused the request because of its content. It would have refused any earlier
// try too.
func refusedForContent(err error) bool {
	switch wire.ErrorDetails(err).Reason {
	case "", wire.ReasonUnauthenticated, wire.ReasonDenied:
		return false
	default:
		return true
	}
}

// call tries until fn succeeds, fails for good, or ctx ends.
func (c *Client) call(ctx context.Context, write bool, fn func(ctx context.Context, conn grpc.ClientConnInterface) error) error {
	return c.repeat(ctx, write, false, nil, func(ctx context.Context, conn grpc.ClientConnInterface) error { return c.try(ctx, conn, fn) })
}

// callLooking is call with a lookout, so a try that was abandoned and arrives late must do no harm.
func (c *Client) callLooking(ctx context.Context, write bool, fn func(ctx context.Context, conn grpc.ClientConnInterface) error) error {
	look := c.newLookout()
	return c.repeat(ctx, write, false, look, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		return look.during(ctx, lookAfter, func(ctx context.Context) error { return c.try(ctx, conn, fn) })
	})
}

// repeat is call for tries that have a deadline of their own. applied says that an earlier call may have taken effect.
// look is the lookout that the tries use; nil for none.
func (c *Client) repeat(
	ctx context.Context, write, applied bool, look *lookout, try func(ctx context.Context, conn grpc.ClientConnInterface) error,
) error {
	for n := 0; ; {
		addr := c.target(write)
		if look != nil {
			addr = look.choose(addr, write)
		}
		conn, err := c.conn(addr)
		if err == nil {
			began := time.Now()
			if err = try(ctx, conn); err == nil {
				return nil
			}
			err = c.orTimedOut(ctx, began, err)
			applied = applied || write && perhapsApplied(err)
		}
		if !retryable(err) && ctx.Err() == nil {
			if applied && !refusedForContent(err) {
				return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
			}
			return err
		}
		c.log.DebugContext(ctx, "try failed", "address", addr, "try", n+1, "error", err)
		var werr error
		if look == nil {
			c.failed(addr, err)
			n, werr = n+1, c.wait(ctx, n, err)
		} else {
			n, werr = look.failed(ctx, n, err)
		}
		if werr != nil {
			_, free := errors.AsType[*notTakenError](err)
			return gaveUp(write && (applied || !free), err, werr)
		}
	}
}

// orTimedOut replaces the error of a try that was cancelled at a deadline. A gRPC server cancels a call then, and its
// answer can arrive before the timer of this process fires.
func (c *Client) orTimedOut(ctx context.Context, began time.Time, err error) error {
	deadline, limited := ctx.Deadline()
	late := time.Since(began) >= c.cfg.TryTimeout || limited && time.Until(deadline) <= 0
	if late && status.Code(err) == codes.Canceled {
		return status.FromContextError(context.DeadlineExceeded).Err()
	}
	return err
}

// gaveUp returns the error of a call whose ctx ended. For a write that may have taken effect the error matches
// ErrUnknownOutcome.
func gaveUp(write bool, last, ctxErr error) error {
	if write {
		return fmt.Errorf("%w: %w (last try: %w)", ErrUnknownOutcome, ctxErr, tryError{last})
	}
	return fmt.Errorf("%w (last try: %w)", ctxErr, tryError{last})
}

// tryError is the error of a try, without the words that gRPC puts around it.
type tryError struct{ error }

func (s tryError) Unwrap() error { return s.error }

func (s tryError) Error() string {
	text := status.Convert(s.error).Message()
	if _, cause, dialled := strings.Cut(text, "Error while dialing: "); dialled {
		return strings.TrimSuffix(cause, `"`)
	}
	return text
}

func (c *Client) try(ctx context.Context, conn grpc.ClientConnInterface, fn func(context.Context, grpc.ClientConnInterface) error) error {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.TryTimeout)
	defer cancel()
	return fn(ctx, conn)
}

// wait sleeps before try n+1: as long as the server asked for, or else with exponential backoff and jitter.
func (c *Client) wait(ctx context.Context, n int, err error) error {
	d := wire.ErrorDetails(err).RetryAfter
	if d <= 0 {
		d = min(c.cfg.MinBackoff<<min(n, 16), c.cfg.MaxBackoff)
		d = d/2 + time.Duration(rand.Int64N(int64(d/2)+1))
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return context.Cause(ctx) // also if both are ready: a try with an ended context would count as an unknown outcome
}

// FindLeader asks the replicas for the leader, and remembers it for writes.
func (c *Client) FindLeader(ctx context.Context) (id, address string, err error) {
	known, _, err := c.findLeader(ctx)
	return known.GetLeader(), known.GetLeaderAddress(), err
}

// findLeader returns the status of a replica that knows the leader, and the connection to that replica.
func (c *Client) findLeader(ctx context.Context) (known *pb.StatusResponse, via grpc.ClientConnInterface, err error) {
	err = c.Read(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		r, callErr := pb.NewAdminServiceClient(conn).Status(ctx, &pb.StatusRequest{})
		if callErr != nil {
			return callErr
		}
		if r.GetState() == wire.StateWatcher {
			return status.Error(codes.FailedPrecondition, wire.WatcherRefusal)
		}
		if r.GetLeaderAddress() == "" {
			return status.Error(codes.Unavailable, "no leader is known")
		}
		known, via = r, conn
		return nil
	})
	if err != nil {
		return nil, nil, fmt.Errorf("find leader: %w", err)
	}
	c.mu.Lock()
	c.leader = known.GetLeaderAddress()
	c.mu.Unlock()
	return known, via, nil
}

// write is call on the leader.
func (c *Client) write(ctx context.Context, fn func(ctx context.Context, conn grpc.ClientConnInterface) error) error {
	return c.call(ctx, true, fn)
}

// urgent is write for the calls that an order waits for.
func (c *Client) urgent(ctx context.Context, fn func(ctx context.Context, conn grpc.ClientConnInterface) error) error {
	return c.callLooking(ctx, true, fn)
}

// Read calls fn with a connection to some replica, and tries others if that fails. fn must be safe to repeat, and uses the
// generated clients of package holdfastv1. For one method with one answer use Ask.
func (c *Client) Read(ctx context.Context, fn func(ctx context.Context, conn grpc.ClientConnInterface) error) error {
	return c.call(ctx, false, fn)
}

// At calls fn once with a connection to exactly the replica at addr.
func (c *Client) At(ctx context.Context, addr string, fn func(ctx context.Context, conn grpc.ClientConnInterface) error) error {
	conn, err := c.conn(addr)
	if err != nil {
		return err
	}
	return c.try(ctx, conn, fn)
}

// Endpoints returns the addresses that the client was made with.
func (c *Client) Endpoints() []string { return slices.Clone(c.cfg.Endpoints) }
