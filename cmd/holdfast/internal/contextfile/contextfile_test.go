package contextfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
)

func readText(t *testing.T, text string) (*contextfile.Context, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, contextfile.Name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return contextfile.Read(dir)
}

func TestNumbersAreReadAsInFlags(t *testing.T) {
	const contract = "0x0000000000000000000000000000000000000010"
	for _, id := range []string{"1337", "01337", `"01337"`, "0x539", "1_337", "1337.0"} {
		c, err := readText(t, "# a\n---\nendpoints: &e [a]\nl1: *e\ncontract: "+contract+"\nchain-id: "+id)
		if err != nil || c.ChainID != 1337 || c.Contract != contract {
			t.Errorf("%s: %+v, %v", id, c, err)
		}
	}
}

func TestMalformedContexts(t *testing.T) {
	for text, want := range map[string]string{
		strings.Repeat("[", 100):                    "levels of nesting at line 1",
		strings.Repeat("{a: ", 100):                 "levels of nesting",
		strings.Repeat("- ", 100):                   "levels of nesting",
		strings.Repeat("- a\n", 6000):               "more than 10000",
		"? " + strings.Repeat("a", 300) + " #\n: 1": "a key of more than",
		strings.Repeat("- *a\n", 20):                "aliases",
		"key: &a {file: *a}":                        "nested aliases",
		"key: [&a [x], &b [*a, *a], *b]":            "nested aliases",
		"endpoints: !!str a":                        "without tags",
		"chain-id: 1.5":                             "chain-id must be a whole number",
		"":                                          "endpoints must list",
	} {
		if _, err := readText(t, text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.20q: %v; want %q", text, err, want)
		}
	}
}

// A context is either refused with the name of its file, or is complete.
func FuzzRead(f *testing.F) {
	f.Add("endpoints: [127.0.0.1:7101]\ncredentials: clients/operator\nconfig: node1/holdfast.yaml\n")
	f.Add("endpoints:\n- a:1\nl1: [file:url, &u 'env:U', *u]\nchain-id: 01\ncontract: 0x" + strings.Repeat("12", 20) +
		"\nkey: {keystore: me.json, passphrase: me.txt}\narchive: s3://book\n")
	f.Add("%YAML 1.2\n---\n<<: {endpoints: !!seq [\"a\\u003a1\"]}\nbeacon: ~\n")
	f.Fuzz(func(t *testing.T, text string) {
		first, err := readText(t, text)
		if err != nil {
			if !strings.Contains(err.Error(), contextfile.Name) {
				t.Fatalf("the error names no file: %v", err)
			}
			return
		}
		if len(first.Endpoints) == 0 || first.Credentials != "" && !filepath.IsAbs(first.Credentials) ||
			(len(first.L1) > 0) != (first.ChainID > 0) {
			t.Fatalf("accepted as %+v", first)
		}
	})
}
