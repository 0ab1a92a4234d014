package zkvm

// Invariants of this file: a process has at most one execution. A process that fails one is killed, so that the next execution
// inherits nothing from it. An input is in one process at a time. A batch that needs more memory than others is executed alone.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"time"
)

const (
	// closeTimeout is how long a process may take to end when it is no longer needed.
	closeTimeout = 2 * time.Second
	// reapTimeout is how long the parent waits for the memory of a killed process. On a busy machine a process with idle
	// priority is slow even to end.
	reapTimeout = 10 * time.Second
)

// An execution in the background may take basePatience, and so much more for each transition and each byte of input. Then it
// is begun again in a process of normal priority: on a machine that is always busy it might never end. At full speed a
// batch takes a seventh of that time.
const (
	basePatience          = 3 * time.Second
	patiencePerTransition = 100 * time.Microsecond
	patiencePerByte       = 3 * time.Microsecond
)

// busySpell is how long executions keep normal priority after one ran out of patience. Otherwise each batch on a busy machine
// would wait in vain and start two processes, and the executed head would fall behind without end.
const busySpell = time.Minute

// Memory of an executor's process. Besides the guest's memory it holds the input, the output and the compiled guest.
const (
	// DefaultProcessMemoryBytes is a guest's memory in a process: several times as much as a batch needs that the state
	// machine has bounded (fsm.MaxBatchCost).
	DefaultProcessMemoryBytes = 256 << 20
	// LargeMemoryBytes is the memory of a guest whose batch needs more: all that a wasm program can address.
	LargeMemoryBytes = 4 << 30

	processBytes = 256 << 20 // at least, in addition to the guest's memory
	// cgroupReserve stays free in a cgroup: for the replica to grow, and for a new process until the parent has limited
	// it.
	cgroupReserve = 64 << 20
)

// processLimit returns the memory limit of a process whose guest may have memoryBytes.
func processLimit(memoryBytes int) int { return memoryBytes + max(processBytes, memoryBytes/2) }

// backgroundFlag tells a process to take idle priority.
const backgroundFlag = "--back"

// Processes runs the guest in separate processes with idle priority. So an execution takes no processor time that the
// replica needs, does not hold up its garbage collector, and cannot exhaust its memory. Processes has Executor's contract
// and may be called concurrently. It starts a process when all others are busy, up to Config.Concurrency, and keeps it. A
// batch whose guest needs more than Config.MemoryBytes waits until no other batch is being executed, and then gets a
// process with LargeMemoryBytes.
type Processes struct {
	command  []string
	config   Config
	ids      [32]byte // of the guests that every process must run
	log      *slog.Logger
	patience time.Duration // basePatience, except in tests
	root     fs.FS         // the root of the file system, except in tests
	slots    chan struct{}
	alone    chan struct{} // held by the execution that takes all slots

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	idle    []*process
	starved time.Time // when an execution last ran out of patience
}

// process is one child.
type process struct {
	cmd        *exec.Cmd
	in         io.WriteCloser
	out        io.ReadCloser
	background bool // whether it has idle priority
}

// OpenProcesses starts the first process, so that a wrong command fails here. command is the program with its first
// arguments. It gets config as the flags --memory, --input and --cache, and must call [Serve] on its standard input and
// output. If it also gets the flag --back, it must call [StandBack] once it is ready.
func OpenProcesses(command []string, config Config, log *slog.Logger) (*Processes, error) {
	if err := config.Validate(); err != nil {
		return nil, fmt.Errorf("zkvm: configuration: %w", err)
	}
	id, err := ids()
	if err != nil {
		return nil, err
	}
	config.MemoryBytes = cmp.Or(config.MemoryBytes, DefaultProcessMemoryBytes)
	p := &Processes{
		command: command, config: config.withDefaults(), ids: id, log: log, patience: basePatience,
		root: os.DirFS("/"), alone: make(chan struct{}, 1),
	}
	p.slots = make(chan struct{}, p.config.Concurrency)
	first, err := p.start(context.Background(), p.config.MemoryBytes, true)
	if err != nil {
		return nil, err
	}
	p.idle = append(p.idle, first)
	return p, nil
}

