package prover

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// A prover returns a proof of exactly the wanted statement, or an error.

// Job is a batch to prove, or with Config.Ranges a range of batches.
type Job struct {
	Batch          uint64 // of a range, the last batch
	HeaderHash     [32]byte
	System         string
	Program        [32]byte
	ProgramVersion uint32
	Public         []byte // the public values that the program must write
	MaxProofBytes  int
	Input          []byte // of one batch; nil for a range

	First uint64            // the first batch of a range; 0 for one batch
	Range *io.SectionReader // the input of a range, which is in a file; nil for one batch
}

// input returns a new reader of the guest's input.
func (j Job) input() io.Reader {
	if j.Range != nil {
		return io.NewSectionReader(j.Range, 0, j.Range.Size())
	}
	return bytes.NewReader(j.Input)
}

func (j Job) first() uint64 { return cmp.Or(j.First, j.Batch) }

// Prover makes proofs. It must be safe for concurrent use, and return soon after ctx ends.
type Prover interface {
	Prove(ctx context.Context, job Job) ([]byte, error)
}

// ErrWrongSystem says that this prover does not support the proof system of the cluster. A retry cannot fix that.
var ErrWrongSystem = errors.New("this prover does not make proofs of the system that the cluster wants")

// Development executes batches itself and makes development proofs of the results.
type Development struct{}

// Prove implements Prover.
func (Development) Prove(ctx context.Context, job Job) ([]byte, error) {
	if job.System != string(proof.Development) {
		return nil, fmt.Errorf("%w: %s; attach one with --sp1 or --exec", ErrWrongSystem, job.System)
	}
	journal, err := execute(ctx, job)
	if err != nil {
		return nil, fmt.Errorf("execute batch %d: %w", job.Batch, err)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if !bytes.Equal(journal, job.Public) {
		return nil, fmt.Errorf("batch %d: the execution gives the journal %x, but the cluster wants a proof of %x", job.Batch, journal, job.Public)
	}
	return develop.Prove(proof.Statement{Program: job.Program, Public: job.Public})
}

// execute returns the journal of a job. It holds one batch of a range in memory at a time.
func execute(ctx context.Context, job Job) ([]byte, error) {
	host := guest.Host{Hasher: fast.Hash}
	if job.Range == nil {
		output, err := guest.Run(job.Input, host)
		if err != nil {
			return nil, err
		}
		return output[:guest.JournalSize], nil
	}
	var executed guest.Range
	in := io.NewSectionReader(job.Range, guest.RangePrefixSize, job.Range.Size()-guest.RangePrefixSize)
	for n := job.First; n <= job.Batch && ctx.Err() == nil; n++ {
		var length uint32
		if err := binary.Read(in, binary.BigEndian, &length); err != nil {
			return nil, fmt.Errorf("read the input of batch %d: %w", n, err)
		}
		input, err := io.ReadAll(io.LimitReader(in, int64(length)))
		if err != nil {
			return nil, fmt.Errorf("read the input of batch %d: %w", n, err)
		}
		if err := extend(&executed, input, host); err != nil {
			return nil, fmt.Errorf("batch %d of the range: %w", n, err)
		}
	}
	journal := executed.Journal()
	return journal.Append(nil), nil
}

// extend executes the next batch of a range.
func extend(r *guest.Range, input []byte, host guest.Host) error {
	header, err := headerOf(input)
	if err != nil {
		return err
	}
	output, err := guest.Run(input, host)
	if err != nil {
		return err
	}
	journal, err := guest.DecodeJournal(output[:guest.JournalSize])
	if err != nil {
		return err
	}
	return r.Extend(header, journal)
}
