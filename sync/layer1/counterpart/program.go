package counterpart

// A program ends with its chain, and with the process that started it.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"

	"github.com/holdfast-rollup/holdfast/sync/child"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

const (
	callTimeout  = time.Minute
	startTimeout = 2 * time.Minute
)

// Each program has a block of three ports. Tests and outgoing connections take none in this range: the ports of package loopback
// end below it, and the kernel's own begin above it.
const firstBlock, blocks = 32_000, 256

// program is a node with its directory and its ports.
type program struct {
	dir string
	// reserved listens on the first port of the block, so that no other program on the machine gets the other two: plain for
	// JSON-RPC, and auth for the Engine API.
	reserved    net.Listener
	plain, auth string

	cmd   *exec.Cmd     // nil before launch
	ended chan struct{} // closed when it has ended; why is set then
	why   error
}

// newProgram takes a directory and ports for a node. close gives them back.
func newProgram(kind Kind) (p *program, err error) {
	p = &program{ended: make(chan struct{})}
	for _, n := range rand.Perm(blocks) {
		port := firstBlock + 3*n
		p.plain, p.auth = strconv.Itoa(port+1), strconv.Itoa(port+2)
		if p.reserved, err = net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port)); err == nil {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("counterpart: find a port: %w", err)
	}
	if p.dir, err = os.MkdirTemp("", "holdfast-"+string(kind)+"-"); err != nil {
		return nil, errors.Join(fmt.Errorf("counterpart: %w", err), p.reserved.Close())
	}
	return p, nil
}

// find looks a program up by an environment variable, or on the PATH.
func find(env, name string) (string, error) {
	if p := os.Getenv(env); p != "" {
		name = p
	}
	p, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%s names no program: %w", env, err)
	}
	return filepath.Abs(p)
}

// launch starts the program. Its output goes to its directory.
func (p *program) launch(path string, args ...string) error {
	out, err := os.Create(filepath.Join(p.dir, "output"))
	if err != nil {
		return fmt.Errorf("counterpart: %w", err)
	}
	defer out.Close() //nolint:errcheck // the program has its own handle
	cmd := exec.Command(path, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, out, out
	if err = child.Start(cmd, func(why error) { p.why = why; close(p.ended) }); err != nil {
		return fmt.Errorf("counterpart: start %s: %w", path, err)
	}
	p.cmd = cmd
	return nil
}

// ready waits until the program answers. If it does not, the error has the program's output.
func (p *program) ready(ctx context.Context, node *rpc.Client) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for {
		var id string
		err := node.CallContext(ctx, &id, "eth_chainId")
		if err == nil {
			return nil
		}
		select {
		case <-p.ended:
		case <-ctx.Done():
		case <-ticker.C:
			continue
		}
		return fmt.Errorf("counterpart: %s does not answer: %w", filepath.Base(p.cmd.Path), errors.Join(err, p.printed()))
	}
}

// close ends the program. If it had ended before, the error has its output.
func (p *program) close() (err error) {
	if p.cmd != nil {
		err = p.cmd.Process.Kill()
		<-p.ended
	}
	if errors.Is(err, os.ErrProcessDone) {
		err = fmt.Errorf("counterpart: %s had ended: %w", filepath.Base(p.cmd.Path), errors.Join(p.why, p.printed()))
	}
	return errors.Join(err, os.RemoveAll(p.dir), p.reserved.Close())
}

// printed returns the program's output as an error.
func (p *program) printed() error {
	output, err := os.ReadFile(filepath.Join(p.dir, "output"))
	if err != nil {
		return err
	}
	return fmt.Errorf("it printed: %s", output)
}

// driver is the common part of the kinds: the program, the connection to it, the front
// before it, and the loop that mines at intervals.
type driver struct {
	cfg embedded.Config
	*program
	node  *rpc.Client // past the front
	gate  *embedded.Gate
	blobs *embedded.Gate
	front *http.Server
	url   string
	stop  context.CancelFunc
	wg    sync.WaitGroup

	// clientsMu holds back the requests of clients while the node's head is not the chain's. It is taken after mu.
	clientsMu sync.RWMutex

	stallMu sync.Mutex // guards stalled; the loop holds it while it mines, so it is taken before mu
	stalled bool

	mu     sync.Mutex // guards the chain's shape and the fields below
	closed bool
	salt   uint64 // makes blocks of different branches differ
}