// Execute is Executor.Execute in another process, which it kills when ctx ends.
func (p *Processes) Execute(ctx context.Context, input []byte) (*Result, error) {
	if len(input) > p.config.InputBytes {
		return nil, fmt.Errorf("%w: %d bytes, the cap is %d", ErrInputTooLarge, len(input), p.config.InputBytes)
	}
	c, err := readClaim(input)
	if err != nil {
		return nil, err
	}
	inBackground := p.patience + time.Duration(c.header.Transitions)*patiencePerTransition + time.Duration(len(input))*patiencePerByte
	x, outcome, err := p.runShared(ctx, input, inBackground)
	if ctx.Err() == nil && (err != nil || errors.Is(outcome, ErrMemory)) && p.config.MemoryBytes < LargeMemoryBytes {
		p.log.WarnContext(ctx, "batch needs an executor of its own", slog.Uint64("batch", c.header.Number), slog.Any("error", cmp.Or(err, outcome)))
		x, outcome, err = p.runAlone(ctx, input)
	}
	switch {
	case ctx.Err() != nil && err != nil:
		return nil, fmt.Errorf("zkvm: execution stopped: %w", ctx.Err())
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrCrashed, err)
	case outcome != nil:
		return nil, outcome
	}
	return x.decodeAndCompare(input)
}

// runShared executes input while others run: first in the background, and with normal priority if that takes too long.
func (p *Processes) runShared(ctx context.Context, input []byte, patience time.Duration) (*execution, error, error) {
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
	p.mu.Lock()
	busy := time.Since(p.starved) < busySpell
	p.mu.Unlock()
	if !busy {
		x, outcome, err := p.runOnce(ctx, input, p.config.MemoryBytes, patience)
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return x, outcome, err
		}
		p.mu.Lock()
		p.starved = time.Now()
		p.mu.Unlock()
	}
	return p.runOnce(ctx, input, p.config.MemoryBytes, 0)
}

// runAlone executes input once no other execution is under way, with all the memory that a guest can have.
func (p *Processes) runAlone(ctx context.Context, input []byte) (*execution, error, error) {
	select {
	case p.alone <- struct{}{}:
		defer func() { <-p.alone }()
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
	for range cap(p.slots) {
		select {
		case p.slots <- struct{}{}:
			defer func() { <-p.slots }()
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
	}
	return p.runOnce(ctx, input, LargeMemoryBytes, 0)
}

// runOnce executes input in one process: in the background for at most patience, or with normal priority if patience is 0.
// The process is gone afterwards unless it can execute the next input.
func (p *Processes) runOnce(ctx context.Context, input []byte, memoryBytes int, patience time.Duration) (*execution, error, error) {
	share := p.memoryShare(memoryBytes)
	if share == 0 {
		return nil, withShare(ErrMemory, share), nil
	}
	background := patience > 0
	c, err := p.take(ctx, memoryBytes, background)
	if err != nil {
		return nil, nil, err
	}
	asked := ctx
	if background {
		var cancel context.CancelFunc
		asked, cancel = context.WithTimeout(ctx, patience)
		defer cancel()
	}
	x, outcome, err := p.askWithin(asked, c, input, share, processLimit(memoryBytes))
	if err == nil && memoryBytes == p.config.MemoryBytes {
		p.giveBack(c)
		return x, outcome, nil
	}
	select { // the next process needs the memory of this one
	case <-c.killAndReap():
	case <-ctx.Done():
	case <-time.After(reapTimeout):
	}
	return x, outcome, err
}

// memoryShare returns how many more bytes an executor may take of what the container or unit has free. It leaves an
// eighth, and at least cgroupReserve. Without such a limit it returns math.MaxInt.
func (p *Processes) memoryShare(memoryBytes int) int {
	free, limited := freeMemory(p.root)
	if !limited {
		return math.MaxInt
	}
	share := max(free-max(free/8, cgroupReserve), 0)
	if memoryBytes == p.config.MemoryBytes { // others may run concurrently
		share /= p.config.Concurrency
	}
	return share
}

// askWithin is ask, with the process limited to share more bytes. A failure names that limit if it may be the cause.
func (p *Processes) askWithin(
	ctx context.Context, c *process, input []byte, share, limit int,
) (*execution, error, error) {
	if share == math.MaxInt {
		return c.ask(ctx, input)
	}
	if err := limitGrowth(c.cmd.Process.Pid, share, limit); err != nil { // a sandbox may refuse the call
		p.log.DebugContext(ctx, "executor keeps its own memory limit", slog.Any("error", err))
	}
	x, outcome, err := c.ask(ctx, input)
	_, refused := errors.AsType[*RefusalError](outcome)
	if failure := cmp.Or(err, outcome); failure != nil && !refused && share < limit {
		// An error and no outcome, so that the process is killed: it would remember a compilation that failed.
		return nil, nil, withShare(failure, share)
	}
	return x, outcome, err
}

func withShare(cause error, share int) error {
	return fmt.Errorf("%w (the container or unit had %d MiB to spare)", cause, share>>20)
}

// Close ends the processes. No execution may be under way.
func (p *Processes) Close(context.Context) error {
	p.mu.Lock()
	idle := p.idle
	p.idle = nil
	p.mu.Unlock()
	var errs []error
	for _, c := range idle {
		errs = append(errs, c.end())
	}
	return errors.Join(errs...)
}

// take returns a kept process or a new one. It ends the kept ones with the other priority that it meets.
func (p *Processes) take(ctx context.Context, memoryBytes int, background bool) (*process, error) {
	p.mu.Lock()
	for n := len(p.idle); n > 0 && memoryBytes == p.config.MemoryBytes; n-- {
		c := p.idle[n-1]
		p.idle = p.idle[:n-1]
		if c.background == background {
			p.mu.Unlock()
			return c, nil
		}
		c.killAndReap()
	}
	p.mu.Unlock()
	return p.start(ctx, memoryBytes, background)
}

func (p *Processes) giveBack(c *process) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, c)
}

