// Package former lists the former names of commands and flags. Each keeps working under the name that it was released
// with. The two tables here are all that is left of those names: the commands themselves know only today's.
//
//	now := former.Commands()["halt"] // "cluster halt"
package former

import "strings"

// Commands maps the former name of a command or a group to today's.
func Commands() map[string]string {
	names := map[string]string{
		"prove": "verify fetch", "verify proof": "verify file", "prove-worker": "proof worker",
		"withdrawals list": "claim list", "withdrawals prove": "claim prove",
	}
	for parent, moved := range map[string]string{
		"account": "balances",
		"backup":  "checkpoint",
		"batch":   "anchor da finality synchronize",
		"cluster": "audit core halt leader members resume sessions tls top upgrade", // a replicated text names core
		"debug":   "bench drill evidence log snapshot",
		"market":  "asset book trades",
		"recover": "reconcile reverted",
		"verify":  "consistency",
	} {
		for name := range strings.FieldsSeq(moved) {
			names[name] = parent + " " + name
		}
	}
	return names
}

// Flag is a flag that was released under another name.
type Flag struct {
	Former, Now string
	Commands    string // as they were released, separated by commas
}

// Flags returns the flags that have another name today.
func Flags() []Flag {
	return []Flag{
		{"wait", "until", "asset register, finality, market create, market update, order amend, order cancel, " +
			"order place, withdraw"},
		{"account", "signer-address", "claim, contract deploy, contract deposits close, contract deposits open, " +
			"contract fund, contract list-token, contract pause, contract program retire, contract program schedule, " +
			"contract revert, contract roles, contract take-over, contract unpause, contract verifier, " +
			"recover checkpoint, recover l1, recover quorum"},
		{"from", "first", "da check, log inspect, reverted watch"},
		{"to", "last", "da check, log inspect"},
		{"to", "batch", "reconcile"},
		{"to", "member", "leader transfer"},
		{"to", "store", "log move"},
		{"address", "raft-address", "members replace"},
		{"batch", "batch-size", "bench codec, bench prove, bench state"},
		{"price", "cycle-price", "bench prove"},
	}
}
