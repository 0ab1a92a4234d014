package prover

// A proof may have taken hours or cost money. So a well-formed proof on standard output is submitted whatever else the
// program prints, and however it ends. The leader decides whether it is valid.

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// Exec runs a program for each proof. The package comment describes the program's contract.
type Exec struct {
	Command []string  // program and arguments
	Stderr  io.Writer // if nil, the output is discarded
}

const (
	// killDelay is how long a program has to exit: after its proof until SIGTERM, and after that until SIGKILL.
	killDelay = 10 * time.Second
	// exitUnavailable is the exit status for [ErrUnavailable]: EX_TEMPFAIL of sysexits.h.
	exitUnavailable = 75
	// maxOutput is how much of standard output is searched for a proof.
	maxOutput = 64 << 20
	// searchWindow is longer than a proof of any system.
	searchWindow = 1 << 10
)

// Prove implements Prover.
func (e Exec) Prove(ctx context.Context, job Job) ([]byte, error) {
	return e.prove(ctx, job, killDelay)
}

func (e Exec) prove(ctx context.Context, job Job, delay time.Duration) ([]byte, error) {
	out := &output{system: proof.System(job.System), limit: job.MaxProofBytes, done: make(chan struct{})}
	c := exec.Command(e.Command[0], e.Command[1:]...)
	c.Env = append(os.Environ(),
		"HOLDFAST_BATCH="+strconv.FormatUint(job.Batch, 10),
		"HOLDFAST_FIRST_BATCH="+strconv.FormatUint(job.first(), 10),
		"HOLDFAST_HEADER_HASH="+hex.EncodeToString(job.HeaderHash[:]),
		"HOLDFAST_SYSTEM="+job.System,
		"HOLDFAST_PROGRAM="+hex.EncodeToString(job.Program[:]),
		"HOLDFAST_PROGRAM_VERSION="+strconv.FormatUint(uint64(job.ProgramVersion), 10),
		"HOLDFAST_PUBLIC_VALUES="+hex.EncodeToString(job.Public),
		"HOLDFAST_MAX_PROOF_BYTES="+strconv.Itoa(job.MaxProofBytes),
	)
	c.Stdin, c.Stdout, c.Stderr, c.WaitDelay = job.input(), out, e.Stderr, delay
	t, err := startTree(c)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", e.Command[0], ErrUnavailable, err)
	}
	select {
	case <-t.exited:
	case <-ctx.Done():
	case <-out.done:
		t.wait(delay)
	}
	t.signal(syscall.SIGTERM)
	t.wait(delay)
	if err = t.kill(); errors.Is(err, exec.ErrWaitDelay) {
		err = nil // the program succeeded, and a process that it left behind had its output open
	}
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case out.proof != nil:
		e.warn(err, out.size-len(out.proof))
		return out.proof, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case exited && exit.ExitCode() == exitUnavailable:
		return nil, fmt.Errorf("%s: %w: %w", e.Command[0], ErrUnavailable, err)
	case out.size > out.limit:
		return nil, fmt.Errorf("%s: %w", e.Command[0], errors.Join(
			fmt.Errorf("more than %d bytes on standard output, which is only for the proof", out.limit), err))
	case err != nil:
		return nil, fmt.Errorf("%s: %w", e.Command[0], err)
	case out.size == 0:
		return nil, fmt.Errorf("%s wrote no proof to its standard output", e.Command[0])
	}
	return out.head, nil
}

// warn reports how a program that wrote a proof broke its contract.
func (e Exec) warn(exit error, otherBytes int) {
	if e.Stderr == nil {
		return
	}
	if exit != nil {
		_, _ = fmt.Fprintf(e.Stderr, "warning: %s wrote a proof, and then ended with: %v\n", e.Command[0], exit)
	}
	if otherBytes > 0 {
		_, _ = fmt.Fprintf(e.Stderr, "warning: %s wrote %d bytes besides its proof to standard output\n",
			e.Command[0], otherBytes)
	}
}

// output is a program's standard output.
type output struct {
	system proof.System
	limit  int
	done   chan struct{} // closed at the first well-formed proof, or at maxOutput

	size  int
	head  []byte // the first limit bytes
	tail  []byte // the last bytes, in which a proof may have begun
	proof []byte
}

func (o *output) Write(b []byte) (int, error) {
	searching := o.proof == nil && o.size <= maxOutput
	o.size += len(b)
	o.head = append(o.head, b[:min(len(b), o.limit-len(o.head))]...)
	if searching {
		o.tail = append(o.tail[max(0, len(o.tail)-searchWindow):], b...)
		if o.proof = proof.Find(o.system, o.tail); o.proof != nil || o.size > maxOutput {
			close(o.done)
		}
	}
	return len(b), nil
}
