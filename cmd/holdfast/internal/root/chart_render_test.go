package root

// The tests render the chart with the helm that HOLDFAST_HELM names, as `make test-full` does. `make test` needs only
// Go, so without it they use text/template, with those of Helm's functions that the chart calls.

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/goccy/go-yaml"
)

// release is the chart's objects for the release "book" in the namespace "rollup", as YAML, by kind.
type release map[string]string

// decode reads the object of a kind.
func (r release) decode(t *testing.T, kind string, into any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(r[kind]), into); err != nil || r[kind] == "" {
		t.Fatalf("%s: %v\n%s", kind, err, r[kind])
	}
}

// render renders the chart with these files of values, each given as its text.
func render(t *testing.T, upgrade bool, values ...string) (release, error) {
	t.Helper()
	with := renderWithGo
	if os.Getenv("HOLDFAST_HELM") != "" {
		with = renderWithHelm
	}
	text, err := with(t, upgrade, values)
	if err != nil {
		return nil, err
	}
	r := release{}
	for document := range strings.SplitSeq(text, "\n---\n") {
		var object struct{ Kind string }
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatalf("%v\n%s", err, document)
		}
		r[object.Kind] = document
	}
	return r, nil
}

func renderWithHelm(t *testing.T, upgrade bool, values []string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Getenv("HOLDFAST_HELM"), "template", "book",
		filepath.Join(root, "deploy", "chart"),
		"--namespace", "rollup", fmt.Sprint("--is-upgrade=", upgrade))
	for _, text := range values {
		file := filepath.Join(t.TempDir(), "values.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd.Args = append(cmd.Args, "--values", file)
	}
	var refusal bytes.Buffer
	cmd.Stderr = &refusal
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, &refusal)
	}
	return string(out), nil
}

func renderWithGo(t *testing.T, upgrade bool, values []string) (string, error) {
	t.Helper()
	merged := map[string]any{}
	for _, text := range append([]string{string(readDeploy(t, "chart/values.yaml"))}, values...) {
		var given map[string]any
		if err := yaml.Unmarshal([]byte(text), &given); err != nil {
			t.Fatal(err)
		}
		merged = merge(merged, given)
	}
	tpl := template.New("chart").Option("missingkey=zero") // as Helm does
	files, err := filepath.Glob(filepath.Join(root, "deploy", "chart", "templates", "*"))
	if err == nil {
		_, err = tpl.Funcs(helmFunctions(tpl)).ParseFiles(files...)
	}
	if err != nil {
		t.Fatal(err)
	}
	template.Must(tpl.AddParseTree("templates/config.yaml", tpl.Lookup("config.yaml").Tree)) // included by its path
	data := map[string]any{
		"Values": merged, "Chart": map[string]any{"AppVersion": "latest"},
		"Template": map[string]any{"BasePath": "templates"},
		"Release":  map[string]any{"Name": "book", "Namespace": "rollup", "Service": "Helm", "IsUpgrade": upgrade},
	}
	var documents []string
	for _, f := range files {
		var text strings.Builder
		if err := tpl.ExecuteTemplate(&text, filepath.Base(f), data); err != nil {
			return "", err
		}
		if filepath.Ext(f) == ".yaml" {
			documents = append(documents, text.String())
		}
	}
	return strings.Join(documents, "\n---\n"), nil
}

// merge puts b over a, key by key.
func merge(a, b map[string]any) map[string]any {
	out := maps.Clone(a)
	for k, v := range b {
		if below, ok := out[k].(map[string]any); ok {
			if above, ok := v.(map[string]any); ok {
				v = merge(below, above)
			}
		}
		out[k] = v
	}
	return out
}

func helmFunctions(tpl *template.Template) template.FuncMap {
	empty := func(v any) bool { truth, _ := template.IsTrue(v); return !truth }
	number := func(v any) int { var n int; _, _ = fmt.Sscan(fmt.Sprint(v), &n); return n }
	toYAML := func(v any) (string, error) {
		b, err := yaml.Marshal(v)
		return strings.TrimSuffix(string(b), "\n"), err
	}
	return template.FuncMap{
		"include": func(name string, data any) (string, error) {
			var b strings.Builder
			err := tpl.ExecuteTemplate(&b, name, data)
			return b.String(), err
		},
		"default": func(otherwise, v any) any {
			if empty(v) {
				return otherwise
			}
			return v
		},
		"dict": func(pairs ...any) map[string]any {
			out := map[string]any{}
			for pair := range slices.Chunk(pairs, 2) {
				out[pair[0].(string)] = pair[1]
			}
			return out
		},
		"fromYaml": func(text string) (out map[string]any, err error) {
			err = yaml.Unmarshal([]byte(text), &out)
			return out, err
		},
		"toJson": func(v any) (string, error) { b, err := json.Marshal(v); return string(b), err },
		"toYaml": toYAML,
		"until": func(n int) (out []int) {
			for i := range n {
				out = append(out, i)
			}
			return out
		},
		"nindent": func(n int, text string) string {
			return "\n" + strings.Repeat(" ", n) + strings.ReplaceAll(text, "\n", "\n"+strings.Repeat(" ", n))
		},
		"lookup":    func(...string) map[string]any { return nil }, // as in `helm template`, which asks no cluster
		"regexFind": func(pattern, text string) string { return regexp.MustCompile(pattern).FindString(text) },
		"empty":     empty, "int": number, "int64": number, "mustMergeOverwrite": merge,
		"list":      func(items ...any) []any { return items },
		"has":       func(item any, items []any) bool { return slices.Contains(items, item) },
		"quote":     func(v any) string { return fmt.Sprintf("%q", fmt.Sprint(v)) },
		"fail":      func(text string) (string, error) { return "", errors.New(text) },
		"sha256sum": func(text string) string { sum := sha256.Sum256([]byte(text)); return hex.EncodeToString(sum[:]) },
	}
}
