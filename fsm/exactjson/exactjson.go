// Package exactjson encodes the JSON that commands print or write for scripts, so that no reader loses a digit.
//
//	line, err := exactjson.Marshal(map[string]uint64{"batch": 7, "amount": 500}) // {"amount":"500","batch":7}
//
// jq and JavaScript read a number as a double, which is exact only up to 2^53. So a 64-bit integer or a big.Int is a
// string, unless counters.go lists its name. The choice is made here, and not by a field's tag, so that a new command
// is exact by default. Stored formats do not use this package, because their bytes must not change.
package exactjson

import (
	"encoding"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"math/big"
	"reflect"
	"strconv"
	"strings"
	"sync"
)

// exactBits is the size of the largest integers that a double tells apart.
const exactBits = 53

// Marshal is the Marshal of encoding/json, except for 64-bit integers.
func Marshal(v any) ([]byte, error) { return json.Marshal(v, options()) }

// MarshalIndent is Marshal with a line for each value.
func MarshalIndent(v any) ([]byte, error) {
	return json.Marshal(v, options(), jsontext.WithIndent("  "))
}

// AppendUint appends a 64-bit integer as Marshal writes it in a field for which [IsCounter] gives counter.
func AppendUint(dst []byte, v uint64, counter bool) []byte {
	if counter && v>>exactBits == 0 {
		return strconv.AppendUint(dst, v, 10)
	}
	return append(strconv.AppendUint(append(dst, '"'), v, 10), '"')
}

// AppendInt is AppendUint for a signed integer.
func AppendInt(dst []byte, v int64, counter bool) []byte {
	if counter && -1<<exactBits < v && v < 1<<exactBits {
		return strconv.AppendInt(dst, v, 10)
	}
	return append(strconv.AppendInt(append(dst, '"'), v, 10), '"')
}

var options = sync.OnceValue(func() json.Options { //nolint:gochecknoglobals // it caches what it learns of each type
	return json.JoinOptions(jsonv1.DefaultOptionsV1(), json.WithMarshalers(json.MarshalToFunc(marshalInteger)))
})

// marshalInteger writes a 64-bit integer as a string, unless it is a counter. It leaves all else to the default
// encoding. Even a counter is a string if it is too large: a contract's epoch, for example, can be set to any value.
func marshalInteger(enc *jsontext.Encoder, pointer any) error {
	n := integerAt(pointer)
	if n == nil || n.BitLen() <= exactBits && IsCounter(nextField(enc)) {
		return errors.ErrUnsupported
	}
	return enc.WriteToken(jsontext.String(n.String()))
}

// nextField names the value that enc writes next, and the nearest named object or list around it.
func nextField(enc *jsontext.Encoder) (parent, name string) {
	at := enc.StackPointer()
	if kind, _ := enc.StackIndex(enc.StackDepth()); kind == jsontext.KindBeginObject {
		name, at = at.LastToken(), at.Parent()
	}
	for at != "" && strings.Trim(at.LastToken(), "0123456789") == "" { // an index in a list
		at = at.Parent()
	}
	return at.LastToken(), name
}

// integerAt returns the value behind a pointer, or nil unless encoding/json would write it as a wide number.
func integerAt(pointer any) *big.Int {
	switch p := pointer.(type) {
	case *big.Int:
		return p
	case encoding.TextMarshaler, json.Marshaler:
		return nil
	}
	v := reflect.ValueOf(pointer).Elem()
	if v.Kind() == reflect.Uint64 {
		return new(big.Int).SetUint64(v.Uint())
	}
	if v.Kind() == reflect.Int64 {
		return big.NewInt(v.Int())
	}
	return nil
}
