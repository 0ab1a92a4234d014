package main

// Every packed payload is unpacked again and compared. If it differs, there is no figure.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// CodecOptions are the options of Codec.
type CodecOptions struct {
	Rounds   int
	Batch    int    // transitions
	Flow     string // as for workload.Open
	Accounts int    // accounts of the generator
	Markets  int
	Seed     uint64
}

// DefaultCodec returns the options of `bench codec` without flags.
func DefaultCodec() CodecOptions {
	return CodecOptions{Rounds: 5, Batch: 20_000, Flow: workload.FlowMarket, Accounts: 10_000, Markets: 4, Seed: 1}
}

// Validate reports every option that is out of range.
func (o CodecOptions) Validate() error {
	return errors.Join(
		figures.Within("rounds", o.Rounds, 1, 1000), figures.Within("batch", o.Batch, 1, 1_000_000),
		figures.Within("accounts", o.Accounts, 1, 1_000_000), figures.Within("markets", o.Markets, 1, 1000), figures.ValidFlow(o.Flow),
	)
}

// CodecReport has the size of a batch and the time to encode and decode it.
type CodecReport struct {
	Rounds      int          `json:"rounds"`
	Flow        string       `json:"flow"`
	Transitions int          `json:"transitions"` // in the batch
	RowBytes    int          `json:"row_bytes_per_transition"`
	Bytes       float64      `json:"payload_bytes_per_transition"` // columns
	EncodeNanos float64      `json:"encode_ns_per_transition"`     // into columns
	DecodeNanos float64      `json:"decode_ns_per_transition"`     // from columns
	Codecs      []PackReport `json:"codecs"`
}

// PackReport has the figures of one codec, which packs the columns.
type PackReport struct {
	Codec       string  `json:"codec"`
	Bytes       float64 `json:"envelope_bytes_per_transition"`
	SmallerThan float64 `json:"smaller_than_rows"` // ratio of the sizes
	PackNanos   float64 `json:"pack_ns_per_transition"`
	UnpackNanos float64 `json:"unpack_ns_per_transition"`

	codec        da.Codec
	pack, unpack []float64 // of each round
}

// Codec measures the payload's columns and each envelope codec on one batch of accepted transitions.
func Codec(ctx context.Context, o CodecOptions, progress figures.Progress) (_ *CodecReport, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	progress("executing %d transitions of flow %s", o.Batch, o.Flow)
	flow, done, err := workload.Open(o.Flow, o.Seed, workload.Options{Accounts: o.Accounts, Markets: o.Markets})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	ts, err := workload.Accepted(flow, o.Batch)
	if err != nil {
		return nil, err
	}
	if recorded, ok := flow.(*workload.Recorded); ok && recorded.Err() != nil {
		return nil, recorded.Err()
	}
	if len(ts) == 0 {
		return nil, fmt.Errorf("flow %s has no accepted transition", o.Flow)
	}
	return codecs(ctx, o, ts, progress)
}

func codecs(ctx context.Context, o CodecOptions, ts []command.Transition, progress figures.Progress) (*CodecReport, error) {
	r := &CodecReport{Rounds: o.Rounds, Flow: o.Flow, Transitions: len(ts), RowBytes: batch.RowWidth}
	for _, c := range da.Codecs() {
		r.Codecs = append(r.Codecs, PackReport{Codec: c.String(), codec: c})
	}
	var encode, decode []float64
	var encoder batch.Encoder
	var decoder batch.Decoder
	var payload []byte
	limits := batch.DefaultLimits()
	err := rounds(ctx, o.Rounds, progress, func(int) error {
		took, err := figures.TimeEach(len(ts), func() error { payload = encoder.Payload(payload[:0], ts); return nil })
		if err != nil {
			return err
		}
		var back []command.Transition
		read, err := figures.TimeEach(len(ts), func() (err error) { back, err = decoder.Payload(nil, payload, limits); return err })
		if err != nil {
			return err
		}
		if !slices.Equal(back, ts) {
			return errors.New("the decoded payload has other transitions than the original")
		}
		encode, decode = append(encode, took), append(decode, read)
		for i := range r.Codecs {
			if err := r.Codecs[i].round(len(ts), payload); err != nil {
				return fmt.Errorf("codec %s: %w", r.Codecs[i].Codec, err)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	r.Bytes, r.EncodeNanos, r.DecodeNanos = float64(len(payload))/float64(len(ts)), figures.Median(encode), figures.Median(decode)
	return r, nil
}

// round packs and unpacks a payload of n transitions, and updates the figures.
func (p *PackReport) round(n int, payload []byte) error {
	var e da.Envelope
	pack, err := figures.TimeEach(n, func() (err error) { e, err = da.Pack(p.codec, payload); return err })
	if err != nil {
		return err
	}
	var back []byte
	unpack, err := figures.TimeEach(n, func() (err error) { back, err = da.Unpack(e, len(payload)); return err })
	if err != nil {
		return err
	}
	if !bytes.Equal(back, payload) {
		return errors.New("the unpacked envelope has another payload than the original")
	}
	p.pack, p.unpack = append(p.pack, pack), append(p.unpack, unpack)
	p.Bytes = float64(da.EnvelopeHeaderSize+len(e.Data)) / float64(n)
	p.SmallerThan, p.PackNanos, p.UnpackNanos = batch.RowWidth/p.Bytes, figures.Median(p.pack), figures.Median(p.unpack)
	return nil
}

// WriteTable writes the report for people.
func (r *CodecReport) WriteTable(w io.Writer) {
	figures.Line(w, "", "bytes/transition", "smaller than rows", "ns/transition in", "and out")
	figures.Line(w, "rows", fmt.Sprint(r.RowBytes), "1.0 x")
	figures.Line(w, "columns", fmt.Sprintf("%.2f", r.Bytes), fmt.Sprintf("%.1f x", float64(r.RowBytes)/r.Bytes), fmt.Sprintf("%.0f", r.EncodeNanos), fmt.Sprintf("%.0f", r.DecodeNanos))
	for _, c := range r.Codecs {
		figures.Line(w, "columns, "+c.Codec, fmt.Sprintf("%.2f", c.Bytes), fmt.Sprintf("%.1f x", c.SmallerThan), fmt.Sprintf("%.0f", c.PackNanos), fmt.Sprintf("%.0f", c.UnpackNanos))
	}
	figures.Line(w, "flow", r.Flow, fmt.Sprintf("one batch of %d", r.Transitions))
}
