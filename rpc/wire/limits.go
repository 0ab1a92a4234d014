package wire

import (
	"fmt"
	"slices"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A request is measured in its encoded form, before memory is allocated for its content: two bytes can stand for an
// element that takes a hundred in memory. Every list and every field of bytes that a request can have has a row in
// the table below; one without a row is refused.

// FieldLimit bounds one field of a request.
type FieldLimit struct {
	Count int // elements; 1 for a field that is no list
	Bytes int // of one element; 0 for numbers and messages, which have a size of their own
}

// MaxText bounds every text of a request, in bytes. A handler may have a lower limit.
const MaxText = 4 << 10

// hashBytes, addressBytes and idBytes are the lengths of values that have exactly one length.
const (
	hashBytes    = 32
	addressBytes = 20
	idBytes      = 16
)

// MaxProofBytes bounds a proof to be verified: one of 10,000 records has about 2 MB.
const MaxProofBytes = 4 << 20

// MaxProofKeys is how many keys one proof may be of.
const MaxProofKeys = 256

// FieldLimits is the table, by message and field.
func FieldLimits() map[protoreflect.FullName]FieldLimit {
	one := func(bytes int) FieldLimit { return FieldLimit{Count: 1, Bytes: bytes} }
	limits := map[protoreflect.FullName]FieldLimit{}
	for name, l := range map[protoreflect.FullName]FieldLimit{
		"SubmitRequest.submissions": {Count: MaxGroup},
		"SubmitSharedRequest.calls": {Count: MaxShared},

		"OpenSessionRequest.nonce": one(idBytes),
		"FillMark.lineage":         one(idBytes),
		"BookMark.lineage":         one(idBytes),
		"CheckAssetRequest.token":  one(addressBytes),
		"HeadsMark.lineage":        one(idBytes),
		"RevertedMark.lineage":     one(idBytes),
		"StreamMark.lineage":       one(idBytes),

		"SubmitOnceRequest.lineage": one(idBytes),
		"StreamMark.header_hash":    one(hashBytes),

		"LeadRequest.nonce":         one(idBytes),
		"AttestRequest.header_hash": one(hashBytes),

		"Deposit.address":       one(addressBytes),
		"RegisterAsset.token":   one(addressBytes),
		"ImportAccount.address": one(addressBytes),
		"ReturnDeposit.token":   one(addressBytes),
		"ReturnDeposit.address": one(addressBytes),
		"InboxExit.address":     one(addressBytes),

		// Traders choose these, so a wrong length must be a fault of one submission, not of the whole request.
		"Withdraw.address":    one(MaxText),
		"OpenAccount.address": one(MaxText),

		"ProveRequest.keys": {Count: MaxProofKeys},
		"RecordKey.raw":     one(tree.MaxKey),
		"KeyRange.from":     one(tree.MaxKey),
		"KeyRange.to":       one(tree.MaxKey),
		"Proof.root":        one(hashBytes),
		"Proof.keys":        {Count: MaxProofKeys, Bytes: tree.MaxKey},
		"Proof.encoding":    one(MaxProofBytes),

		"ListWithdrawalsRequest.address": one(addressBytes),

		"ReplayRequest.except_accounts":  {Count: command.MaxExceptions},
		"ReplayRequest.except_sequences": {Count: command.MaxExceptions},

		"LeaseJobRequest.worker":        one(idBytes),
		"ProofLease.worker":             one(idBytes),
		"FetchInputRequest.header_hash": one(hashBytes),
		"SubmitProofRequest.proof":      one(cursor.MaxProof),
	} {
		limits["holdfast.v1."+name] = l
	}
	return limits
}

// Unmarshal checks b against the table and decodes it into m. The error is a *FieldError.
func Unmarshal(b []byte, m proto.Message) error {
	if fault := shapeOf(m.ProtoReflect().Descriptor()).check(b); fault != nil {
		return fault
	}
	if err := proto.Unmarshal(b, m); err != nil {
		return &FieldError{Field: "(request)", Problem: fmt.Sprintf("does not decode: %v", err)}
	}
	return nil
}

// shape is the check's description of a message.
type shape struct {
	fields map[protowire.Number]*fieldShape
}

type fieldShape struct {
	name    string
	list    bool
	limit   FieldLimit
	wire    protowire.Type // of one element
	message *shape         // nil unless it is one
}

// shapes has a *shape for each message that was asked for, by name.
var shapes sync.Map

var fieldLimits = sync.OnceValue(FieldLimits)

func shapeOf(d protoreflect.MessageDescriptor) *shape {
	if s, ok := shapes.Load(d.FullName()); ok {
		return s.(*shape)
	}
	s := &shape{fields: map[protowire.Number]*fieldShape{}}
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		at := &fieldShape{name: string(f.Name()), list: f.IsList() || f.IsMap(), limit: fieldLimits()[f.FullName()], wire: protowire.VarintType}
		switch f.Kind() { //nolint:exhaustive // all others are varints
		case protoreflect.MessageKind:
			at.wire, at.message = protowire.BytesType, shapeOf(f.Message()) // no request type is recursive
		case protoreflect.StringKind:
			at.wire = protowire.BytesType
			if !at.list {
				at.limit.Bytes = MaxText
			}
		case protoreflect.BytesKind:
			at.wire = protowire.BytesType
		case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
			at.wire = protowire.Fixed64Type
		case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
			at.wire = protowire.Fixed32Type
		}
		s.fields[f.Number()] = at
	}
	known, _ := shapes.LoadOrStore(d.FullName(), s)
	return known.(*shape)
}

