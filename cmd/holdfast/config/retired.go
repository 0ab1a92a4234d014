package config

import (
	"reflect"
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// retired maps the keys of earlier releases to the keys that have their meaning, or to "" if there is none. A
// configuration with a retired key works, with a warning.
func retired() map[string]string {
	return map[string]string{
		"checks.interval":          "consistency.verification_interval",
		"checks.tolerance_batches": "consistency.tolerance_threshold.batches",
		"checks.stall":             "",
		"proofs.policy":            "zkvm.proofs",
		"intake.max_executed_lag":  "",
		"intake.max_committed_lag": "",
	}
}

// retired reads a retired key, or a section of such keys. It reports whether the key is one of these.
func (d *decoder) retired(key, value ast.Node, path string) bool {
	now, known := retired()[path]
	switch {
	case known && now == "":
		d.warn(d.at(key, path, "has no effect: remove it"))
	case known && d.given[now]:
		d.warn(d.at(key, path, "has no effect next to "+now+", its new name: remove it"))
	case known:
		d.warn(d.at(key, path, "is now "+now+": rename it"))
		d.value(value, valueAt(d.config, now), now)
	default:
		return d.retiredSection(value, path)
	}
	return true
}

// retiredSection reads a section that had only retired keys.
func (d *decoder) retiredSection(n ast.Node, path string) bool {
	m, ok := n.(ast.MapNode)
	if !ok {
		return false
	}
	is := false
	for p := range retired() {
		is = is || strings.HasPrefix(p, path+".")
	}
	if !is {
		return false
	}
	for it := m.MapRange(); it.Next(); {
		if at := join(path, it.Key().GetToken().Value); !d.retired(it.Key(), it.Value(), at) {
			d.fault(it.Key(), at, "unknown key")
		}
	}
	return true
}

// valueAt returns the value of an existing key.
func valueAt(c *Config, path string) reflect.Value {
	v := reflect.ValueOf(c).Elem()
	for key := range strings.SplitSeq(path, ".") {
		v, _ = fieldByKey(v, key)
	}
	return v
}
