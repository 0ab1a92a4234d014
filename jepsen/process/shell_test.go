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

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// These helpers read the commands of a page, and run them in bash, as a reader would type them.

// runnable matches the commands to run in a block that is not marked as sh.
var runnable = regexp.MustCompile(`^(?:[A-Z0-9_]+=\S+ )*(?:holdfast|cp|mv|sed|export) `)

// codeBlock is a fenced block of a page.
type codeBlock struct{ language, text string }

// codeBlocks returns the blocks of a page, whose path begins at deploy/manual/runbooks.
func codeBlocks(t *testing.T, page string) (blocks []codeBlock) {
	t.Helper()
	for i, part := range strings.Split(pageText(t, page), "```") {
		if language, rest, _ := strings.Cut(part, "\n"); i%2 == 1 {
			blocks = append(blocks, codeBlock{language, rest})
		}
	}
	return blocks
}

// commands returns the block's commands. In a block marked as sh that is every line, and an indented line continues the
// one before it.
func (b codeBlock) commands() (commands []string) {
	text := strings.ReplaceAll(b.text, "\\\n", "")
	if b.language == "sh" {
		text = strings.ReplaceAll(text, "\n ", " ")
	}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); runnable.MatchString(line) || b.language == "sh" && line != "" {
			commands = append(commands, line)
		}
	}
	return commands
}

// commandBlocks returns the commands of a page: one list for each code block that has any.
func commandBlocks(t *testing.T, page string) (out [][]string) {
	t.Helper()
	for _, b := range codeBlocks(t, page) {
		if commands := b.commands(); len(commands) > 0 {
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

// adapted returns a block in which the default endpoint is replica r. names are pairs of a text on the page and its
// replacement.
func adapted(r *replica, commands []string, names ...string) []string {
	var out []string
	for _, c := range commands {
		out = append(out, strings.NewReplacer(append(names, "127.0.0.1:7101", r.rpc)...).Replace(c))
	}
	return out
}

// runBlock runs the commands of a block in the directory above the cluster's, and returns their output.
func (c *cluster) runBlock(commands []string) (output string) {
	c.t.Helper()
	for _, command := range commands {
		// The leader refuses a transfer while the successor is busy.
		if strings.Contains(command, " leader transfer ") {
			c.repeat(command)
		} else if out, err := c.runLine(command); err != nil {
			c.t.Fatalf("%s: %v\n%s", command, err, out)
		} else {
			output += out
		}
	}
	return output
}

var (
	// startsNode matches a line that starts a replica: its variables, and its configuration.
	startsNode = regexp.MustCompile(`^((?:\w+=\S+ )*)holdfast node --config (\S+)`)
	// wantsConsent matches the flag with which a refused command is to be repeated.
	wantsConsent = regexp.MustCompile(`repeat the command with( --consent \S+)`)
	// defines matches a line that sets a variable or a function for the later lines.
	defines = regexp.MustCompile(`^(?:export |\w+\(\)|\w+=(?:\$\(|"|\S+$))`)
)

// runLine runs one command line. For `holdfast node` it starts the cluster's replica with that configuration, and
// returns at once.
func (c *cluster) runLine(line string) (string, error) {
	c.t.Helper()
	if len(c.replicas) > 0 {
		line = strings.ReplaceAll(line, "127.0.0.1:7101", c.replicas[0].rpc)
	}
	if node := startsNode.FindStringSubmatch(line); node != nil {
		i := slices.IndexFunc(c.replicas, func(r *replica) bool { return r.config == filepath.Join(c.dir, node[2]) })
		if i < 0 {
			return "", fmt.Errorf("%s is nobody's configuration", node[2])
		}
		c.replicas[i].env = append(c.replicas[i].env, strings.Fields(node[1])...)
		c.start(c.replicas[i])
		return "", nil
	}
	if !defines.MatchString(line) {
		out, err := c.shell(line).CombinedOutput()
		if wanted := wantsConsent.FindSubmatch(out); err != nil && wanted != nil { // as a person at a terminal would
			out, err = c.shell(line + string(wanted[1])).CombinedOutput()
		}
		return string(out), err
	}
	saved := filepath.Join(c.t.TempDir(), "environment")
	out, err := c.shell("set -a; "+line+"\nenv -0 > \"$0\"", saved).CombinedOutput()
	if err == nil {
		var env []byte
		env, err = os.ReadFile(saved)
		c.shellEnv = strings.FieldsFunc(string(env), func(r rune) bool { return r == 0 })
	}
	return string(out), err
}

// shell returns a command that runs a script with the program under test in its PATH. A context that a page exports
// replaces that of contextFor.
func (c *cluster) shell(script string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.t.Context(), "bash", append([]string{"-e", "-c", script}, args...)...)
	path := filepath.Dir(binary(c.t)) + string(filepath.ListSeparator) + os.Getenv("PATH")
	cmd.Dir, cmd.Env = c.dir, append(environment("PATH="+path, "HOLDFAST_CONTEXT="+c.contextFor(script)), c.shellEnv...)
	return cmd
}

// contextFor returns the operator's context, which the runbooks assume, or "none" for a script that names endpoints. It
// is written here because the init of older releases writes none, and because tests change the replicas.
func (c *cluster) contextFor(script string) string {
	if len(c.replicas) == 0 || strings.Contains(script, "--endpoints") ||
		strings.Contains(script, "HOLDFAST_ENDPOINTS") {
		return "none"
	}
	lines := []string{"endpoints:"}
	for _, r := range c.replicas {
		lines = append(lines, "- "+r.rpc)
	}
	if len(c.dial) > 0 {
		lines = append(lines, "credentials: "+filepath.Join(c.dir, "cluster", "clients", "operator"))
	}
	path := filepath.Join(c.t.TempDir(), "context.yaml")
	must(c.t, os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600))
	return path
}

// background is a command line that keeps running.
type background struct {
	line, log string
	process   *harness.Process
}

func (c *cluster) startInBackground(line string) *background {
	c.t.Helper()
	log := filepath.Join(c.t.TempDir(), "output.txt")
	cmd := c.shell("exec " + line)
	cmd.Env = append(cmd.Env, "TMPDIR="+filepath.Dir(log)) // a killed program leaves its files behind
	process, err := harness.Start(cmd, log, nil)
	must(c.t, err)
	c.t.Cleanup(func() { process.Wait() }) // the test's context kills it
	return &background{line, log, process}
}

// startLine starts a line that runs until the test ends, and returns a function that waits for a pattern in its output.
func (c *cluster) startLine(line string) (awaitOutput func(pattern string) []string) {
	c.t.Helper()
	b := c.startInBackground(line)
	return func(pattern string) (match []string) {
		c.t.Helper()
		await(c.t, pattern, func(context.Context) error {
			running := b.process.Running()
			out, _ := os.ReadFile(b.log)
			if match = regexp.MustCompile(pattern).FindStringSubmatch(string(out)); match != nil {
				return nil
			}
			if !running {
				c.t.Fatalf("%s has exited:\n%s", line, out)
			}
			return fmt.Errorf("%s printed: %s", line, out)
		})
		return match
	}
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
