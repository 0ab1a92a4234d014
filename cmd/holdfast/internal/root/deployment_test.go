package root

// Everything in deploy/ that starts a replica must name commands and configurations that this program accepts.
// `make test-deploy` tries the same files with the real tools.

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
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

// By default systemd stops a unit when the kernel kills any of its processes, and executors are killed first.
func TestUnitSurvivesItsExecutor(t *testing.T) {
	if !regexp.MustCompile(`(?m)^OOMPolicy=continue$`).Match(readDeploy(t, "systemd/holdfast@.service")) {
		t.Error("the unit lacks OOMPolicy=continue")
	}
}
