package config_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"golang.org/x/text/encoding/unicode"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

const saved = `# a replica
node:
  id: node2
raft:
  bind: "127.0.0.1:7002"
  heartbeat_timeout: 250ms
  peers:
    - id: node2
      address: 127.0.0.1:7002
      rpc_address: 127.0.0.1:7102
disk:
  reserve_bytes: 1073741824
l1:
  endpoints:
    - http://127.0.0.1:8545
  contract: "0x0102030405060708090a0b0c0d0e0f1011121314"
`

// A configuration means the same however an editor saves it and whichever way its values are written.
func TestFilesAsPeopleSaveThem(t *testing.T) {
	dir := t.TempDir()
	load := func(text string) (*config.Config, error) {
		path := filepath.Join(dir, "node.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return config.Load(config.Sources{File: path})
	}
	want, err := load(saved)
	if err != nil {
		t.Fatal(err)
	}
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(saved)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"Windows line ends":   strings.ReplaceAll(saved, "\n", "\r\n"),
		"old Mac line ends":   strings.ReplaceAll(saved, "\n", "\r"),
		"byte order mark":     "\ufeff" + saved,
		"UTF-16":              utf16,
		"no line end":         strings.TrimSuffix(saved, "\n"),
		"document marker":     "---\n" + saved,
		"a unit":              strings.Replace(saved, "1073741824", "1GiB", 1),
		"a unit behind space": strings.Replace(saved, "1073741824", "1024 MiB", 1),
		"bytes in words":      strings.Replace(saved, "1073741824", "1073741.824 kB", 1),
		"a number in quotes":  strings.Replace(saved, "1073741824", `"1073741824"`, 1),
		"a duration in words": strings.Replace(saved, "250ms", "0.25 seconds", 1),
		"an address unquoted": strings.Replace(saved, `"0x0102030405060708090a0b0c0d0e0f1011121314"`, "0x0102030405060708090a0b0c0d0e0f1011121314", 1),
		"a list of one":       strings.Replace(saved, "endpoints:\n    - http", "endpoints: http", 1),
	} {
		if text == saved {
			t.Fatalf("%s changes nothing", name)
		}
		got, err := load(text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// A fault in a file names its key or its line, and says how to correct it.
func TestFaultsSayWhatToDo(t *testing.T) {
	for text, says := range map[string]string{
		"rpc:\n\tbind: 127.0.0.1:1\n":                            "node.yaml:2): line 2 is indented with a tab; use spaces",
		"rpc:\n  max_rate: 1\n   max_streams: 5\n":               "the keys of a section begin in one column",
		"rpc:\nmax_rate: 5\n":                                    "max_rate (node.yaml:2): unknown key; it stands below rpc, indented by two spaces",
		"rpc:\n  max-rate: 5\n":                                  "did you mean max_rate?",
		"RPC:\n  max_rate: 5\n":                                  "did you mean rpc?",
		"rpc:\n  max_rate=5\n":                                   "each with a colon and a space behind it",
		"zkvm: {lease: 1s}\nzkvm: {lease: 2s}\n":                 "zkvm (node.yaml:2): is given twice",
		"zkvm: {genesis_version: 2}\nzkvm: {genesis_version: 1}": "zkvm (node.yaml:2): is given twice",
		"rpc:\n  max_rate: 5\n  max_rate: 6\n":                   "rpc.max_rate (node.yaml:3): is given twice; line 2 has it too",
		"rpc:\n  max_rate: 5\nlog: {}\nrpc:\n  max_streams: 5\n": "rpc (node.yaml:4): is given twice; line 1 has it too",
		"l1:\n  daily_budget_gwei: 5.5\n":                        `l1.daily_budget_gwei (node.yaml:2): is "5.5"; must be a whole number, such as 1000`,
		"da:\n  beacon: !!str 5\n":                               "must be a list",
		"l1:\n  prover_key: &a [*a]\n":                           "a key is never written here",
		"l1: " + strings.Repeat("[", 100):                        "levels of nesting",
		"node:\n  id: &a x\n  cluster: *a\n":                     "not an alias",
		"rpc:\n  max_rate: 5 MB\n":                               `is "5 MB"; must be a whole number`,
		"rpc:\n  max_streams: 5000000000\n":                      "must be 0 to 4294967295",
		"disk:\n  reserve_bytes: one GB\n":                       "must be a number of bytes, such as 1073741824, or with a unit, such as 1GiB",
		"disk:\n  reserve_bytes: 1G\n":                           `is "1G", which can mean 1GB or 1GiB`,
		"disk:\n  reserve_bytes: 1,000,000\n":                    "must be a number of bytes",
		"disk:\n  reserve_bytes: 1e999\n":                        "must be a number of bytes",
		"raft:\n  stall_limit: 5\n":                              `is "5"; must be a duration with its unit, such as 250ms, 10s, 1.5h or 2d`,
		"raft:\n  stall_limit: 5 parsecs\n":                      "must be a duration",
		"raft:\n  join: maybe\n":                                 `is "maybe"; must be true or false`,
		"raft:\n  bind: [127.0.0.1:1]\n":                         "must be one value",
		"l1:\n  endpoints: http://a, http://b\n":                 "must be a list: write [A, B]",
		"PK\x03\x04\x00":                                         "not text in UTF-8",
	} {
		_, err := config.Load(config.Sources{File: write(t, text)})
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: want %q, got %v", text, says, err)
		}
	}
}

// Durations and numbers of bytes are read correctly in each unit.
func TestUnits(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"250ms": 250 * time.Millisecond, "5 s": 5 * time.Second, "1.5h": 90 * time.Minute, "1h 30 min": 90 * time.Minute, "2 Days": 48 * time.Hour,
		"0": 0, "0.5 s": 500 * time.Millisecond, "1m30s": 90 * time.Second, "10 seconds": 10 * time.Second, "100 us": 100 * time.Microsecond,
	} {
		c, err := config.Load(config.Sources{Set: []string{"raft.snapshot_interval=" + text}})
		if err != nil || c.Raft.SnapshotInterval != want {
			t.Errorf("%q: %v", text, err)
		}
	}
	for text, want := range map[string]uint64{
		"1GiB": 1 << 30, "1 GB": 1e9, "1.5 GiB": 3 << 29, "2TiB": 2 << 40, "2e9": 2e9, "2Gi": 2 << 30, "3000000 kb": 3e9, "1073741824 bytes": 1 << 30, "0x40000000": 1 << 30,
	} {
		c, err := config.Load(config.Sources{Env: []string{"HOLDFAST_DISK_LOG_BUDGET_BYTES=" + text}})
		if err != nil || c.Disk.LogBudgetBytes != want {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// A misspelt HOLDFAST_ variable is a fault. A deployment's own gives a warning, and one of a command or of
// Kubernetes none.
func TestUnknownVariable(t *testing.T) {
	for name, says := range map[string]string{
		"HOLDFAST_RPC_BNID":  "HOLDFAST_RPC_BNID (environment): is not the variable of a key; did you mean HOLDFAST_RPC_BIND?",
		"HOLDFAST_LOGLEVEL":  "did you mean HOLDFAST_LOG_LEVEL?",
		"HOLDFAST_RPC_PORT":  "not the variable of a key",
		"HOLDFAST_QUORUM":    "did you mean HOLDFAST_L1_QUORUM?",
		"HOLDFAST_l1_quorum": "did you mean HOLDFAST_L1_QUORUM?",
		"HOLDFAST_LI_QUOROM": "did you mean HOLDFAST_L1_QUORUM?",
	} {
		_, err := config.Load(config.Sources{Env: []string{name + "=1"}})
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, name := range []string{"HOLDFAST_HOME", "HOLDFAST_VERSION", "HOLDFAST_OWNER_KEY", "HOLDFAST_SUBMITTER_KEY"} {
		_, warnings := warned(t, config.Sources{Env: []string{name + "=1"}})
		if !strings.Contains(warnings, "is ignored") {
			t.Errorf("%s: %q", name, warnings)
		}
	}
	path := write(t, "l1: {submitter_key: {env: HOLDFAST_MY_KEY}}\nda: {altda: 'env:HOLDFAST_ALTDA_URL'}\n")
	env := []string{
		"HOLDFAST_MY_KEY=1", "HOLDFAST_ALTDA_URL=1", "HOLDFAST_ENDPOINTS=1", "HOLDFAST_CREDENTIALS=1",
		"HOLDFAST_SERVICE_HOST=10.0.0.1", "HOLDFAST_RPC_SERVICE_PORT_GRPC=7101", "HOLDFAST_RPC_PORT=tcp://10.0.0.1:7101", "HOLDFAST_PORT_7101_TCP_ADDR=10.0.0.1",
	}
	src := config.Sources{File: path, Env: append(env, "HOLDFAST_MY_L1=1"), Arguments: []string{"--l1=env:HOLDFAST_MY_L1"}}
	if _, warnings := warned(t, src); warnings != "" {
		t.Error(warnings)
	}
}

// A written file holds only the values that differ from the defaults, and still works after its directory is moved.
func TestFileHoldsDifferences(t *testing.T) {
	root := t.TempDir()
	dir := filepath.Join(root, "a", "node1")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	c := config.Default()
	c.Node.DataDir, c.DA.Archive = filepath.Join(dir, "data"), filepath.Join(root, "a", "archive")
	c.L1.SubmitterKey.File, c.L1.ProverKey.File = filepath.Join(root, "a", "s.key"), "/elsewhere/p.key"
	c.L1.Endpoints, c.L1.Contract = []config.Endpoint{"https://h/secret"}, "0x"+strings.Repeat("01", 20)
	file := c.Portable(dir, filepath.Join(root, "a"))
	text, err := file.FileYAML()
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"node:", "id: node1", "l1:", "endpoints:", "- https://h/secret", "contract:", "submitter_key:", "file: ../s.key", "prover_key:", "file: /elsewhere/p.key", "da:", "archive: ../archive"}
	var got []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "contract:") {
			line = "contract:"
		}
		got = append(got, line)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the file holds:\n%s", text)
	}
	if err = os.WriteFile(filepath.Join(dir, "holdfast.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err = os.Rename(filepath.Join(root, "a"), filepath.Join(root, "b")); err != nil {
		t.Fatal(err)
	}
	moved, err := config.Load(config.Sources{File: filepath.Join(root, "b", "node1", "holdfast.yaml")})
	if err != nil {
		t.Fatal(err)
	}
	c.Node.DataDir, c.DA.Archive, c.L1.SubmitterKey.File = filepath.Join(root, "b", "node1", "data"), filepath.Join(root, "b", "archive"), filepath.Join(root, "b", "s.key")
	if diff := cmp.Diff(&c, moved, cmpopts.EquateEmpty()); diff != "" {
		t.Error(diff)
	}
	if u := moved.ArchiveURL(); u != "file://"+root+"/b/archive" {
		t.Errorf("archive %s", u)
	}
	if _, err = config.Load(config.Sources{Set: []string{"da.archive=s3//bucket"}}); !errors.As(err, new(*config.FaultsError)) {
		t.Errorf("a URL without its colon: %v", err)
	}
}
