package main

// Everything in deploy/ that starts a replica must name commands and configurations that this program accepts.
// `make test-deploy` tries the same files with the real tools.

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/goccy/go-yaml"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

func readDeploy(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(root, "deploy", filepath.FromSlash(name)))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestUnitStartsAReplica(t *testing.T) {
	lines := regexp.MustCompile(`(?m)^ExecStart=/usr/bin/holdfast (.*)$`).FindSubmatch(readDeploy(t, "systemd/holdfast@.service"))
	if lines == nil {
		t.Fatal("no ExecStart")
	}
	if problem := unknownPart(allCommands(), strings.Fields(string(lines[1]))); problem != "" {
		t.Errorf("%s: %s", lines[1], problem)
	}
}

func TestComposeStartsACluster(t *testing.T) {
	var file struct {
		Services map[string]struct {
			Image   string   `yaml:"image"`
			Command []string `yaml:"command"`
		} `yaml:"services"`
	}
	if err := yaml.UnmarshalWithOptions(readDeploy(t, "compose/compose.yaml"), &file, yaml.AllowDuplicateMapKey()); err != nil {
		t.Fatal(err)
	}
	ours := 0
	for name, s := range file.Services {
		if strings.Contains(s.Image, "HOLDFAST_IMAGE") {
			ours++
			if problem := unknownPart(allCommands(), s.Command); problem != "" {
				t.Errorf("%s: %s: %s", name, s.Command, problem)
			}
		}
	}
	if ours != 4 {
		t.Errorf("%d services run holdfast, want init and three replicas", ours)
	}
}

// chart renders the Helm chart with text/template, and returns its objects by kind.
func chart(t *testing.T, given map[string]any) (map[string][]map[string]any, error) {
	t.Helper()
	var values, about map[string]any
	if err := errors.Join(yaml.Unmarshal(readDeploy(t, "chart/values.yaml"), &values), yaml.Unmarshal(readDeploy(t, "chart/Chart.yaml"), &about)); err != nil {
		t.Fatal(err)
	}
	tpl := template.New("chart").Option("missingkey=error")
	tpl.Funcs(helmFunctions(tpl))
	files, err := filepath.Glob(filepath.Join(root, "deploy", "chart", "templates", "*"))
	if err != nil || len(files) < 5 {
		t.Fatalf("templates: %v, %v", files, err)
	}
	for _, f := range files {
		name := filepath.Base(f)
		template.Must(tpl.New("chart/templates/" + name).Parse(string(readDeploy(t, "chart/templates/"+name))))
	}
	data := map[string]any{
		"Values": merge(values, given), "Chart": map[string]any{"AppVersion": about["appVersion"]},
		"Release": map[string]any{"Name": "book", "Namespace": "rollup", "Service": "Helm"}, "Template": map[string]any{"BasePath": "chart/templates"},
	}
	kinds := map[string][]map[string]any{}
	for _, f := range files {
		var text bytes.Buffer
		if err := tpl.ExecuteTemplate(&text, "chart/templates/"+filepath.Base(f), data); err != nil {
			return nil, err
		}
		if filepath.Ext(f) != ".yaml" {
			continue
		}
		for document := range strings.SplitSeq(text.String(), "\n---\n") {
			var object map[string]any
			if err := yaml.Unmarshal([]byte(document), &object); err != nil {
				t.Fatalf("%s: %v\n%s", f, err, document)
			}
			kind := fmt.Sprint(object["kind"])
			kinds[kind] = append(kinds[kind], object)
		}
	}
	return kinds, nil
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
		"fromYaml": func(text string) (out map[string]any, err error) { return out, yaml.Unmarshal([]byte(text), &out) },
		"toJson":   func(v any) (string, error) { b, err := json.Marshal(v); return string(b), err },
		"toYaml":   toYAML,
		"until": func(n int) (out []int) {
			for i := range n {
				out = append(out, i)
			}
			return out
		},
		"nindent": func(n int, text string) string {
			return "\n" + strings.Repeat(" ", n) + strings.ReplaceAll(text, "\n", "\n"+strings.Repeat(" ", n))
		},
		"empty": empty, "int": number, "int64": number, "mustMergeOverwrite": merge,
		"list":      func(items ...any) []any { return items },
		"has":       func(item any, items []any) bool { return slices.Contains(items, item) },
		"quote":     func(v any) string { return fmt.Sprintf("%q", fmt.Sprint(v)) },
		"fail":      func(text string) (string, error) { return "", errors.New(text) },
		"sha256sum": func(text string) string { sum := sha256.Sum256([]byte(text)); return hex.EncodeToString(sum[:]) },
	}
}

// Each configuration that the chart writes is one that the replica accepts, and later replicas wait for their invitation.
func TestChartConfiguresReplicas(t *testing.T) {
	l1 := map[string]any{"endpoints": []any{"https://l1.example"}, "contract": "0x" + strings.Repeat("11", 20), "keysSecret": "keys", "chainId": 1337}
	for name, given := range map[string]map[string]any{
		"bucket":          {"archive": map[string]any{"url": "s3://b?region=eu-west-1"}},
		"volume, L1":      {"archive": map[string]any{"claim": "c"}, "l1": l1, "serviceMonitor": map[string]any{"enabled": true}},
		"five, plaintext": {"archive": map[string]any{"claim": "c"}, "replicas": 5, "tls": map[string]any{"enabled": false}},
		"own keys":        {"archive": map[string]any{"claim": "c"}, "config": map[string]any{"batches": map[string]any{"max_age": "2s"}}},
	} {
		kinds, err := chart(t, given)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		files, _ := kinds["ConfigMap"][0]["data"].(map[string]any)
		replicas := 3
		if given["replicas"] != nil {
			replicas = 5
		}
		if len(files) != replicas || len(kinds["StatefulSet"]) != 1 || len(kinds["PodDisruptionBudget"]) != 1 || len(kinds["NetworkPolicy"]) != 1 {
			t.Errorf("%s: %d configurations, and %v", name, len(files), slices.Sorted(maps.Keys(kinds)))
		}
		for i := range replicas {
			id := fmt.Sprintf("book-%d", i)
			path := filepath.Join(t.TempDir(), id+".yaml")
			if err := os.WriteFile(path, []byte(fmt.Sprint(files[id+".yaml"])), 0o600); err != nil {
				t.Fatal(err)
			}
			cfg, err := config.Load(config.Sources{File: path})
			if err != nil {
				t.Errorf("%s: %s: %v", name, id, err)
				continue
			}
			if cfg.Node.ID != id || cfg.Raft.Join != (i >= 3) || len(cfg.Raft.Peers) != replicas {
				t.Errorf("%s: %s: %+v, %+v", name, id, cfg.Node, cfg.Raft)
			}
		}
	}
	for want, given := range map[string]map[string]any{
		"archive":             {},
		"replicas must be":    {"archive": map[string]any{"claim": "c"}, "replicas": 4},
		"l1.contract must be": {"archive": map[string]any{"claim": "c"}, "l1": map[string]any{"endpoints": []any{"https://l1.example"}}},
	} {
		if _, err := chart(t, given); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
