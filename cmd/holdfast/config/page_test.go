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

var update = flag.Bool("update", false, "write deploy/manual/reference/configuration.md")

const pagePath = "../../../deploy/manual/reference/configuration.md"

// readPage returns the page, and its part before the first section, which is not generated.
func readPage(t *testing.T) (whole, head string) {
	t.Helper()
	text, err := os.ReadFile(pagePath)
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ = strings.Cut(string(text), "\n## node\n")
	return string(text), head
}

func TestExampleOfThePageLoads(t *testing.T) {
	_, head := readPage(t)
	_, example, _ := strings.Cut(head, "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	file := filepath.Join(t.TempDir(), "holdfast.yaml")
	if err := os.WriteFile(file, []byte(example), 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err := config.Load(config.Sources{File: file}); err != nil || !c.L1.SubmitterKey.Given() {
		t.Errorf("the example is refused, or names no key: %v", err)
	}
}

// deploy/manual/reference/configuration.md matches the code: every key, its unit, its effective default, and its
// meaning.
func TestConfigurationPage(t *testing.T) {
	docs := comments(t)
	var page bytes.Buffer
	there, head := readPage(t)
	page.WriteString(head)
	defaults := config.Default()
	inForce := defaults.InForce()
	v := reflect.ValueOf(inForce)
	for i := range v.NumField() {
		name := yamlName(v.Type().Field(i))
		fmt.Fprintf(&page, "\n## %s\n\n%s\n\n| key | value | default | whose | meaning |\n| --- | --- | --- | --- | --- |\n", name, sectionText(docs[v.Type().Field(i).Type.Name()]))
		describe(&page, docs, v.Field(i), name)
	}
	if *update {
		there = page.String()
		if err := os.WriteFile(pagePath, page.Bytes(), 0o644); err != nil { //nolint:gosec // a page for everybody
			t.Fatal(err)
		}
	}
	if there != page.String() {
		t.Errorf("%s is not what the code says: run `go generate ./cmd/holdfast/config`", pagePath)
	}
	for _, key := range config.Paths() {
		if !strings.Contains(there, "| `"+key+"` |") {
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
