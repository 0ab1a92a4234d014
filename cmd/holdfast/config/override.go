package config

// Environment variables override the file, and flags override both.

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/holdfast-rollup/holdfast/fsm/textfile/yamltext"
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
		"ENDPOINTS", "CREDENTIALS", "CONTEXT",
		"ATTEMPT", "BATCH", "FIRST_BATCH", "HEADER_HASH", "MAX_PROOF_BYTES", "PROGRAM", "PROGRAM_VERSION",
		"PUBLIC_VALUES", "SYSTEM",
		"ANVIL", "BINARY", "BOOK_OUT", "CGROUP", "CHECKOUT", "ETHREX", "EVERY_BYTE", "EXPORTED", "FAILOVER_ROUNDS",
		"FIGURES", "GETH", "GROTH16_KEY", "GROTH16_PROOF", "HELM", "HOSTS_INSIDE", "IMAGE", "L1", "MUTANT",
		"PACKAGE_TIMES", "PEERS_INSIDE", "PIPELINE", "PLANTED", "PROCESS_KEEP", "PROFILE", "PROOF_DIR", "PROVER_FLAGS",
		"PROVER_SP1", "RECONCILIATIONS", "RELEASE", "RUNBOOKS", "RUST_LOAD", "S3", "SCAN_BLOCKS", "SCHEDULE", "SHARED",
		"SIM_SEED", "SIM_SEEDS", "SP1_X86", "TEST_FILE_LIMIT", "TMPFS", "TREE_LEAVES", "TYPESCRIPT", "WEB",
	}
}

// serviceVariable matches the variables that Kubernetes adds for a service whose name begins with holdfast.
var serviceVariable = regexp.MustCompile(`^HOLDFAST_([A-Z0-9_]+_)?(SERVICE_HOST=|SERVICE_PORT(_[A-Z0-9_]+)?=|PORT=[a-z]+://|PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?=)`)

// variables maps environment variables to their keys.
func variables() map[string]string {
	out := map[string]string{}
	for _, p := range Paths() {
		out[variable(p)] = p
	}
	return out
}

func (d *decoder) environment(env []string) {
	paths := variables()
	for _, kv := range env {
		name, value, _ := strings.Cut(kv, "=")
		if p, ok := paths[name]; ok {
			d.override(name, p, value)
		}
	}
}

// checkVariables looks at the variables that begin with HOLDFAST_ and that nothing reads. One that resembles a key is a
// fault, because that key would silently keep another value. Any other may be a deployment's own, and must not keep a
// replica from starting or a guardian from pausing.
func (d *decoder) checkVariables(src Sources) {
	paths, named := variables(), d.config.namedVariables(src.Arguments)
	var known []string // without the prefix, which would make any two names look alike
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		known = append(known, strings.TrimPrefix(name, envPrefix))
	}
	for _, kv := range src.Env {
		name, _, _ := strings.Cut(kv, "=")
		short, ours := strings.CutPrefix(strings.ToUpper(name), envPrefix)
		if !ours || paths[name] != "" || slices.Contains(otherVariables(), short) || slices.Contains(named, name) || serviceVariable.MatchString(kv) {
			continue
		}
		f := Fault{Path: name, Source: "environment"}
		if meant := meantVariable(short, known); meant != "" {
			f.Problem = fmt.Sprintf("is not the variable of a key; did you mean %s? Correct or unset it",
				envPrefix+meant)
			d.faults = append(d.faults, f)
		} else {
			f.Problem = "is not the variable of a key, and is ignored; `holdfast config print` shows the keys"
			d.warn(f)
		}
	}
}

// meantVariable returns the known variable that a name misspells, names without its section, or shares a section with.
// It returns "" if there is none.
func meantVariable(name string, known []string) string {
	if strings.HasSuffix(name, "_KEY") && !strings.HasPrefix(name, "L1_") {
		return "" // a likely place for a secret that only another configuration names
	}
	distance := func(a, b string) int { return cmp.Compare(editDistance(name, a), editDistance(name, b)) }
	if best := slices.MinFunc(known, distance); editDistance(name, best) <= max(2, len(name)/4) {
		return best
	}
	section, _, _ := strings.Cut(name, "_")
	related := slices.DeleteFunc(slices.Clone(known), func(k string) bool {
		own, key, _ := strings.Cut(k, "_")
		return key != name && own != section
	})
	if len(related) == 0 {
		return ""
	}
	return slices.MinFunc(related, distance)
}

// namedVariables returns the variables that the configuration or an argument names as the place of a key or a URL.
func (c *Config) namedVariables(arguments []string) []string {
	var names []string
	urls := slices.Concat(c.L1.Endpoints, c.DA.Beacon, []Endpoint{c.DA.AltDA})
	for _, k := range c.L1.keys() {
		names, urls = append(names, k.Env), append(urls, k.Web3Signer, k.Clef)
	}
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

func (d *decoder) flags(sets []string) {
	for _, s := range sets {
		if path, value, ok := strings.Cut(s, "="); ok {
			d.override("--set", path, value)
		} else {
			d.faults = append(d.faults, Fault{Path: s, Source: "--set", Problem: "must have the form path=value"})
		}
	}
}

// override decodes the value of a variable or a flag, and stores it.
func (d *decoder) override(source, path, value string) {
	d.source, d.inFile = source, false
	if !slices.Contains(Paths(), path) {
		d.fault(nil, path, d.unknownKey(path))
		return
	}
	d.given[path] = source
	var n ast.Node // nil unless the value is YAML
	if file, err := yamltext.Parse(value); err == nil && len(file.Docs) == 1 {
		n = file.Docs[0].Body
	}
	switch v := valueAt(d.config, path); {
	case v.Kind() == reflect.String:
		d.setScalar(nil, v, path, value)
	case v.Kind() != reflect.Slice && v.Type() != reflect.TypeFor[Key]():
		d.setScalar(n, v, path, strings.TrimSpace(value))
	case n == nil || n.Type() == ast.NullType:
		d.fault(n, path, "must have the form of YAML, such as [A, B] or {file: PATH}")
	default:
		d.value(n, v, path)
	}
}

// unknownKey says what is wrong with a path that names no key.
func (d *decoder) unknownKey(path string) string {
	if field, ok := fieldByKey(reflect.ValueOf(d.config).Elem(), path); ok {
		return "is a section; set one of its keys: " + strings.Join(keys(field), ", ")
	}
	if near := nearest(path, Paths()); near != "" {
		return fmt.Sprintf("unknown key; did you mean %s?", near)
	}
	return "unknown key"
}
