package config

import (
	"reflect"
	"slices"
	"strings"
)

// `holdfast init` of release 0.1.0 wrote every key, nearly all at their defaults. Such a line is no choice of the
// operator, so it must not keep a safer default of today from the cluster.

// firstInitKeys stand together only in a file that has every key.
const firstInitKeys = `node.shutdown_timeout raft.clean_up_voters rpc.keepalive_timeout rpc.fill_history
	tls.reload_interval intake.slow_rate l1.blob_patience da.max_calldata_bytes zkvm.executor`

// retiredKey stands in stored files of releases 0.4.0 and 0.5.0, which must still open. It has no effect.
const retiredKey = "recovery.confirm_decisions"

// names reports whether a source has given the key.
func (d *decoder) names(key string) bool {
	_, ok := d.given[key]
	return ok
}

// dropUnchosen treats the old defaults in a file of that release as left out. It runs before the overrides are read,
// which are always choices.
func (d *decoder) dropUnchosen() {
	missing := func(key string) bool { return !d.names(key) }
	if d.hasRetiredKey || slices.ContainsFunc(strings.Fields(firstInitKeys), missing) {
		return // a later release printed the file, or somebody wrote it
	}
	if d.config.L1.Quorum == 1 {
		d.config.L1.Quorum = 0
	}
	defaults := Default()
	for _, key := range Paths() {
		if reflect.DeepEqual(valueAt(d.config, key).Interface(), valueAt(&defaults, key).Interface()) {
			delete(d.given, key)
		}
	}
}