// start starts a process and waits until it is ready. That can take longer than a leader's duty may outlast its term, so the
// wait ends with ctx.
func (p *Processes) start(ctx context.Context, memoryBytes int, background bool) (_ *process, err error) {
	args := append(p.command[1:len(p.command):len(p.command)],
		"--memory", strconv.Itoa(memoryBytes), "--input", strconv.Itoa(p.config.InputBytes), "--cache", p.config.CacheDir)
	if background {
		args = append(args, backgroundFlag)
	}
	c := &process{cmd: exec.Command(p.command[0], args...), background: background} //nolint:noctx // it outlives the call that started it
	ownSession(c.cmd)
	c.cmd.Stderr = &stderrLogger{log: p.log}
	if c.in, err = c.cmd.StdinPipe(); err == nil {
		c.out, err = c.cmd.StdoutPipe()
	}
	if err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("zkvm: begin the executor's process: %w", err)
	}
	alive := context.AfterFunc(ctx, c.kill)
	id, err := readHello(c.out)
	if !alive() {
		err = errors.Join(err, ctx.Err())
	}
	if err == nil && id != p.ids {
		err = fmt.Errorf("%w: it runs other guests than this program has", errProtocol)
	}
	if err != nil {
		c.killAndReap()
		return nil, err
	}
	return c, nil
}

// ask sends one input and waits for the answer, or for the end of ctx. After an error the process cannot be used again.
func (c *process) ask(ctx context.Context, input []byte) (x *execution, outcome, err error) {
	alive := context.AfterFunc(ctx, c.kill)
	var answer []byte
	if err = writeFrame(c.in, input); err == nil {
		answer, err = readFrame(c.out, maxOutputBytes)
	}
	if !alive() {
		err = errors.Join(err, ctx.Err())
	}
	if err != nil {
		return nil, nil, err
	}
	return readAnswer(answer)
}

// kill kills a process and ends the reads and writes on its pipes.
func (c *process) kill() {
	_ = c.cmd.Process.Kill()
	_, _ = c.in.Close(), c.out.Close()
}

// killAndReap kills a process. The channel is closed when its memory is free again.
func (c *process) killAndReap() <-chan struct{} {
	c.kill()
	dead := make(chan struct{})
	go func() {
		_ = c.cmd.Wait()
		close(dead)
	}()
	return dead
}

// end lets the process end by itself, and ends it if it does not.
func (c *process) end() error {
	ended := make(chan error, 1)
	err := c.in.Close()
	go func() { ended <- c.cmd.Wait() }()
	timer := time.NewTimer(closeTimeout)
	defer timer.Stop()
	select {
	case werr := <-ended:
		if err = errors.Join(err, werr); err != nil {
			return fmt.Errorf("zkvm: end the executor's process: %w", err)
		}
	case <-timer.C: // it had nothing left to do
		c.kill()
	}
	return nil
}

// stderrLogger logs what a process writes to standard error.
type stderrLogger struct{ log *slog.Logger }

func (l *stderrLogger) Write(b []byte) (int, error) {
	l.log.Warn("executor's process says", slog.String("text", string(b[:min(len(b), stderrBytes)])))
	return len(b), nil
}
