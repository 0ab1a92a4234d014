//go:build linux

package process_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// These helpers read the commands of a runbook, and run command lines as an operator would type them.

// runnable matches the lines of a runbook that are shell commands.
var runnable = regexp.MustCompile(`^(?:[A-Z0-9_]+=\S+ )*(?:holdfast|cp|mv|sed) `)

// commandBlocks returns the commands of a runbook: one list for each code block that has any.
func commandBlocks(t *testing.T, page string) [][]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "deploy", "runbooks", page))
	must(t, err)
	var out [][]string
	for i, part := range strings.Split(string(text), "```") {
		if i%2 == 0 {
			continue
		}
		var commands []string
		for line := range strings.Lines(strings.ReplaceAll(part, "\\\n", "")) {
			if line = strings.TrimSpace(line); runnable.MatchString(line) {
				commands = append(commands, line)
			}
		}
		if len(commands) > 0 {
			out = append(out, commands)
		}
	}
	return out
}

// runbook is commandBlocks for a page that must have a known number of blocks.
func runbook(t *testing.T, page string, want int) [][]string {
	t.Helper()
	all := commandBlocks(t, page)
	if len(all) != want {
		t.Fatalf("%s has %d blocks of commands, and had %d", page, len(all), want)
	}
	return all
}

// adapted returns a block whose commands ask replica r. names are pairs of a text on the page and its replacement.
func adapted(r *replica, commands []string, names ...string) []string {
	var out []string
	for _, c := range commands {
		out = append(out, strings.NewReplacer(append(names, "127.0.0.1:7101", r.rpc)...).Replace(c))
	}
	return out
}

// runBlock runs the commands of one block, from the directory above the cluster's.
func (c *cluster) runBlock(commands []string) {
	c.t.Helper()
	for _, command := range commands {
		if strings.HasPrefix(command, "holdfast cluster leader transfer ") { // the leader refuses it while the successor is busy
			c.repeat(command)
		} else if out, err := c.runLine(command); err != nil {
			c.t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
}

// runLine runs one command line. For `holdfast node` it starts the cluster's replica with that configuration, and returns at
// once.
func (c *cluster) runLine(line string) (string, error) {
	c.t.Helper()
	words := strings.Fields(strings.ReplaceAll(line, "127.0.0.1:7101", c.replicas[0].rpc))
	program := slices.IndexFunc(words, func(w string) bool { return !strings.Contains(w, "=") })
	env, args := words[:program], words[program:]
	if args[0] == "holdfast" && args[1] == "node" {
		i := slices.IndexFunc(c.replicas, func(r *replica) bool { return r.config == filepath.Join(c.dir, args[3]) })
		if i < 0 {
			return "", fmt.Errorf("%s is nobody's configuration", args[3])
		}
		c.replicas[i].env = append(c.replicas[i].env, env...)
		c.start(c.replicas[i])
		return "", nil
	}
	if args[0] == "holdfast" {
		args[0] = binary(c.t)
	}
	cmd := exec.CommandContext(c.t.Context(), args[0], args[1:]...)
	cmd.Dir, cmd.Env = c.dir, environment(env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// repeat runs a line until it succeeds: a busy machine may cause an election at any time.
func (c *cluster) repeat(line string) {
	c.t.Helper()
	awaitEvery(c.t, time.Second, line, func(context.Context) error {
		output, err := c.runLine(line)
		if err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		return nil
	})
}

// commandLine returns the line that runs a command of holdfast against the cluster, as its operator.
func (c *cluster) commandLine(command string) string {
	env := "HOLDFAST_ENDPOINTS=" + strings.Join(c.client.Endpoints(), ",")
	if len(c.dial) > 0 {
		env += " HOLDFAST_CREDENTIALS=cluster/clients/operator"
	}
	return env + " holdfast " + command
}

// operate runs a command of holdfast against the cluster until it succeeds.
func (c *cluster) operate(command string) {
	c.t.Helper()
	c.repeat(c.commandLine(command))
}

// expectOutput runs a line of a page, whose output must contain a text.
func (c *cluster) expectOutput(line, want string) {
	c.t.Helper()
	if out, err := c.runLine(line); err != nil || !strings.Contains(out, want) {
		c.t.Fatalf("%s: %v, want %q in\n%s", line, err, want, out)
	}
}
