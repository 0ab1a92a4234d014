package config_test

import (
	"bytes"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

var update = flag.Bool("update", false, "write deploy/configuration.md")

const pageHead = `# Configuration

Every key of a replica's configuration. ` + "`go generate ./cmd/holdfast/config`" + ` writes this page from the code.

- A replica reads one YAML file (` + "`holdfast node --config FILE`" + `). The environment variable ` + "`HOLDFAST_RPC_BIND`" + ` goes over the file's
  ` + "`rpc.bind`" + `, and ` + "`--set rpc.bind=127.0.0.1:7101`" + ` over both. An unknown key is a fault, an unknown variable a warning.
- What an earlier release accepted still works, with a warning if it should be changed. A replica logs the warnings when it starts,
  and ` + "`holdfast config check`" + ` prints them. Where releases read a value differently, the newer meaning applies.
- Paths and URLs stay as typed. If a path is missing or an empty directory, and an earlier release read it as one that
  is not, that one is used.
- Leave out what you do not change: later releases may have better defaults. ` + "`holdfast config print`" + ` shows the values in force.
- A duration has a unit: ` + "`250ms`, `10s`, `1.5h`, `2d`" + `. Bytes are a number, or have one: ` + "`1GiB`, `500 MB`" + `.
- Relative paths begin at the file's directory.
- Whose is **cluster**: the value is replicated. The first leader's becomes the cluster's. A replica that is configured
  otherwise follows it with a warning; with another chain or contract it does not start. All other values are the replica's own.
- A key that is **live** can be changed while the cluster runs: ` + "`holdfast config set KEY VALUE`" + `. That value is replicated, and goes
  over every replica's file and the first leader's value until ` + "`holdfast config unset KEY`" + `.
`

// deploy/configuration.md matches the code: every key, its unit, its effective default, and its meaning.
func TestConfigurationPage(t *testing.T) {
	docs := comments(t)
	var page bytes.Buffer
	page.WriteString(pageHead)
	defaults := config.Default()
	inForce := defaults.InForce()
	v := reflect.ValueOf(inForce)
	for i := range v.NumField() {
		name := yamlName(v.Type().Field(i))
		fmt.Fprintf(&page, "\n## %s\n\n%s\n\n| key | value | default | whose | meaning |\n| --- | --- | --- | --- | --- |\n", name, sectionText(docs[v.Type().Field(i).Type.Name()]))
		describe(&page, docs, v.Field(i), name)
	}
	path := filepath.Join("..", "..", "..", "deploy", "configuration.md")
	if *update {
		if err := os.WriteFile(path, page.Bytes(), 0o644); err != nil { //nolint:gosec // a page for everybody
			t.Fatal(err)
		}
	}
	there, err := os.ReadFile(path)
	if err != nil || !bytes.Equal(there, page.Bytes()) {
		t.Errorf("%s is not what the code says (%v): run `go generate ./cmd/holdfast/config`", path, err)
	}
	for _, key := range config.Paths() {
		if !bytes.Contains(there, []byte("| `"+key+"` |")) {
			t.Errorf("no row for %s", key)
		}
	}
}

// comments returns the comment of each type and, under TYPE.FIELD, of each field.
func comments(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]string{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			d, ok := n.(*ast.GenDecl)
			if !ok || d.Tok != token.TYPE {
				return true
			}
			spec := d.Specs[0].(*ast.TypeSpec)
			out[spec.Name.Name] = d.Doc.Text()
			if s, ok := spec.Type.(*ast.StructType); ok {
				for _, f := range s.Fields.List {
					for _, field := range f.Names {
						out[spec.Name.Name+"."+field.Name] = f.Doc.Text()
					}
				}
			}
			return false
		})
	}
	return out
}

func yamlName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	return name
}

func describe(page *bytes.Buffer, docs map[string]string, v reflect.Value, path string) {
	for f, value := range v.Fields() {
		if yamlName(f) == "-" {
			continue
		}
		key := path + "." + yamlName(f)
		if value.Kind() == reflect.Struct && f.Type != reflect.TypeFor[config.Key]() {
			describe(page, docs, value, key)
			continue
		}
		scope := "replica"
		if f.Tag.Get("replicated") != "" {
			scope = "**cluster**"
		}
		if slices.Contains(cursor.SettingKeys(), key) {
			scope += ", **live**"
		}
		fmt.Fprintf(page, "| `%s` | %s | %s | %s | %s |\n", key, unit(key, f.Type), defaultText(key, value), scope, fieldText(docs[v.Type().Name()+"."+f.Name], f.Name, v.Type(), path))
	}
}

var sentence = regexp.MustCompile(`^\w+ (is |are )?`)

// fieldText is a field's comment without its Go names.
func fieldText(comment, name string, of reflect.Type, path string) string {
	text := strings.Join(strings.Fields(comment), " ")
	text = sentence.ReplaceAllString(text, "")
	for f := range of.Fields() {
		if f.Name != name {
			text = regexp.MustCompile(`([a-z,;] )`+f.Name+`\b`).ReplaceAllString(text, "${1}`"+path+"."+yamlName(f)+"`")
		}
	}
	return strings.ToUpper(text[:1]) + strings.ReplaceAll(text[1:], "|", `\|`)
}

// sectionText is a type's comment without its name.
func sectionText(comment string) string {
	text := sentence.ReplaceAllString(strings.Join(strings.Fields(comment), " "), "")
	return strings.ToUpper(text[:1]) + text[1:]
}

// unit returns the kind or the unit of a key's value.
func unit(key string, t reflect.Type) string {
	switch {
	case t == reflect.TypeFor[time.Duration]():
		return "duration"
	case t == reflect.TypeFor[config.Key]():
		return "reference"
	case t.Kind() == reflect.Slice:
		return "list"
	case t.Kind() == reflect.Bool:
		return "true, false"
	case t.Kind() == reflect.String:
		return "text"
	case strings.HasSuffix(key, "_bytes"):
		return "bytes"
	case strings.HasSuffix(key, "_byte_rate"):
		return "bytes a second"
	case strings.HasSuffix(key, "_gwei"):
		return "gwei"
	default:
		return "number"
	}
}

// defaultText is a default as people write it, with its unit.
func defaultText(key string, v reflect.Value) string {
	text := fmt.Sprint(v.Interface())
	switch {
	case v.Kind() == reflect.Slice, v.Kind() == reflect.Struct, text == "":
		return "none"
	case text == "0s":
		return "0"
	case v.Type() == reflect.TypeFor[time.Duration]():
		text = regexp.MustCompile(`([hm])0[ms](0s)?$`).ReplaceAllString(text, "$1")
	case strings.HasSuffix(key, "_bytes"), strings.HasSuffix(key, "_byte_rate"):
		text = withByteUnit(v)
	}
	return "`" + text + "`"
}

// withByteUnit spells bytes with the largest unit that leaves a whole number.
func withByteUnit(v reflect.Value) string {
	n := uint64(0)
	if v.CanUint() {
		n = v.Uint()
	} else {
		n = uint64(v.Int())
	}
	units := []string{"", "KiB", "MiB", "GiB"}
	i := 0
	for n > 0 && n%1024 == 0 && i < len(units)-1 {
		n, i = n/1024, i+1
	}
	return fmt.Sprintf("%d%s", n, units[i])
}
