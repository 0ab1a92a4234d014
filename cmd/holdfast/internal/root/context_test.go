package root

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// resolve returns what a command would run with, and what is printed before that. It does not run the command. Leading
// words with "=" are the environment.
func resolve(t *testing.T, line string) string {
	t.Helper()
	args := strings.Fields(line)
	var env []string
	for strings.Contains(args[0], "=") {
		env, args = append(env, args[0]), args[1:]
	}
	var said bytes.Buffer
	a := app.New(programVersion(""), args, env, io.Discard, &said)
	program := newRoot(a)
	c, _, err := program.Find(args)
	if err != nil {
		t.Fatal(err)
	}
	c.RunE = func(*cobra.Command, []string) error {
		fmt.Fprintf(&said, "endpoints=%v credentials=%s; key=%s;", a.Endpoints, a.Credentials, a.SigningKey.File)
		for _, name := range append(cli.L1Flags(), "config", "archive") {
			if f := c.Flag(name); f != nil {
				fmt.Fprintf(&said, " %s=%s;", name, f.Value)
			}
		}
		return nil
	}
	program.SetArgs(args)
	fmt.Fprint(&said, " status ", reportError(a, program.Execute()))
	return said.String()
}

// expectResolved takes command lines with texts that their resolution has, or after "!" has not.
func expectResolved(t *testing.T, cases map[string][]string) {
	t.Helper()
	for line, wants := range cases {
		got := resolve(t, line)
		for _, want := range wants {
			if text, not := strings.CutPrefix(want, "!"); strings.Contains(got, text) == not {
				t.Errorf("%s: want %q in\n%s", line, want, got)
			}
		}
	}
}

func TestContextFillsFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	dir, _ := os.Getwd()
	const contract = "0x5fbdb2315678afecb367f032d93f642f64180aa3"
	for name, text := range map[string]string{
		"context.yaml": "endpoints: [a:1, b:1]\ncredentials: me\nconfig: node.yaml\nkey: {file: k}\n",
		"node.yaml": "l1:\n  endpoints: [http://127.0.0.1:1]\n  chain_id: 31337\n  contract: " + contract +
			"\n  submitter_key: {file: s}\n  prover_key: {file: p}\n",
		"user.yaml": "\ufeffendpoints: [w:1]\r\nl1: [\"file:url\"]\r\nchain-id: 5\r\narchive: copy\r\n" +
			"contract: " + contract,
		"typo.yaml": "endpoint: [a:1]\n",
		"half.yaml": "endpoints: [a:1]\nl1: [http://127.0.0.1:1]\n",
		"url.yaml":  "endpoints: [http://a:1]\n",
		"key.yaml":  "endpoints: [a:1]\nkey: " + strings.Repeat("ab", 32),
		"none.yaml": "",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	using, node := "using context "+filepath.Join(dir, "context.yaml"), "config="+filepath.Join(dir, "node.yaml")
	expectResolved(t, map[string][]string{
		"status":                          {"[127.0.0.1:7101]"}, // the working directory selects nothing
		"status --context .":              {"[a:1 b:1] credentials=" + filepath.Join(dir, "me"), "!using"},
		"HOLDFAST_CONTEXT=. cluster halt": {using + " (a:1,b:1)"},
		"HOLDFAST_CONTEXT=. cluster halt --context none":  {"[127.0.0.1:7101]", "!using"},
		"HOLDFAST_CONTEXT=. batch da prune":               {using, node},
		"deposit 1 --context .":                           {node, "key=" + filepath.Join(dir, "k")},
		"deposit 1 --context . --endpoints b:1":           {"[b:1]", node},
		"deposit 1 --context . --endpoints c:1":           {"not using context", "credentials=;", "key=;", "config=;"},
		"deposit 1 --context . --config x":                {"config=x;", "key=;", "l1=[]"},
		"claim 1 --context . --endpoints=":                {"endpoints=[]", node},
		"claim 1 --context . --l1 http://l":               {"l1=[http://l]", "chain-id=31337", "config=;"},
		"verify record account/1 --context .":             {"l1=[http://127.0.0.1:1]", "contract=" + contract},
		"exit freeze --context user.yaml":                 {"l1=[file:" + filepath.Join(dir, "url"), "chain-id=5", contract},
		"exit watcher --context user.yaml":                {"archive=" + filepath.Join(dir, "copy")},
		"recover l1 --context .":                          {"config=;", "key=;"},
		"backup restore b --context .":                    {"config=;", "key=;"},
		"market book export --context .":                  {"config=;"},
		"HOLDFAST_CONTEXT=gone node":                      {"config=;", "status 0"},
		"HOLDFAST_CONTEXT=gone status":                    {"no such file", "status 2"},
		"status --context=":                               {"--context is empty", "status 2"},
		"status --context typo.yaml":                      {`unknown field "endpoint"`, "status 2"},
		"status --context half.yaml":                      {"need each other", "status 2"},
		"status --context url.yaml":                       {"host:port", "status 2"},
		"status --context key.yaml":                       {"never written here", "!abab", "status 2"},
		"status --context none.yaml":                      {"endpoints must list", "status 2"},
		"HOLDFAST_ENDPOINTS=c:1 cluster halt --context .": {"[a:1 b:1]"},

		"HOLDFAST_ENDPOINTS=c:1 HOLDFAST_CONTEXT=. cluster halt": {"not using context", "[c:1]"},

		"debug drill leader-transfer --named --context .":        {using, "[a:1 b:1]"},
		"HOLDFAST_CONTEXT=. debug drill leader-transfer --named": {using, "[a:1 b:1]"},
		"HOLDFAST_CONTEXT=gone debug drill leader-transfer":      {"status 0"},
		"HOLDFAST_CONTEXT=. debug bench submit":                  {using, "[a:1 b:1]"},
		"HOLDFAST_CONTEXT=gone debug bench submit --replicas 1":  {"status 0"},
	})
}

