package config

// Environment variables override the file, and flags override both.

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// envPrefix begins every environment variable that overrides a key.
const envPrefix = "HOLDFAST_"

// variable returns the environment variable of a key.
func variable(path string) string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(path, ".", "_"))
}

// otherVariables are the variables that commands, prover programs and this repository's tests read. They override no
// key.
func otherVariables() []string {
	return []string{
		"ENDPOINTS", "CREDENTIALS",
		"BATCH", "HEADER_HASH", "MAX_PROOF_BYTES", "PROGRAM", "PROGRAM_VERSION", "PUBLIC_VALUES", "SYSTEM",
		"ANVIL", "BOOK_OUT", "ETHREX", "EVERY_BYTE", "EXPORTED", "FAILOVER_ROUNDS", "FIGURES", "GETH", "HOSTS_INSIDE", "IMAGE", "L1",
		"PIPELINE", "PROCESS_KEEP", "PROFILE", "PROVER_SP1", "RECONCILIATIONS", "RUNBOOKS", "SCAN_BLOCKS", "SHARED",
		"SIM_SEED", "SIM_SEEDS", "TEST_FILE_LIMIT", "TMPFS", "TREE_LEAVES",
	}
}

// serviceVariable matches the variables that Kubernetes adds for a service whose name begins with holdfast.
var serviceVariable = regexp.MustCompile(`^HOLDFAST_([A-Z0-9_]+_)?(SERVICE_HOST=|SERVICE_PORT(_[A-Z0-9_]+)?=|PORT=[a-z]+://|PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?=)`)

// variables maps environment variables to their keys, including retired keys.
func variables() map[string]string {
	out := map[string]string{}
	for old := range retired() {
		out[variable(old)] = old
	}
	for _, p := range Paths() {
		out[variable(p)] = p
	}
	return out
}

func overrideEnv(c *Config, env []string, warn func(Fault)) []Fault {
	var faults []Fault
	paths := variables()
	for _, kv := range env {
		name, value, _ := strings.Cut(kv, "=")
		if p, ok := paths[name]; ok {
			faults = append(faults, set(c, p, value, name, warn)...)
		}
	}
	return faults
}

// unknownVariables reports variables that begin with HOLDFAST_ and that nothing reads, so that a mistyped one is
// noticed.
func unknownVariables(c *Config, src Sources) []Fault {
	var faults []Fault
	paths, named := variables(), c.namedVariables(src.Arguments)
	for _, kv := range src.Env {
		name, _, _ := strings.Cut(kv, "=")
		short, ours := strings.CutPrefix(name, envPrefix)
		if !ours || paths[name] != "" || slices.Contains(otherVariables(), short) || slices.Contains(named, name) || serviceVariable.MatchString(kv) {
			continue
		}
		problem := "is not the variable of a key: remove it, or see `holdfast config print` for the keys"
		if near := nearest(name, slices.Sorted(maps.Keys(paths))); near != "" {
			problem = fmt.Sprintf("is not the variable of a key; did you mean %s?", near)
		}
		faults = append(faults, Fault{Path: name, Source: "environment", Problem: problem})
	}
	return faults
}

// namedVariables returns the variables that the configuration or an argument names as the place of a key or a URL.
func (c *Config) namedVariables(arguments []string) []string {
	names := []string{c.L1.SubmitterKey.Env, c.L1.ProverKey.Env}
	urls := slices.Concat(c.L1.Endpoints, c.DA.Beacon, []Endpoint{c.DA.AltDA, c.L1.SubmitterKey.Web3Signer, c.L1.SubmitterKey.Clef, c.L1.ProverKey.Web3Signer, c.L1.ProverKey.Clef})
	for _, e := range urls {
		arguments = append(slices.Clip(arguments), string(e))
	}
	for _, a := range arguments {
		for _, found := range reference.FindAllStringSubmatch(a, -1) {
			names = append(names, found[1])
		}
	}
	return names
}

// reference matches a value that names a variable.
var reference = regexp.MustCompile(`env:([A-Za-z0-9_]+)`)

func overrideSet(c *Config, sets []string, warn func(Fault)) []Fault {
	var faults []Fault
	for _, s := range sets {
		path, value, ok := strings.Cut(s, "=")
		if !ok {
			faults = append(faults, Fault{Path: s, Source: "--set", Problem: "must have the form path=value"})
			continue
		}
		faults = append(faults, set(c, path, value, "--set", warn)...)
	}
	return faults
}

// set decodes one overriding value and stores it.
func set(c *Config, path, value, source string, warn func(Fault)) []Fault {
	fault := func(format string, args ...any) []Fault {
		return []Fault{{Path: path, Source: source, Problem: fmt.Sprintf(format, args...)}}
	}
	if now, old := retired()[path]; old {
		if now == "" {
			warn(fault("has no effect: remove it")[0])
			return nil
		}
		warn(fault("is now %s: rename it", now)[0])
		path = now
	}
	if !slices.Contains(Paths(), path) {
		v := reflect.ValueOf(c).Elem()
		if field, ok := fieldByKey(v, path); ok {
			return fault("is a section; set one of its keys: %s", strings.Join(keys(field), ", "))
		}
		if near := nearest(path, Paths()); near != "" {
			return fault("unknown key; did you mean %s?", near)
		}
		return fault("unknown key")
	}
	v := valueAt(c, path)
	if v.Kind() != reflect.Slice && v.Type() != reflect.TypeFor[Key]() {
		_, key := cutLast(path)
		if err := setText(v, key, textfile.Value([]byte(value))); err != nil {
			return fault("%v", err)
		}
		return nil
	}
	file, err := parser.ParseBytes([]byte(value), 0)
	if err != nil || len(file.Docs) != 1 || file.Docs[0].Body == nil || file.Docs[0].Body.Type() == ast.NullType {
		return fault("must have the form of YAML, such as [A, B] or {file: PATH}")
	}
	d := decoder{name: source, config: c, warn: warn, given: map[string]bool{}}
	d.value(file.Docs[0].Body, v, path)
	for i := range d.faults {
		d.faults[i].Source = source
	}
	return d.faults
}
