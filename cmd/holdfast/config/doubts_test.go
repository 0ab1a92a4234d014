package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// warned loads a valid configuration, and returns it with its warnings, one a line.
func warned(t *testing.T, src config.Sources) (c *config.Config, warnings string) {
	t.Helper()
	src.Warn = func(f config.Fault) { warnings += f.String() + "\n" }
	c, err := config.Load(src)
	if err != nil {
		t.Fatal(err)
	}
	return c, warnings
}

func TestADoubtfulFileIsRefused(t *testing.T) {
	const mistyped = "0x90F79BF6EB2C4F870365e785982e1f101e93b906"
	for _, c := range []struct{ text, says string }{
		{"", "(file) (node.yaml): has no keys"},
		{"# later\n", "has no keys"},
		{"---\n", "has no keys"},
		{"rpc:\n", "rpc (node.yaml:1): has no keys"},
		{"l1:\n  quorum:\n", "l1.quorum (node.yaml:2): has no value"},
		{"l1:\n  quorum: 1.9\n", `l1.quorum (node.yaml:2): is "1.9"; must be a whole number`},
		{"sessions:\n  max_sessions: 12.000\n", "(node.yaml:2): is \"12.000\", whose point can separate thousands"},
		{"node:\n  data_dir: /srv/\xe4\xe0\xed\n", "line 2: the file is not text in UTF-8"},
		{"node:\n  data_dir: \u201cdisk\u201d\n", "node.data_dir (node.yaml:2): begins with a quote"},
		{"node:\n  data_dir: disk\u00a0\n", "ends with a space"},
		{"node:\n  id:\u00a0a\n", "(node.yaml:2): has a no-break"},
		{"node:\n\u00a0\u00a0id: a\n", "(node.yaml:2): has a no-break"},
		{"node:\n  id: !!str a\n", "remove the tag"},
		{"core:\n  name: ' a '\n", "ends with a space"},
		{"da:\n  beacon: [http://h\u200b:1]\n", "zero-width space"},
		{"l1:\n  prover_key: {file: \u2018k\u2019}\n", "l1.prover_key.file (node.yaml:2): begins with a quote"},
		{"consistency:\n  accepted_submitters: [" + mistyped + "]\n", "[0] (node.yaml:2): has a mistyped digit"},
		{"checks:\n  interval: 3s\n", "checks (node.yaml:1): unknown key"},
		{"rpc.bind: 127.0.0.1:1\n", `write "rpc:", and "bind:" on the next line`},
	} {
		_, err := config.Load(config.Sources{File: write(t, c.text)})
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%q: want %q, got %v", c.text, c.says, err)
		}
	}
	for _, set := range []string{`node.data_dir="disk"`, "l1.quorum=1.9", "l1.quorum=", "rpc.max_rate=5 # a second"} {
		if _, err := config.Load(config.Sources{Set: []string{set}}); err == nil {
			t.Errorf("%s is accepted", set)
		}
	}
}

func TestPathsStayAsTyped(t *testing.T) {
	for _, name := range []string{"desk\u2019s", "traders\u2019", "a \u201cb\u201d c", "a\u00a0b", "01"} {
		path := write(t, "node:\n  data_dir: "+name+"\n")
		if c, _ := warned(t, config.Sources{File: path}); c.Node.DataDir != filepath.Join(filepath.Dir(path), name) {
			t.Errorf("%q gives %q", name, c.Node.DataDir)
		}
	}
}

// An early release kept its data under the name that it read, and an installer may have made the directory as typed.
func TestAReplicaDoesNotBeginNextToItsData(t *testing.T) {
	for typed, twin := range map[string]string{"desk\u2019s": "desk's", "a\u00a0b": "a b", "01": "1"} {
		path := write(t, "node:\n  data_dir: "+typed+"\n")
		for _, step := range []struct {
			made    string
			refused bool
		}{{twin + "/snapshots", true}, {typed + "/lost+found", true}, {typed + "/snapshots", false}} {
			if err := os.MkdirAll(filepath.Join(filepath.Dir(path), step.made), 0o700); err != nil {
				t.Fatal(err)
			}
			if _, err := config.Load(config.Sources{File: path}); (err != nil) != step.refused {
				t.Errorf("with %q: %v", step.made, err)
			}
		}
	}
}

func TestLeadingZerosAreDecimal(t *testing.T) {
	for _, key := range []string{"l1.daily_budget_gwei", "l1.max_tip_gwei", "rpc.max_rate"} {
		for _, text := range []string{"0100", "+0100", "0_100", "0100.0", "0x64", "0o144"} {
			if got, err := config.PlainValue(key, text); got != "100" {
				t.Errorf("%s: %s is taken as %s, %v", key, text, got, err)
			}
		}
	}
}

func TestAProgramKeyBelowTheGenesisVersionGivesAWarning(t *testing.T) {
	for version, warns := range map[string]bool{"1": true, "2": false, "3": false} {
		_, warnings := warned(t, config.Sources{File: write(t, "zkvm:\n  genesis_version: 2\n"+
			"  proofs: sp1\n  keys: [vk]\n  program: [{version: "+version+", key: '0x"+strings.Repeat("01", 32)+"'}]\n")})
		if strings.Contains(warnings, "no key of program version 2") != warns {
			t.Errorf("with the key of version %s: warnings %q", version, warnings)
		}
	}
}
