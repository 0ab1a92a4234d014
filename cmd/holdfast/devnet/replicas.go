package devnet

// When close returns, every started replica has ended.

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/jepsen/relay"
	"github.com/holdfast-rollup/holdfast/sync/child"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// member is one replica of the run.
type member struct {
	config  *config.Config
	path    string // of its configuration file
	sockets [3]net.Listener
	relay   *relay.Relay // in front of its Raft address; nil unless the run cuts links

	cancel  context.CancelFunc // of a replica in this process
	process *exec.Cmd
	killed  atomic.Bool   // whether the run killed it
	stopped atomic.Bool   // whether a user stopped the run's process
	done    chan struct{} // closed when the replica has ended; nil if it was never started
	err     error         // the reason for its end; read after done
}

// replicas are all replicas of the run.
type replicas struct {
	held    closers // ports and relays, which outlive the replicas
	options Options
	log     *slog.Logger
	members []*member
	failed  chan error // the first replica or trading core that ended by itself
	// credentials is the directory of a client's credentials. It is empty for plaintext.
	credentials string
	// mayEnd says that the end of a replica is no failure.
	mayEnd atomic.Bool
	// mayStop says that users may stop a replica's process.
	mayStop atomic.Bool
	// displaced is the reason why the replicas did not get the default ports that they wanted, or nil.
	displaced error
}

// newReplicas takes the ports and writes the configurations. Without a chain the replicas anchor nothing. The caller
// must close the returned replicas, even if there is an error.
func newReplicas(ctx context.Context, o Options, dir string, chain *l1, log *slog.Logger) (*replicas, error) {
	r := &replicas{options: o, log: log, failed: make(chan error, 1)}
	issuer, err := newIssuer(o, dir)
	if err != nil {
		return r, err
	}
	if r.credentials, err = issuer.client(); err != nil {
		return r, err
	}
	for range o.Replicas {
		r.members = append(r.members, &member{})
	}
	if err = r.listen(DefaultBasePort); err != nil {
		return r, err
	}
	var peers []config.Peer
	for i, m := range r.members {
		address := m.sockets[0].Addr().String()
		if o.relays {
			if m.relay, err = relay.Listen(context.WithoutCancel(ctx), "127.0.0.1:0", address, relay.Hello); err != nil {
				return r, err
			}
			r.held.atClose(m.relay.Close)
			address = m.relay.Addr()
		}
		peers = append(peers, config.Peer{ID: "node" + strconv.Itoa(i+1), Address: address, RPCAddress: m.sockets[1].Addr().String()})
	}
	var cache string
	if cmp.Or(o.Executor, config.ExecutorRun) == config.ExecutorRun {
		cache = zkvm.SharedCache(ctx)
	}
	for i, m := range r.members {
		c := config.Default()
		c.Node.ID = peers[i].ID
		c.Node.DataDir = filepath.Join(dir, c.Node.ID, "data")
		c.Raft.Peers, c.Raft.LogStore = peers, o.LogStore
		c.Raft.Bind, c.RPC.Bind, c.HTTP.Bind = m.sockets[0].Addr().String(), peers[i].RPCAddress, m.sockets[2].Addr().String()
		if o.relays {
			c.Raft.Advertise = peers[i].Address
		}
		c.Disk.HangLimit = time.Minute // the replicas share a busy disk, and no supervisor restarts one that exits
		if o.calm {
			c.Raft.HeartbeatTimeout, c.Raft.ElectionTimeout = 2*time.Second, 2*time.Second
		}
		if o.budget {
			c.Disk.BudgetBytes, c.Disk.ReserveBytes = drillBudget, drillReserve
		}
		c.DA.Archive = filepath.Join(dir, "archive")
		c.HTTP.Profiles, c.HTTP.AllowOrigins = o.Profiles, o.Origins
		c.ZKVM.Executor, c.ZKVM.CacheDir = cmp.Or(o.Executor, c.ZKVM.Executor), cache
		c.ZKVM.Proofs, c.Core = cmp.Or(o.Proofs, c.ZKVM.Proofs), o.core
		c.ZKVM.GenesisVersion = o.program()
		c.ZKVM.Lease = 3 * time.Second // a new leader keeps its waiting batches from the prover for so long
		if o.ProductionRate > 0 {
			o.configureProduction(&c)
		}
		if chain != nil {
			chain.configure(&c, o.DA)
		}
		if err := errors.Join(issuer.configure(&c), c.Validate()); err != nil {
			return r, err
		}
		m.config, m.path = &c, filepath.Join(dir, c.Node.ID, "holdfast.yaml")
		if err := m.write(); err != nil {
			return r, err
		}
	}
	return r, nil
}

