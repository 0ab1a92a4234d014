package prover

// A prover gets only inputs whose headers lead to the job's header hash. A range is fetched batch by batch into a file,
// so neither a replica nor the worker holds more than one batch of it in memory.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

const maxInputBytes = 256 << 20 // of one batch

// fetchBatch returns the input of a job of one batch.
func (w *worker) fetchBatch(ctx context.Context, job Job) ([]byte, error) {
	input, err := w.queue.FetchInput(ctx, job.Batch, job.HeaderHash[:], maxInputBytes)
	if err != nil {
		return nil, err
	}
	decoded, err := guest.DecodeInput(input)
	if err != nil {
		return nil, fmt.Errorf("the input of batch %d: %w", job.Batch, err)
	}
	if sha256.Sum256(decoded.Header) != job.HeaderHash {
		return nil, fmt.Errorf("the input does not belong to batch %d", job.Batch)
	}
	return input, nil
}

// tempFile creates a file without a name, which takes no space once it is closed or the worker is killed.
func tempFile() (*os.File, error) {
	f, err := os.CreateTemp("", "holdfast-range-")
	if err != nil {
		return nil, fmt.Errorf("create a file for the range's input: %w", err)
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// fetchRange writes the input of a range to an empty file, and returns a reader of it.
func (w *worker) fetchRange(ctx context.Context, job Job, f *os.File) (*io.SectionReader, error) {
	var size int64
	var last batch.Header
	pending := guest.AppendRangePrefix(nil, uint32(job.Batch-job.First+1))
	for n := job.First; n <= job.Batch; n++ {
		input, err := w.queue.FetchInput(ctx, n, nil, maxInputBytes)
		if err != nil {
			return nil, err
		}
		header, err := headerOf(input)
		if err != nil {
			return nil, fmt.Errorf("the input of batch %d: %w", n, err)
		}
		if n > job.First && header.ParentHash != last.Hash() || n == job.Batch && header.Hash() != job.HeaderHash {
			return nil, fmt.Errorf("the inputs up to batch %d do not belong to the range", n)
		}
		pending = guest.AppendRangeBatch(pending, input)
		if size += int64(len(pending)); size > guest.MaxInput {
			// As a failure, this makes the leader halve the range.
			return nil, &failure{fmt.Errorf("the range's input has more than %d bytes", guest.MaxInput)}
		}
		if _, err := f.Write(pending); err != nil {
			return nil, fmt.Errorf("write the range's input: %w", err)
		}
		last, pending = header, pending[:0]
	}
	return io.NewSectionReader(f, 0, size), nil
}

// headerOf returns the header in the input of a batch.
func headerOf(input []byte) (batch.Header, error) {
	decoded, err := guest.DecodeInput(input)
	if err != nil {
		return batch.Header{}, err
	}
	return batch.DecodeHeader(decoded.Header)
}
