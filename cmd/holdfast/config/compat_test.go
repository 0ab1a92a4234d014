package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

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

// A form that a release accepted means the same as its plain form, and gives a warning where the plain form gives none.
func TestFormsOfEarlierReleases(t *testing.T) {
	const account = `"0x3c44cdddb6a900fa2b585dd299e03d12fa4293bc"`
	const submitters = "consistency.accepted_submitters"
	for _, c := range []struct {
		key, form, plain, warning string
		override                  bool
	}{
		{"node.id", "!!str node7", "node7", "node.id (node.yaml:2): is read as in release 0.1.0", false},
		{"node.id", "!!binary bm9kZTc=", "node7", "0.1.0", false},
		{"node.id", "&a ~", "node1", "0.1.0", false},
		{"node.id", "01", `"01"`, "release 0.1.0 read it as 1; put it in quotes", false},
		{"node.id", "1_000", `"1000"`, "is read as 1000", false},
		{"node.id", "&a 1.10", `"1.10"`, "release 0.1.0 read it as 1.1", false},
		{"node.id", "\"node\u200b7\"", "node7", "read as plain ones", false},
		{"node.data_dir", "\u201cdisk\u201d", "disk", "(file) (node.yaml:2): has typographic quotes", false},
		{"da.beacon", "[http://h\u200b:1]", "[http://h:1]", "read as plain ones", false},
		{"node.data_dir", "\"a\n    \u201cb\u201d\"", "a \u201cb\u201d", "0.2.0 replaced", false},
		{"node.shutdown_timeout", "!!str 5s", "5s", "0.1.0", false},
		{"raft.insecure", "!!bool yes", "true", "0.1.0", false},
		{"rpc.max_rate", "0100", "100", "is 100, which release 0.1.0 read as 64", false},
		{"rpc.max_rate", "100.5", "100", "is read as 100", false},
		{"rpc.max_rate", "!!float 7", "7", "is read as 7", false},
		{"checkpoints.batches", `"9007199254740993"`, "9007199254740993", "0.1.0 read as 9007199254740992", false},
		{submitters, "&ours [" + account + "]", "[" + account + "]", "0.1.0", false},
		{submitters, "[&a " + account + ", *a]", "[" + account + ", " + account + "]", "0.1.0", false},
		{submitters, "!!seq [" + account + "]", "[" + account + "]", "0.1.0", false},
		{"rpc.max_rate", "0100", "100", "rpc.max_rate (--set): is 100, which", true},
		{"rpc.max_rate", "5 # a second", "5", "is read as 5", true},
		{submitters, "null", "null", "0.1.0", true},
		{"node.id", `"node7" `, "node7", "took the quotes or spaces around it", true},
	} {
		t.Run(c.key+" "+c.form, func(t *testing.T) {
			file := func(value string) []byte {
				return []byte(strings.Replace(c.key, ".", ":\n  ", 1) + ": " + value + "\n")
			}
			src := config.Sources{File: write(t, string(file(c.plain)))}
			want, warnings := warned(t, src)
			if warnings != "" && !strings.Contains(c.plain, "\u201c") {
				t.Errorf("the plain form: %s", warnings)
			}
			text := file(c.form)
			if c.override {
				text, src.Set = nil, []string{c.key + "=" + c.form}
			}
			if err := os.WriteFile(src.File, text, 0o600); err != nil {
				t.Fatal(err)
			}
			got, warnings := warned(t, src)
			if diff := cmp.Diff(want, got); diff != "" || !strings.Contains(warnings, c.warning) {
				t.Errorf("warnings %q, want %q\n%s", warnings, c.warning, diff)
			}
		})
	}
}

// Typographic characters inside a path stay, however the path is quoted and whatever else the file has.
func TestPathsStayAsTyped(t *testing.T) {
	for _, name := range []string{
		"desk\u2019s", "traders\u2019", "a \u201cb\u201d c", "a\u00a0b\u202fc\u200bd", "a\u00a0#1", "\u201ea\u201c b",
	} {
		for _, layout := range []string{
			"node:\n  data_dir: NAME\n",
			"node:\n  data_dir: \"NAME\" # it\u2019s here\n",
			"node:\n  data_dir: 'NAME'\n",
			"node:\n  data_dir: >-\n    NAME\n",
			"node: {id: \u2018a\u2019, data_dir: NAME}\n",
			"node:\n\u00a0\u00a0id: \u201ca\u201d\n\u00a0\u00a0data_dir:\u00a0\u201cNAME\u201d\u00a0\n",
		} {
			text := strings.Replace(layout, "NAME", name, 1) +
				"l1: {submitter_key: {file: '" + name + "'}}\nda: {archive: 'file:///" + strings.Replace(name, "#", "", 1) + "'}\n"
			path := write(t, text)
			c, warnings := warned(t, config.Sources{File: path})
			want := filepath.Join(filepath.Dir(path), name)
			if c.Node.DataDir != want || c.L1.SubmitterKey.File != want || !strings.Contains(text, c.DA.Archive) {
				t.Errorf("%q gives %q, %q and %q", text, c.Node.DataDir, c.L1.SubmitterKey.File, c.DA.Archive)
			}
			if !strings.Contains(warnings, "release 0.2.0 replaced") {
				t.Errorf("%q: warnings %q", text, warnings)
			}
		}
	}
}