// configure makes a replica anchor on the chain, with payloads at the primary provider.
func (x *l1) configure(c *config.Config, primary string) {
	c.DA.Primary = cmp.Or(primary, c.DA.Primary)
	switch c.DA.Primary {
	case da.ProviderBlob.String():
		c.DA.Beacon = []config.Endpoint{config.Endpoint(x.beacon)}
	case da.ProviderAltDA.String():
		c.DA.AltDA = config.Endpoint(x.altURL)
	}
	c.L1.Endpoints = []config.Endpoint{config.Endpoint(x.url)}
	c.L1.ChainID, c.L1.Contract = x.chainID, "0x"+hex.EncodeToString(x.contract[:])
	c.L1.SubmitterKey.File, c.L1.ProverKey.File, c.L1.PublisherKey.File = x.submitter, x.prover, x.publisher
	c.L1.PollInterval = cmp.Or(x.poll, c.L1.PollInterval)
}

func (m *member) write() error {
	err := errors.Join(os.MkdirAll(m.config.Node.DataDir, 0o750), os.MkdirAll(m.config.DA.Archive, 0o750))
	if err != nil {
		return fmt.Errorf("make a replica's directories: %w", err)
	}
	text, err := m.config.FileYAML()
	if err != nil {
		return err
	}
	if err := os.WriteFile(m.path, []byte(text), 0o600); err != nil {
		return fmt.Errorf("write a configuration: %w", err)
	}
	return nil
}

// begin gives every replica the book that the history begins with.
func (r *replicas) begin(ctx context.Context) error {
	if r.options.Beginning == nil {
		return nil
	}
	var dirs []string
	for _, m := range r.members {
		dirs = append(dirs, m.config.Node.DataDir)
	}
	return r.options.Beginning.Write(ctx, r.members[0].config, dirs)
}

func (r *replicas) startAll() error {
	for _, m := range r.members {
		if err := r.start(m); err != nil {
			return err
		}
	}
	return nil
}

// start runs m in this process or in a process of its own.
func (r *replicas) start(m *member) error {
	out, err := os.OpenFile(filepath.Join(filepath.Dir(m.path), logFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("open a replica's log: %w", err)
	}
	if r.options.Processes {
		return r.startProcess(m, out)
	}
	m.done = make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	o := node.Options{
		Config: m.config, Version: r.options.Version,
		Logger: slog.New(slog.NewMultiHandler(r.log.Handler(), slog.NewTextHandler(textfile.Escape(out), nil))),
		Raft:   m.sockets[0], RPC: m.sockets[1], HTTP: m.sockets[2],
	}
	go func() {
		m.err = errors.Join(node.Run(ctx, o), out.Close())
		r.ended(m, false)
	}()
	return nil
}

func (r *replicas) startProcess(m *member, out *os.File) error {
	for _, l := range m.sockets { // the process opens them itself
		_ = l.Close()
	}
	process := exec.Command(r.options.Executable, "node", "--config", m.path)
	process.Stdout, process.Stderr = out, out
	child.OwnGroup(process)
	m.process, m.done = process, make(chan struct{})
	m.killed.Store(false)
	m.stopped.Store(false)
	if err := child.Start(process, func(end error) {
		m.err = errors.Join(end, out.Close())
		r.ended(m, stoppedBySignal(end))
	}); err != nil {
		m.process, m.done = nil, nil
		return errors.Join(fmt.Errorf("start %s: %w", m.config.Node.ID, err), out.Close())
	}
	return nil
}

// ended reports a replica that ended by itself.
func (r *replicas) ended(m *member, signalled bool) {
	defer close(m.done) // last, because a restart resets killed
	if r.mayEnd.Load() || m.killed.Load() {
		return
	}
	if signalled && r.mayStop.Load() {
		m.stopped.Store(true)
		return
	}
	r.fail(fmt.Errorf("%s ended: %w", m.config.Node.ID, cmp.Or(m.err, errors.New("it was stopped"))))
}

// fail ends the run, unless another failure has done so.
func (r *replicas) fail(err error) {
	select {
	case r.failed <- err:
	default:
	}
}

// failure returns the error of a replica that ended by itself, or nil.
func (r *replicas) failure() error {
	select {
	case err := <-r.failed:
		return err
	default:
		return nil
	}
}

// kill ends a process at once, so that it flushes nothing.
func (r *replicas) kill(m *member) error {
	m.killed.Store(true)
	if err := m.process.Process.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", m.config.Node.ID, err)
	}
	<-m.done
	return nil
}

func (r *replicas) close() error {
	r.mayEnd.Store(true)
	var errs []error
	for _, m := range r.members {
		switch {
		case m.done == nil: // it was never started
			for _, l := range m.sockets {
				if l != nil {
					_ = l.Close() // a process that failed to start has closed them already
				}
			}
		case m.process != nil:
			_ = m.process.Process.Signal(os.Interrupt) // it may have ended already
		default:
			m.cancel()
		}
	}
	for _, m := range r.members {
		if m.done == nil {
			continue
		}
		<-m.done
		if m.process == nil {
			errs = append(errs, m.err)
		}
	}
	return errors.Join(append(errs, r.held.close())...)
}

func (r *replicas) endpoints() []string {
	var out []string
	for _, m := range r.members {
		out = append(out, m.config.RPC.Bind)
	}
	return out
}

func (r *replicas) byID(id string) *member {
	i := slices.IndexFunc(r.members, func(m *member) bool { return m.config.Node.ID == id })
	if i < 0 {
		return nil
	}
	return r.members[i]
}
