package exactjson

import (
	"bytes"
	"encoding/json"
	"math"
	"math/big"
	"testing"
	"time"
)

func TestOnlyCountersAreNumbers(t *testing.T) {
	type (
		object = map[string]any
		wei    uint64
	)
	for want, v := range map[string]any{
		`{"client_order_id":"1234567890123456789"}`: object{"client_order_id": uint64(1234567890123456789)},
		`{"amount":"0","batch":7,"time_ms":-1}`:     map[string]int64{"amount": 0, "batch": 7, "time_ms": -1},
		`{"asset":1,"replicas":3,"share":0.5}`:      object{"asset": uint32(1), "replicas": 3, "share": 0.5},
		`{"nobody_listed_it":"-1"}`:                 object{"nobody_listed_it": int64(-1)},
		`{"fee":"2","took":"3"}`:                    object{"fee": wei(2), "took": time.Duration(3)},
		`{"none":null,"wei":"5"}`:                   object{"none": (*big.Int)(nil), "wei": big.NewInt(5)},
		`{"account":"4","owed":null}`:               map[string]*uint64{"account": new(uint64(4)), "owed": nil},

		`{"epoch":9007199254740991}`:       object{"epoch": uint64(1<<53 - 1)},
		`{"epoch":"9007199254740992"}`:     object{"epoch": uint64(1 << 53)},
		`{"epoch":"18446744073709551615"}`: object{"epoch": uint64(math.MaxUint64)},

		`{"missing":[3,4]}`:                object{"missing": []uint64{3, 4}},
		`{"assets":[{"missing":"3"}]}`:     object{"assets": []any{object{"missing": uint64(3)}}},
		`{"orders":[{"id":1,"size":"2"}]}`: object{"orders": []any{map[string]uint64{"id": 1, "size": 2}}},
		`{"account":{"id":"1"}}`:           object{"account": object{"id": uint64(1)}},
		`{"checksums":{"orders":"2"},"orders":1}`: object{
			"orders": uint64(1), "checksums": object{"orders": uint64(2)},
		},
		`{"kinds":{"7":1,"entry":2}}`: object{"kinds": map[string]uint64{"7": 1, "entry": 2}},
		`{"batch":{"1":"2","3":"4"}}`: object{"batch": map[uint64]uint64{1: 2, 3: 4}},
	} {
		if got, err := Marshal(v); err != nil || string(got) != want {
			t.Errorf("got %s (%v), want %s", got, err, want)
		}
	}
}

type named uint64

func (named) MarshalText() ([]byte, error) { return []byte("name"), nil }

func TestAllElseIsAsInEncodingJSON(t *testing.T) {
	v := struct {
		Text   string
		Nil    []string
		Empty  map[string]int
		Array  [2]byte
		Bytes  []byte
		Raw    json.RawMessage
		Named  named
		Absent uint64 `json:",omitempty"`
		Tagged uint64 `json:"batch,string"`
	}{Text: "<\xff>", Empty: map[string]int{}, Bytes: []byte{1}, Raw: []byte(`{"amount": 1}`)}
	want, _ := json.MarshalIndent(v, "", "  ")
	if got, err := MarshalIndent(v); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %s (%v), want %s", got, err, want)
	}
}
