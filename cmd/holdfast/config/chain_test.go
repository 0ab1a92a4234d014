package config_test

import (
	"strings"
	"testing"
	"time"
)

func TestTheChainSelectsTheDefaults(t *testing.T) {
	proofs := []string{
		"zkvm.proofs=sp1", "zkvm.keys=[k]", `zkvm.program=[{version: 2, key: "0x` + strings.Repeat("01", 32) + `"}]`,
	}
	for name, c := range map[string]struct {
		more, set     string
		confirmations uint64
		ranges        time.Duration
	}{
		"a development chain":      {"  chain_id: 31337\n", "", 1, 0},
		"a real chain":             {"  chain_id: 1\n", "", 3, 10 * time.Minute},
		"named by an override":     {"", "l1.chain_id=1", 3, 10 * time.Minute},
		"null asks for it":         {"  chain_id: 1\n  confirmations: null\n", "", 3, 10 * time.Minute},
		"chosen":                   {"  chain_id: 1\n  confirmations: 1\n", "zkvm.range_age=0s", 1, 0},
		"written by release 0.1.0": {"  chain_id: 1\n  confirmations: 1\n" + everyKey, "", 3, 10 * time.Minute},
		"changed in that file":     {"  chain_id: 1\n  confirmations: 2\n" + everyKey, "", 2, 10 * time.Minute},
	} {
		cfg := loadWithSettings(t, threeEndpoints+c.more, append(strings.Fields(c.set), proofs...)...)
		text, err := cfg.FileYAML()
		if err != nil {
			t.Fatal(err)
		}
		again := loadWithSettings(t, text)
		for _, got := range [][2]any{
			{cfg.L1.Confirmations, cfg.ZKVM.RangeAge}, {again.L1.Confirmations, again.ZKVM.RangeAge},
		} {
			if got != [2]any{c.confirmations, c.ranges} {
				t.Errorf("%s: confirmations and range_age are %v, want %d and %s", name, got, c.confirmations, c.ranges)
			}
		}
	}
}