// check walks over the fields of an encoded message. Unknown fields come from newer clients, and take no more memory
// than their length.
func (s *shape) check(b []byte) *FieldError {
	var counts map[protowire.Number]int   // elements of lists
	var parts map[protowire.Number][]byte // of messages that are no list: protocol buffers join them
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 || kind == protowire.StartGroupType {
			return malformed()
		}
		b = b[n:]
		if n = protowire.ConsumeFieldValue(number, kind, b); n < 0 {
			return malformed()
		}
		value := b[:n]
		b = b[n:]
		f := s.fields[number]
		if f == nil {
			continue
		}
		if f.list {
			if counts == nil {
				counts = map[protowire.Number]int{}
			}
			if counts[number] += f.elements(kind, value); counts[number] > f.limit.Count {
				return &FieldError{Field: f.name, Problem: fmt.Sprintf("has %d elements or more; at most %d", counts[number], f.limit.Count)}
			}
		}
		if kind != protowire.BytesType || f.wire != protowire.BytesType {
			continue
		}
		content, _ := protowire.ConsumeBytes(value)
		switch {
		case f.message == nil && len(content) > f.limit.Bytes:
			return &FieldError{Field: f.name, Problem: fmt.Sprintf("has %d bytes; at most %d", len(content), f.limit.Bytes)}
		case f.message == nil:
		case f.list:
			if fault := f.message.check(content); fault != nil {
				return fault.Under(f.name)
			}
		default:
			if parts == nil {
				parts = map[protowire.Number][]byte{}
			}
			if len(parts[number]) == 0 {
				parts[number] = slices.Clip(content)
			} else {
				parts[number] = append(parts[number], content...)
			}
		}
	}
	for number, whole := range parts {
		if fault := s.fields[number].message.check(whole); fault != nil {
			return fault.Under(s.fields[number].name)
		}
	}
	return nil
}

// elements says how many elements an occurrence of a field stands for: a packed list has many.
func (f *fieldShape) elements(kind protowire.Type, value []byte) int {
	if kind != protowire.BytesType || f.wire == protowire.BytesType {
		return 1
	}
	packed, _ := protowire.ConsumeBytes(value)
	switch f.wire { //nolint:exhaustive // no other is packed
	case protowire.Fixed32Type:
		return len(packed) / 4
	case protowire.Fixed64Type:
		return len(packed) / 8
	}
	count := 0
	for _, c := range packed {
		if c < 0x80 {
			count++
		}
	}
	return count
}

func malformed() *FieldError {
	return &FieldError{Field: "(request)", Problem: "does not decode as protocol buffers"}
}
