package config

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

// The cluster should behave the same under every leader. So all replicas must have the same values for the keys that
// control a leader's duties. Addresses, directories and settings of the host may differ.

// Shared reports whether all replicas should have the same value for a key.
func Shared(key string) bool {
	return !slices.ContainsFunc([]string{
		"node.id", "node.data_dir", "disk.", "raft.bind", "raft.advertise", "raft.log_store", "raft.peers", "raft.join", "rpc.bind", "rpc.advertise",
		"http.", "tls.directory", "l1.endpoints", "l1.submitter_key", "l1.prover_key", "l1.publisher_key",
		"da.archive", "da.beacon", "da.altda", "zkvm.keys", "zkvm.cache_dir", "log.", "traces.",
	}, func(own string) bool { return strings.HasPrefix(key, own) })
}

// Values are the values of a configuration as text, by key.
type Values map[string]string

// ReadValues reads the configuration that a replica reports, with masked secrets. A key that the replica does not know
// has no value.
func ReadValues(text string) (Values, error) {
	var sections map[string]any
	if err := yaml.Unmarshal([]byte(text), &sections); err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	out := Values{}
	for _, path := range Paths() {
		at := any(sections)
		for key := range strings.SplitSeq(path, ".") {
			below, _ := at.(map[string]any)
			at = below[key]
		}
		if at == nil {
			continue
		}
		value, err := yaml.MarshalWithOptions(at, yaml.Flow(true))
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		out[path] = strings.TrimSpace(string(value))
		if slices.Contains([]string{`""`, "[]", "{}"}, out[path]) {
			out[path] = "nothing"
		}
	}
	return out, nil
}

// Digest returns a hash of the shared keys' values.
func (v Values) Digest() []byte {
	var text []byte
	for _, key := range Paths() {
		if Shared(key) {
			text = fmt.Appendf(text, "%s=%q\n", key, v[key])
		}
	}
	sum := sha256.Sum256(text)
	return sum[:]
}

// Settings returns the values of the keys that an operator may change while the cluster runs.
func (c *Config) Settings() map[cursor.Setting]uint64 {
	return map[cursor.Setting]uint64{
		cursor.SettingSessionInFlight: uint64(c.Sessions.MaxInFlight),
		cursor.SettingSessions:        uint64(c.Sessions.MaxSessions),
		cursor.SettingSessionExpiry:   uint64(c.Sessions.Expiry.Milliseconds()),
		cursor.SettingMaxFee:          c.L1.MaxFeeGwei,
		cursor.SettingMaxTip:          c.L1.MaxTipGwei,
		cursor.SettingMaxBlobFee:      c.L1.MaxBlobFeeGwei,
		cursor.SettingDailyBudget:     c.L1.DailyBudgetGwei,
		cursor.SettingDepositDepth:    uint64(c.Risk.DepositDepth),
		cursor.SettingLogLevel:        uint64(max(slices.Index(cursor.LogLevels(), strings.ToLower(c.Log.Level)), 0)),
	}
}

// PlainValue reads a setting's value in any form that a file may have, and returns it in the form that the API takes.
func PlainValue(key, text string) (string, error) {
	inNoFile := key == cursor.SettingRecords.Key() || key == cursor.SettingReviewedBlock.Key()
	if n, err := parseNumber(key, text); inNoFile && err == nil {
		return n.String(), nil
	}
	if inNoFile || key == cursor.SettingPreferredLeaders.Key() || strings.HasPrefix(key, server.WithdrawalLimitKey) {
		return text, nil
	}
	c := Default()
	d := newDecoder(&c, "", nil)
	if d.override("", key, text); len(d.faults) > 0 {
		return "", fmt.Errorf("%s %s", key, d.faults[0].Problem)
	}
	if exact := c.Fractions()[key]; exact != "" {
		return exact, nil
	}
	return fmt.Sprint(valueAt(&c, key).Interface()), nil
}