// A replica finds the directory that either release made of its configuration.
func TestExistingDirectoryIsFound(t *testing.T) {
	for _, c := range []struct{ typed, fresh, earlier string }{
		{"desk\u2019s", "desk\u2019s", "desk's"},
		{"\u201cdisk\u201d", "disk", "\u201cdisk\u201d"},
		{"disk\u00a0", "disk", "disk\u00a0"},
		{"01", "01", "1"},
	} {
		path := write(t, "node:\n  data_dir: "+c.typed+"\n")
		for _, name := range []string{c.earlier, c.fresh} { // first only the earlier one exists, then both
			want := filepath.Join(filepath.Dir(path), name)
			if err := os.Mkdir(want, 0o700); err != nil {
				t.Fatal(err)
			}
			got, warnings := warned(t, config.Sources{File: path})
			if got.Node.DataDir != want || !strings.Contains(warnings, "node.data_dir (node.yaml:2)") {
				t.Errorf("%q opens %q, want %q; warnings %q", c.typed, got.Node.DataDir, want, warnings)
			}
		}
	}
}

// An installer may have made the directory as typed, while a release kept its data under the name that it read.
func TestEmptyDirectoryDoesNotHideTheData(t *testing.T) {
	for _, inTyped := range []string{"", "lost+found"} {
		path := write(t, "node:\n  data_dir: desk\u2019s\n")
		typed, want := filepath.Join(filepath.Dir(path), "desk\u2019s"), filepath.Join(filepath.Dir(path), "desk's")
		for _, dir := range []string{filepath.Join(typed, inTyped), filepath.Join(want, "snapshots")} {
			if err := os.MkdirAll(dir, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		if got, _ := warned(t, config.Sources{File: path}); got.Node.DataDir != want {
			t.Errorf("opens %q, want %q", got.Node.DataDir, want)
		}
	}
}

func TestTipCapBelowAChosenFeeCapGivesAWarning(t *testing.T) {
	path := write(t, saved)
	for set, want := range map[string]bool{
		"l1.quorum=1": false, "l1.max_fee_gwei=200": true, "l1.max_fee_gwei=50": false,
		"l1.max_fee_gwei=200 l1.max_tip_gwei=50": false,
	} {
		c, warnings := warned(t, config.Sources{File: path, Set: strings.Fields(set)})
		if c.L1.MaxTipGwei != 50 || strings.Contains(warnings, "tips are capped at 50 gwei") != want {
			t.Errorf("%s: cap %d, warnings %q", set, c.L1.MaxTipGwei, warnings)
		}
	}
}

// A setting reaches every replica at once, and nobody would see a warning about it.
func TestSettingsTakeNoFormOfTheFirstRelease(t *testing.T) {
	for _, text := range []string{"!!float 7", "100.5"} {
		if got, err := config.PlainValue("l1.daily_budget_gwei", text); err == nil {
			t.Errorf("%s is taken as %s", text, got)
		}
	}
}

func TestLeadingZerosAreDecimal(t *testing.T) {
	for _, key := range []string{"l1.daily_budget_gwei", "l1.max_tip_gwei", "rpc.max_rate"} {
		for _, text := range []string{"0100", `"0100"`, "+0100", "0_100", "0100.0", "0x64", "0o144"} {
			if got, err := config.PlainValue(key, text); got != "100" {
				t.Errorf("%s: %s is taken as %s, %v", key, text, got, err)
			}
		}
	}
}

// A file or a key that says nothing is valid, but probably not what its author meant.
func TestNothingGivenIsAWarning(t *testing.T) {
	for text, want := range map[string]string{
		"":                    "(file) (node.yaml): has no keys",
		"# later\n":           "(file) (node.yaml): has no keys",
		"---\n":               "(file) (node.yaml): has no keys",
		"node:\n  cluster:\n": "node.cluster (node.yaml:2): has no value",
		"rpc:\n":              "rpc (node.yaml:1): has no keys",
	} {
		if _, warnings := warned(t, config.Sources{File: write(t, text)}); !strings.Contains(warnings, want) {
			t.Errorf("%q: warnings %q, want %q", text, warnings, want)
		}
	}
	_, err := config.Load(config.Sources{File: write(t, "rpc.bind: 127.0.0.1:1\n")})
	if err == nil || !strings.Contains(err.Error(), `write "rpc:", and "bind:" on the next line`) {
		t.Errorf("a dotted key: %v", err)
	}
}

func TestWrongChecksumIsAWarning(t *testing.T) {
	const address = "0x90F79BF6EB2C4F870365e785982e1f101e93b906"
	c, warnings := warned(t, config.Sources{File: write(t, strings.ReplaceAll(`
l1:
  endpoints: [http://127.0.0.1:8545]
  chain_id: 1337
  contract: "ADDRESS"
  submitter_key: {clef: "http://127.0.0.1:1", account: "ADDRESS"}
  prover_key: {clef: "http://127.0.0.1:2", account: "ADDRESS"}
consistency: {accepted_submitters: ["ADDRESS"]}
da: {archive: "file:///archive"}
`, "ADDRESS", address))})
	if got := c.ContractAddress(); got[0] != 0x90 || strings.Count(warnings, "EIP-55") != 4 {
		t.Errorf("the contract is %x, with the warnings\n%s", got, warnings)
	}
}

// The proofs runbook of 0.2.0 appends a section with the key of version 1 to what `holdfast init` wrote.
func TestAppendedProofsSection(t *testing.T) {
	for version, warns := range map[string]bool{"1": true, "2": false, "3": false} {
		c, warnings := warned(t, config.Sources{File: write(t, "zkvm:\n  genesis_version: 2\n"+
			"zkvm:\n  proofs: sp1\n  keys: [vk]\n"+
			"  program: [{version: "+version+", key: '0x"+strings.Repeat("01", 32)+"'}]\n")})
		if c.ZKVM.GenesisVersion != 2 || strings.Contains(warnings, "no key of program version 2") != warns {
			t.Errorf("with the key of version %s: %+v, warnings %q", version, c.ZKVM, warnings)
		}
	}
}
