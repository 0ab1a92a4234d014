package da

// Invariant of this file: decoding accepts only bytes that EncodeObject could have written, with the payload that
// their header names.

import (
	"crypto/sha256"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
)

const (
	objectMagic   = "HFDA"
	objectVersion = 1
	// objectOverhead is the length of an archive object without its envelope.
	objectOverhead = len(objectMagic) + 1 + batch.HeaderSize + sha256.Size
)

// Object is a batch as the archive stores it, readable without any other source:
//
//	"HFDA" | object version u8 = 1 | header 274 | envelope | SHA-256 of everything before
type Object struct {
	Header   batch.Header
	Envelope Envelope
	Payload  []byte // unpacked and checked against Header.PayloadHash
}

// ObjectHead is how many bytes of an archive object hold its header.
const ObjectHead = len(objectMagic) + 1 + batch.HeaderSize

// DecodeObjectHead reads the header at the beginning of an archive object. It checks no digest: the caller must compare the
// header's hash.
func DecodeObjectHead(b []byte) (batch.Header, error) {
	if len(b) < ObjectHead || string(b[:len(objectMagic)]) != objectMagic || b[len(objectMagic)] != objectVersion {
		return batch.Header{}, fmt.Errorf("%w: not an archive object", ErrMalformed)
	}
	header, err := batch.DecodeHeader(b[len(objectMagic)+1 : ObjectHead])
	if err != nil {
		return batch.Header{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return header, nil
}

// EncodeObject packs payload with codec and appends the object to dst. The payload has to be the header's.
func EncodeObject(dst []byte, header batch.Header, codec Codec, payload []byte) ([]byte, error) {
	if err := checkPayload(header, payload); err != nil {
		return nil, err
	}
	envelope, err := Pack(codec, payload)
	if err != nil {
		return nil, err
	}
	return appendObject(dst, header, envelope), nil
}

func appendObject(dst []byte, header batch.Header, envelope Envelope) []byte {
	start := len(dst)
	dst = append(dst, objectMagic...)
	dst = append(dst, objectVersion)
	dst = header.Append(dst)
	dst = envelope.Append(dst)
	sum := sha256.Sum256(dst[start:])
	return append(dst, sum[:]...)
}

// decodePacked reads an object that fills b exactly, and leaves its payload packed. The caller must compare the
// header's hash with that of the batch that it looked for.
func decodePacked(b []byte) (Object, error) {
	if len(b) < objectOverhead+EnvelopeHeaderSize {
		return Object{}, fmt.Errorf("%w: object of %d bytes", ErrMalformed, len(b))
	}
	body, sum := b[:len(b)-sha256.Size], b[len(b)-sha256.Size:]
	if string(body[:len(objectMagic)]) != objectMagic {
		return Object{}, fmt.Errorf("%w: not an archive object", ErrMalformed)
	}
	if v := body[len(objectMagic)]; v != objectVersion {
		return Object{}, fmt.Errorf("%w: object version %d", ErrMalformed, v)
	}
	if got := sha256.Sum256(body); string(got[:]) != string(sum) {
		return Object{}, fmt.Errorf("%w: object hashes to %x and says %x", ErrMalformed, got, sum)
	}
	header, err := DecodeObjectHead(body)
	if err != nil {
		return Object{}, err
	}
	envelope, err := DecodeEnvelope(body[ObjectHead:])
	if err != nil {
		return Object{}, err
	}
	return Object{Header: header, Envelope: envelope}, nil
}

// unpack returns the object with its payload, at most limit bytes.
func (o Object) unpack(limit int) (_ Object, err error) {
	if o.Payload, err = Unpack(o.Envelope, limit); err != nil {
		return Object{}, err
	}
	if err = checkPayload(o.Header, o.Payload); err != nil {
		return Object{}, err
	}
	return o, nil
}