// A devnet's context applies while the devnet runs, and only to commands that name no other cluster.
func TestPublishedContext(t *testing.T) {
	home, cluster := t.TempDir(), t.TempDir()
	published := usercache.Dir(func(name string) string { return map[string]string{"HOME": home}[name] })
	publish := func(endpoints ...string) (func() error, error) {
		path, err := contextfile.Write(cluster, &contextfile.Context{Endpoints: endpoints, Config: "/devnet.yaml"})
		if err != nil {
			t.Fatal(err)
		}
		return contextfile.Publish(t.Context(), published, path)
	}
	if _, err := publish("a:1"); err == nil {
		t.Error("a cluster at another address became the default")
	}
	withdraw, err := publish(config.Default().RPC.Bind, "b:1")
	if err != nil {
		t.Fatal(err)
	}
	at := "HOME=" + home + " "
	expectResolved(t, map[string][]string{
		at + "deposit 1":                        {"config=/devnet.yaml", "b:1"},
		at + "deposit 1 --endpoints c:1":        {"config=;", "!using"},
		at + "deposit 1 --l1 http://l":          {"config=;", "!b:1"},
		at + "deposit 1 --config x":             {"!b:1"},
		at + "HOLDFAST_CREDENTIALS=x deposit 1": {"config=;", "!b:1"},
		at + "HOLDFAST_CONTEXT=none deposit 1":  {"config=;"},
	})
	// A devnet that is killed leaves its link behind.
	link := filepath.Join(published, "devnet.yaml")
	if err = withdraw(); err == nil {
		err = os.Symlink(filepath.Join(cluster, contextfile.Name), link)
	}
	if err != nil {
		t.Fatal(err)
	}
	expectResolved(t, map[string][]string{at + "deposit 1": {"config=;", "!b:1"}})
}

func TestInitWritesAContext(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "first")
	made := mustRun(t, "init", "--dir", dir, "--replicas", "1", "--tls", "--base-port", fmt.Sprint(basePort(t)))
	moved := dir + " moved"
	if err := os.Rename(dir, moved); err != nil {
		t.Fatal(err)
	}
	got := mustRun(t, "config", "context", "--context", moved)
	if fmt.Sprint(got["endpoints"]) != fmt.Sprint(made["endpoints"]) {
		t.Errorf("the context is %v, and init made %v", got, made)
	}
	for _, key := range []string{"config", "credentials"} {
		if _, err := os.Stat(fmt.Sprint(got[key])); err != nil {
			t.Errorf("%s: %v", key, err)
		}
	}
	mustRefuse(t, exitcode.Usage, "using context "+moved, "batch", "show", "seven", "--context", moved)
}
