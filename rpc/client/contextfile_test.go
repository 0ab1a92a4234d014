package client_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

func readContext(t *testing.T, dir, text string) (client.Config, error) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "context.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return client.ReadContext(dir)
}

func TestContextNamesTheClusterAndTheCredentials(t *testing.T) {
	t.Parallel()
	g := startTLSGroup(t, 1, nil)
	g.ca.issue(mtls.Client, "desk", time.Hour, "sequencer")
	text := "\ufeffendpoints: [%s]\r\ncredentials: client/desk\r\nconfig: absent.yaml\r\nkey: {file: absent}\r\n"
	cfg, err := readContext(t, g.ca.dir, fmt.Sprintf(text, g.leader().rpc))
	if err != nil {
		t.Fatal(err)
	}
	openWith(t, newClient(t, cfg))
}

func TestMalformedContexts(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                                   "endpoints must list",
		"endpoints: [a]":                     "write host:port",
		"endpoints: [http://a]":              "write host:port",
		"endpoints: [a:1]\ncredential: here": `unknown field "credential"`,
	} {
		if _, err := readContext(t, t.TempDir(), text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
