package main

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// deploy/image/build sets the tag. One import of the devnet from another command would bring the Ethereum node back.
func TestTheImageHasNoDevnet(t *testing.T) {
	run := func(name string, args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s %v: %v\n%s", name, args, err, out)
		}
		return string(out)
	}
	packages := run("go", "list", "-tags", "nodevnet", "-deps", ".")
	for _, omitted := range []string{"go-ethereum/node", "cmd/holdfast/devnet", "cmd/holdfast/internal/conformance"} {
		if strings.Contains(packages, omitted+"\n") {
			t.Fatalf("the image has the package %s", omitted)
		}
	}

	program := filepath.Join(t.TempDir(), "holdfast")
	run("go", "build", "-tags", "nodevnet", "-ldflags=-s -w", "-o", program, ".")
	run(program, "debug", "log", "--help")
	for _, line := range []string{"devnet", "devnet conformance", "debug drill --rounds 1", "debug bench submit"} {
		out, err := exec.CommandContext(t.Context(), program, strings.Fields(line)...).CombinedOutput()
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok || exit.ExitCode() != exitcode.Usage || !strings.Contains(string(out), "the binary of a release") {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
}
