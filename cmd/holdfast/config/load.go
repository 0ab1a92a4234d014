package config

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Fault is one fault of a configuration, at the path of a key.
type Fault struct {
	// Path is the key, such as "rpc.bind" or "raft.peers[1].id".
	Path string
	// Source is the origin of the value: "file.yaml:3", "HOLDFAST_RPC_BIND", "--set".
	Source string
	// Problem says what is wrong and how to correct it.
	Problem string
}

func (f Fault) String() string {
	if f.Source == "" {
		return f.Path + ": " + f.Problem
	}
	return f.Path + " (" + f.Source + "): " + f.Problem
}

// FaultsError lists all faults of a configuration.
type FaultsError struct{ Faults []Fault }

func (e *FaultsError) Error() string {
	lines := make([]string, 0, len(e.Faults)+1)
	lines = append(lines, fmt.Sprintf("the configuration has %d fault(s):", len(e.Faults)))
	for _, f := range e.Faults {
		lines = append(lines, "  "+f.String())
	}
	return strings.Join(lines, "\n")
}

// Sources are the inputs of Load. Later ones override earlier ones.
type Sources struct {
	// File is the path of the YAML file; empty for none.
	File string
	// Env is the environment, in the form of os.Environ.
	Env []string
	// Set are the "path=value" texts of flags.
	Set []string
	// Arguments are the arguments of the command. If one of them names a variable as env:NAME, this variable is not a
	// mistyped key.
	Arguments []string
	// Warn is called with each key or variable that does no harm but may be a mistake. It may be nil.
	Warn func(Fault)
}

// maxFile is far above the size of a configuration, which is a few kilobytes.
const maxFile = 1 << 20

// Load reads the configuration and validates it. If it has faults, the error is a *FaultsError with all of them.
func Load(src Sources) (*Config, error) {
	c := Default()
	dir, err := filepath.Abs(filepath.Dir(src.File)) // the working directory if there is no file
	if err != nil {
		return nil, fmt.Errorf("find the configuration's directory: %w", err)
	}
	d := newDecoder(&c, dir, src.Warn)
	if src.File != "" {
		text, err := textfile.Read(src.File, maxFile)
		if err != nil {
			return nil, fmt.Errorf("read configuration: %w", err)
		}
		d.file(filepath.Base(src.File), string(text))
	}
	d.dropUnchosen()
	d.environment(src.Env)
	d.flags(src.Set)
	d.checkVariables(src)
	d.checkChecksums()
	d.warnOfMissingProgram()
	d.takeChainDefaults()
	c.Rebase(dir)
	faults := d.faults
	if invalid, ok := errors.AsType[*FaultsError](c.Validate()); ok {
		faults = append(faults, withoutRepeats(invalid.Faults, faults)...)
	}
	for i, f := range faults {
		faults[i].Source = cmp.Or(f.Source, d.given[f.Path])
	}
	if len(faults) > 0 {
		return nil, &FaultsError{Faults: faults}
	}
	return &c, nil
}

// withoutRepeats drops faults of keys that already failed to decode.
func withoutRepeats(found, known []Fault) []Fault {
	return slices.DeleteFunc(found, func(f Fault) bool {
		return slices.ContainsFunc(known, func(k Fault) bool { return k.Path == f.Path })
	})
}

// Paths returns all keys, in the order of the structs.
func Paths() []string {
	var out []string
	var walk func(v reflect.Value, path string)
	walk = func(v reflect.Value, path string) {
		for i, k := range keys(v) {
			if f := v.Field(i); isSection(f) {
				walk(f, join(path, k))
			} else {
				out = append(out, join(path, k))
			}
		}
	}
	walk(reflect.ValueOf(Config{}), "")
	return out
}

// isSection reports whether v is a group of keys, not a value.
func isSection(v reflect.Value) bool {
	return v.Kind() == reflect.Struct && v.Type() != reflect.TypeFor[Key]()
}

// keys returns the keys of a section's fields. Fields without a key stand last.
func keys(v reflect.Value) []string {
	var out []string
	for f := range v.Type().Fields() {
		if key, _, _ := strings.Cut(f.Tag.Get("yaml"), ","); key != "-" {
			out = append(out, key)
		}
	}
	return out
}

func fieldByKey(v reflect.Value, key string) (reflect.Value, bool) {
	i := slices.Index(keys(v), key)
	if i < 0 {
		return reflect.Value{}, false
	}
	return v.Field(i), true
}

// valueAt returns the value of an existing key.
func valueAt(c *Config, path string) reflect.Value {
	v := reflect.ValueOf(c).Elem()
	for key := range strings.SplitSeq(path, ".") {
		v, _ = fieldByKey(v, key)
	}
	return v
}

func join(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}
