package root

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/record"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A record's name gives a key whose name is the same again. Malformed names are refused.
func TestRecordNames(t *testing.T) {
	seen := map[string]string{}
	for _, name := range []string{
		"asset/1", "market/1", "account/1", "balance/1/1", "order/1/bid/5/9", "order/1/ask/5/9", "raw/0f", "account/18446744073709551615",
	} {
		key, err := record.Key(name)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got := state.KeyName(key); got != name {
			t.Errorf("%s is called %s", name, got)
		}
		if other, ok := seen[string(key)]; ok {
			t.Errorf("%s and %s have the same key", name, other)
		}
		seen[string(key)] = name
	}
	for _, name := range []string{
		"", "asset", "asset/", "asset/1/2", "asset/4294967296", "balance/1", "balance/1/4294967296", "order/1/left/5/9",
		"order/1/bid/5", "raw/", "raw/zz", "raw/" + strings.Repeat("00", 32), "account/-1", "moon/1",
	} {
		if key, err := record.Key(name); err == nil {
			t.Errorf("%q became %x", name, key)
		}
	}
}
