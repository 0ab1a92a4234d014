package output

import (
	"encoding/hex"
	"encoding/json/jsontext"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/holdfast-rollup/holdfast/fsm/exactjson"
)

// DocumentEncoder gives the JSON of [Document] without building it, for commands that write millions of messages. It
// decides once for each field how that is written. Its messages must have no maps and no fractions.
type DocumentEncoder struct {
	fields []fieldEncoder
	oneof  protoreflect.OneofDescriptor // if it has all fields of the message
	index  map[protoreflect.FieldNumber]int
}

type fieldEncoder struct {
	protoreflect.FieldDescriptor
	key     string // with its quotes and the colon
	counter bool
	names   map[protoreflect.EnumNumber]string
	message *DocumentEncoder
}

// NewDocumentEncoder returns the encoder of a message that is the value of a field with a name.
func NewDocumentEncoder(name string, of protoreflect.MessageDescriptor) *DocumentEncoder {
	e := &DocumentEncoder{index: map[protoreflect.FieldNumber]int{}}
	for i := range of.Fields().Len() {
		fd := of.Fields().Get(i)
		own := string(fd.Name())
		f := fieldEncoder{FieldDescriptor: fd, key: strconv.Quote(own) + ":", counter: exactjson.IsCounter(name, own)}
		if fd.IsList() {
			f.counter = exactjson.IsCounter(own, "")
		}
		if fd.Message() != nil {
			f.message = NewDocumentEncoder(own, fd.Message())
		} else if fd.Enum() != nil {
			f.names = map[protoreflect.EnumNumber]string{}
		}
		e.fields = append(e.fields, f)
	}
	slices.SortFunc(e.fields, func(a, b fieldEncoder) int { return strings.Compare(string(a.Name()), string(b.Name())) })
	for i, f := range e.fields {
		e.index[f.Number()] = i
	}
	if all := of.Oneofs(); all.Len() == 1 && all.Get(0).Fields().Len() == len(e.fields) {
		e.oneof = all.Get(0)
	}
	return e
}

// Append appends a message. Only one goroutine may call it.
func (e *DocumentEncoder) Append(dst []byte, m protoreflect.Message) []byte {
	fields := e.fields
	if e.oneof != nil {
		fields = nil
		if set := m.WhichOneof(e.oneof); set != nil {
			fields = e.fields[e.index[set.Number()]:][:1]
		}
	}
	dst = append(dst, '{')
	for i := range fields {
		f := &fields[i]
		if f.ContainingOneof() != nil && !m.Has(f.FieldDescriptor) {
			continue
		}
		switch dst = append(dst, f.key...); {
		case f.IsList():
			dst = append(dst, '[')
			for list, k := m.Get(f.FieldDescriptor).List(), 0; k < list.Len(); k++ {
				dst = append(f.appendValue(dst, list.Get(k)), ',')
			}
			dst = closeWith(dst, ']')
		case f.message != nil && !m.Has(f.FieldDescriptor):
			dst = append(dst, "null"...)
		default:
			dst = f.appendValue(dst, m.Get(f.FieldDescriptor))
		}
		dst = append(dst, ',')
	}
	return closeWith(dst, '}')
}

// closeWith ends a list or an object, in place of its last comma.
func closeWith(dst []byte, bracket byte) []byte {
	if dst[len(dst)-1] == ',' {
		dst = dst[:len(dst)-1]
	}
	return append(dst, bracket)
}

func (f *fieldEncoder) appendValue(dst []byte, v protoreflect.Value) []byte {
	switch f.Kind() {
	case protoreflect.MessageKind:
		return f.message.Append(dst, v.Message())
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return exactjson.AppendUint(dst, v.Uint(), f.counter)
	case protoreflect.Int64Kind:
		return exactjson.AppendInt(dst, v.Int(), f.counter)
	case protoreflect.Uint32Kind:
		return strconv.AppendUint(dst, v.Uint(), 10)
	case protoreflect.EnumKind:
		name, known := f.names[v.Enum()]
		if !known {
			name = strconv.Quote(enumName(f.Enum(), v.Enum()))
			f.names[v.Enum()] = name
		}
		return append(dst, name...)
	case protoreflect.BytesKind:
		return append(hex.AppendEncode(append(dst, '"'), v.Bytes()), '"')
	case protoreflect.StringKind:
		dst, _ = jsontext.AppendQuote(dst, v.String()) // it replaces invalid UTF-8, and says so
		return dst
	case protoreflect.BoolKind:
		return strconv.AppendBool(dst, v.Bool())
	default:
		return append(dst, v.String()...)
	}
}
