package sidecar

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/child"
)

// Usage describes the values that Start takes, for the help of a flag.
const Usage = "the engine's program and its arguments, separated by spaces, " +
	"or unix:PATH for a socket at which it listens"

const (
	version      = 1 // of the protocol
	socketPrefix = "unix:"
	// statusWait is how long an engine that has closed its output gets to exit, so that the error can say how it ended.
	statusWait = time.Second
)

// Options of an engine.
type Options struct {
	Timeout time.Duration // of each call; after it the engine counts as hung
	Stderr  io.Writer     // gets a program's standard error; nil discards it
}

// IsSocket reports whether an engine is one that runs already.
func IsSocket(engine string) bool { return strings.HasPrefix(engine, socketPrefix) }

// Check returns what is wrong with the name of an engine, without starting it.
func Check(engine string) error {
	if IsSocket(engine) {
		return nil
	}
	_, err := commandOf(engine)
	return err
}

func commandOf(engine string) (words []string, err error) {
	if _, err = exec.LookPath(engine); err == nil { // its path may have spaces
		return []string{engine}, nil
	}
	if words = strings.Fields(engine); len(words) == 0 {
		return nil, errors.New("no program is named")
	}
	_, err = exec.LookPath(words[0])
	return words, err
}

// Start starts an engine's program or connects to its socket, and greets it. The caller must close the engine.
func Start(ctx context.Context, engine string, o Options) (*Engine, error) {
	var conn io.ReadWriteCloser
	var err error
	if path, ok := strings.CutPrefix(engine, socketPrefix); ok {
		conn, err = (&net.Dialer{Timeout: o.Timeout}).DialContext(ctx, "unix", path)
	} else {
		conn, err = startProcess(engine, o)
	}
	if err != nil {
		return nil, fmt.Errorf("start the engine: %w", err)
	}
	e := &Engine{link: newLink(conn, o.Timeout)}
	defer context.AfterFunc(ctx, func() { e.end(context.Cause(ctx)) })()
	a, err := e.ask("hello", &pb.ToEngine{Kind: &pb.ToEngine_Hello{Hello: version}})
	if err == nil && a.GetVersion() != version {
		err = e.failf("speaks version %d of the protocol, and this program version %d", a.GetVersion(), version)
	}
	if err != nil {
		e.Close()
		return nil, err
	}
	e.withReceipts, e.withRollbacks = a.GetWithReceipts(), a.GetWithRollbacks()
	return e, nil
}

// process is the standard input and output of an engine's program.
type process struct {
	program *os.Process
	input   *os.File
	output  *os.File
	timeout time.Duration
	exited  chan struct{}
	status  *os.ProcessState // set before exited is closed
}

// startProcess makes the pipes itself, because those of exec.Cmd lose the output that is unread when the program exits.
func startProcess(engine string, o Options) (*process, error) {
	words, err := commandOf(engine)
	if err != nil {
		return nil, err
	}
	p := &process{timeout: o.Timeout, exited: make(chan struct{})}
	var stdin, stdout *os.File
	defer func() { _, _ = stdin.Close(), stdout.Close() }() // the program has its own copies
	if stdin, p.input, err = os.Pipe(); err == nil {
		p.output, stdout, err = os.Pipe()
	}
	if err == nil {
		c := exec.Command(words[0], words[1:]...)
		c.Stdin, c.Stdout, c.Stderr, c.WaitDelay = stdin, stdout, o.Stderr, statusWait
		child.OwnGroup(c) // the engine must outlive an interrupt, to get its last receipts
		err = child.Start(c, func(error) { p.status = c.ProcessState; close(p.exited) })
		p.program = c.Process
	}
	if err != nil {
		_, _ = p.input.Close(), p.output.Close()
		return nil, err
	}
	return p, nil
}

func (p *process) Read(b []byte) (int, error) {
	n, err := p.output.Read(b)
	return n, p.explain(err)
}

func (p *process) Write(b []byte) (int, error) {
	n, err := p.input.Write(b)
	return n, p.explain(err)
}

// explain replaces the failure of a pipe by the program's exit status, if it has one.
func (p *process) explain(err error) error {
	if err != nil && !errors.Is(err, os.ErrClosed) && p.exits(statusWait) {
		return errors.New(p.status.String())
	}
	return err
}

func (p *process) exits(within time.Duration) bool {
	select {
	case <-p.exited:
		return true
	case <-time.After(within):
		return false
	}
}

// Close ends the program's input, at which it must exit, and kills it if it does not.
func (p *process) Close() error {
	err := errors.Join(p.input.Close(), p.output.Close())
	if !p.exits(p.timeout) {
		_ = p.program.Kill() // it may just have exited
		<-p.exited
	}
	return err
}