// serve puts the front up: beacon for the Beacon API, or the program itself if nil.
func (d *driver) serve(target string, beacon http.Handler) error {
	u, err := url.Parse(target)
	if err != nil {
		return fmt.Errorf("counterpart: %w", err)
	}
	forward := httputil.NewSingleHostReverseProxy(u)
	forward.ErrorLog = log.New(io.Discard, "", 0)
	forward.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	whole := readFirst(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d.clientsMu.RLock()
		defer d.clientsMu.RUnlock()
		forward.ServeHTTP(w, r)
	}))
	if beacon == nil {
		beacon = whole
	}
	d.gate, d.blobs = embedded.NewGate(whole), embedded.NewGate(beacon)
	mux := http.NewServeMux()
	mux.Handle("/", d.gate)
	mux.Handle("/eth/v1/", d.blobs)
	ln, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(d.cfg.Port)))
	if err != nil {
		return fmt.Errorf("counterpart: listen: %w", err)
	}
	d.front = &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, ErrorLog: forward.ErrorLog}
	d.url = "http://" + ln.Addr().String()
	d.wg.Go(func() {
		d.front.Serve(ln) //nolint:errcheck // it ends when it is closed
	})
	return nil
}

// readFirst reads a request's body to its end before it calls next. The server closes the body when it begins to write the
// answer. A transport that has not read the end by then takes that for a failed request, and cuts the answer.
func readFirst(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		next.ServeHTTP(w, r)
	})
}

// loop mines in intervals, if the configuration wants that.
func (d *driver) loop(mine func(int) (embedded.Block, error)) {
	ctx, stop := context.WithCancel(context.Background())
	d.stop = stop
	if d.cfg.Interval == 0 {
		return
	}
	d.wg.Go(func() {
		ticker := time.NewTicker(d.cfg.Interval)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			var err error
			d.stallMu.Lock()
			if !d.stalled {
				_, err = mine(1)
			}
			d.stallMu.Unlock()
			if err != nil && ctx.Err() == nil {
				d.cfg.Logger.Error("counterpart failed to build a block", "error", err)
			}
		}
	})
}

// call asks the node, past the front.
func (d *driver) call(result any, method string, args ...any) error {
	return call(d.node, result, method, args...)
}

func call(server *rpc.Client, result any, method string, args ...any) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if err := server.CallContext(ctx, result, method, args...); err != nil {
		return fmt.Errorf("counterpart: %s: %w", method, err)
	}
	return nil
}

// sendAgain sends a transaction of an abandoned branch, as a peer would. The node may refuse it on the new branch: then it is
// lost, as on a real network.
func (d *driver) sendAgain(raw hexutil.Bytes) error {
	err := d.call(nil, "eth_sendRawTransaction", raw)
	if _, refused := errors.AsType[rpc.Error](err); refused {
		return nil
	}
	return err
}

// Stall stops (true) or resumes (false) the blocks that come at intervals.
func (d *driver) Stall(on bool) {
	d.stallMu.Lock()
	defer d.stallMu.Unlock()
	d.stalled = on
}

// URL of the JSON-RPC endpoint.
func (d *driver) URL() string { return d.url }

// BeaconURL is the base URL of the Beacon API.
func (d *driver) BeaconURL() string { return d.url }

// ChainID of the chain.
func (d *driver) ChainID() uint64 { return d.cfg.ChainID }

// SetFault puts JSON-RPC into a fault.
func (d *driver) SetFault(f embedded.Fault) { d.gate.Set(f) }

// SetBeaconFault puts the Beacon API into a fault.
func (d *driver) SetBeaconFault(f embedded.Fault) { d.blobs.Set(f) }

// Close ends the chain and its program; further calls do nothing.
func (d *driver) Close() error {
	d.mu.Lock()
	was := d.closed
	d.closed = true
	d.mu.Unlock()
	if was {
		return nil
	}
	var err error
	if d.stop != nil {
		d.stop()
	}
	if d.front != nil {
		d.gate.Set(embedded.FaultRefuse)
		d.blobs.Set(embedded.FaultRefuse)
		err = d.front.Close()
	}
	d.wg.Wait()
	if d.node != nil {
		d.node.Close()
	}
	return errors.Join(err, d.close())
}
