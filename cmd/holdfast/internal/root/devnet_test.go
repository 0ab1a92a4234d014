package root

import (
	"encoding/json"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// terminal is a user's machine, on which commands run in shells.
type terminal struct {
	t   *testing.T
	dir string
	env []string
}

func newTerminal(t *testing.T) *terminal {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "a user's files") // every printed path needs quotes
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return &terminal{t: t, dir: dir, env: []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir,
		"XDG_CACHE_HOME=" + filepath.Dir(zkvm.SharedCache(t.Context())),
		"HOLDFAST_DISK_SLOW_LIMIT=1m", "HOLDFAST_DISK_HANG_LIMIT=1m",
	}}
}

func (u *terminal) command(line string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir, cmd.Env = u.dir, u.env
	return cmd
}

// run runs a command line that must succeed, and returns its output.
func (u *terminal) run(line string) string {
	u.t.Helper()
	const patient = `holdfast() { command holdfast --timeout 3m "$@"; }; ` // the machine may be busy
	out, err := u.command(patient + line).CombinedOutput()
	if err != nil {
		u.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// shows repeats a command line that only reads until its output has the pattern.
func (u *terminal) shows(line, pattern string) {
	u.t.Helper()
	re := regexp.MustCompile(pattern)
	for deadline := time.Now().Add(scriptTimeout); ; time.Sleep(250 * time.Millisecond) {
		out := u.run(line)
		if re.MatchString(out) {
			return
		}
		if time.Now().After(deadline) {
			u.t.Fatalf("%s: no %q in:\n%s", line, pattern, out)
		}
	}
}

// job is a command that runs in another shell.
type job struct {
	*harness.Process
	t   *testing.T
	log string
}

func (u *terminal) start(line string) *job {
	u.t.Helper()
	log := filepath.Join(u.t.TempDir(), "output")
	p, err := harness.Start(u.command("exec "+line), log, nil)
	if err != nil {
		u.t.Fatal(err)
	}
	u.t.Cleanup(func() { _ = p.Signal(os.Kill); p.Wait() })
	return &job{p, u.t, log}
}

// await waits until the job has printed the pattern, and returns its last group.
func (j *job) await(pattern string) string {
	j.t.Helper()
	re := regexp.MustCompile("(?m)" + pattern)
	for deadline := time.Now().Add(scriptTimeout); ; time.Sleep(50 * time.Millisecond) {
		running := j.Running()
		out, _ := os.ReadFile(j.log)
		if found := re.FindSubmatch(out); found != nil {
			return string(found[len(found)-1])
		}
		if !running || time.Now().After(deadline) {
			j.t.Fatalf("no %q in:\n%s", pattern, out)
		}
	}
}

// signal sends a signal to a replica whose process a devnet has printed.
func (j *job) signal(replica string, s syscall.Signal) {
	j.t.Helper()
	pid, _ := strconv.Atoi(j.await(replica + ` is process (\d+)`))
	p, err := os.FindProcess(pid)
	if err == nil {
		err = p.Signal(s)
	}
	if err != nil {
		j.t.Fatal(err)
	}
}

// audit interrupts a devnet, whose audit must pass.
func (j *job) audit(interrupt os.Signal) (s devnet.Summary) {
	j.t.Helper()
	if err := j.Signal(interrupt); err != nil {
		j.t.Fatal(err)
	}
	summary := j.await(`^\{"replicas".*\}$`)
	if err := json.Unmarshal([]byte(summary), &s); err != nil || j.Wait() != exitcode.OK || s.BatchesFinalized == 0 {
		j.t.Fatalf("status %d, %v: %s", j.Wait(), err, summary)
	}
	return s
}

const smallDevnet = "holdfast devnet --base-port 0 --block-time 200ms --accounts 10 --markets 1 --drain 3m -o json "

// The devnet outlives the loss of its majority, continues with a replica that was restarted as it says, and audits the
// run without the one that is still down.
func TestKilledReplicasStayDownUntilRestarted(t *testing.T) {
	t.Parallel()
	u := newTerminal(t)
	net := u.start(smallDevnet + "--processes --speed 20")
	endpoints := net.await(`HOLDFAST_ENDPOINTS=([\d.:,]+)`)
	u.run("holdfast cluster members list --wait 3m --endpoints " + endpoints) // the devnet opens with a majority
	net.signal("node1", syscall.SIGKILL)
	net.signal("node2", syscall.SIGTERM)
	net.await("^no majority runs")
	restarted := u.start(net.await(`^node2 is down; restart it in another shell: (.*)\n`))
	u.run("holdfast order place buy 10000 --price 10000 --market 1 --account 1 --endpoints " + endpoints)
	s := net.audit(os.Interrupt)
	if !slices.Equal(s.ReplicasDown, []string{"node1"}) || !slices.Equal(s.ReplicasRestarted, []string{"node2"}) {
		t.Errorf("down %v, restarted %v", s.ReplicasDown, s.ReplicasRestarted)
	}
	if kept, _ := filepath.Glob(filepath.Join(u.dir, "holdfast-devnet-*")); len(kept) != 1 || !restarted.Running() {
		t.Errorf("the user's replica runs: %v, in %v", restarted.Running(), kept)
	}
}

// underNohup says whether a devnet inherits that SIGHUP is ignored. It is read before the tests run, because a command
// in this process changes the answer while it handles the signal.
var underNohup = signal.Ignored(syscall.SIGHUP)

func TestDevnetWithoutAMajorityRestartsOneForItsAudit(t *testing.T) {
	t.Parallel()
	net := newTerminal(t).start(smallDevnet + "--processes --replicas 1 --speed 20")
	net.signal("node1", syscall.SIGKILL)
	net.await("^no majority runs")
	end := syscall.SIGHUP // of a terminal that closes
	if underNohup {
		end = syscall.SIGTERM
	}
	if s := net.audit(end); len(s.ReplicasDown)+len(s.ReplicasRestarted) > 0 {
		t.Errorf("down %v, restarted %v", s.ReplicasDown, s.ReplicasRestarted)
	}
}

func TestCrashedReplicaFailsTheDevnet(t *testing.T) {
	t.Parallel()
	net := newTerminal(t).start(smallDevnet + "--processes --replicas 1 --speed 20")
	net.signal("node1", syscall.SIGQUIT) // the Go runtime exits as after a panic
	if net.await("node1 ended: exit status 2"); net.Wait() != exitcode.Failed {
		t.Errorf("status %d", net.Wait())
	}
}

// The commands that a devnet prints work as they stand, one right after the other, and pay out what was bought.
func TestDevnetPrintsCommandsThatWork(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		flags    string
		commands int
		applied  string // pattern of the number of transitions at which the commands begin
	}{
		// The flow's first thousand transitions empty the book now and then. At the default block time they are over
		// before the deposit is credited.
		"with a flow": {"--speed 500", 4, `([2-9]|\d\d+)\d{3}`},
		"empty books": {"--duration 1ns --stay", 5, `\d+`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newTerminal(t)
			net := u.start(smallDevnet + "--replicas 1 " + c.flags)
			script := net.await(`^Try this in another shell:\n((?:  .*\n)+)\n`)
			export, commands, _ := strings.Cut(script, "\n")
			if n := strings.Count(commands, "\n"); n != c.commands {
				t.Errorf("%d commands, want %d:\n%s", n, c.commands, commands)
			}
			if page, _ := os.ReadFile(filepath.Join(root, "deploy", "manual", "start", "devnet.md")); c.commands == 4 &&
				!strings.Contains(string(page), strings.ReplaceAll(commands, "  holdfast", "holdfast")) {
				t.Errorf("start/devnet.md lacks these commands:\n%s", commands)
			}
			u.shows(export+"\nholdfast status -o json", `"applied": `+c.applied)
			u.run("set -ex\n" + script)

			account := net.await(`^your account +(\d+)`)
			address := net.await(`^L1 accounts +(0x\w+)`)
			for command, want := range map[string]string{ // some leave out the symbols if the replica is slow
				"claim list --address " + address:                         `(?m)^\d+ +ETH +0\.01ETH +` + address + ` .* yes +\d+$`,
				"account " + account:                                      `(?m)^USDC +4[7-9]\d\d[.\d]*USDC +0USDC$`,
				"verify record asset/1 --at proven":                       `present .* \([\d.]+[A-Z]+\)`,
				"contract fund --amount 1000 --asset 2 --dry-run --force": `(?m)^asset 2 +[\d.]+[A-Z]+, 1000 of`,
				exampleOf(t, "market", "trades"):                          `ETH`,
				exampleOf(t, "market", "book"):                            `USDC`,
			} {
				u.shows(export+"\nholdfast "+command, want)
			}
			for command, want := range map[string]string{
				exampleOf(t, "order", "place"): `(?m)^order +\d+$`,
				exampleOf(t, "withdraw"):       `(?m)^withdrawal +\d+$`,
			} {
				if out := u.run(export + "\nholdfast " + command); !regexp.MustCompile(want).MatchString(out) {
					t.Errorf("%s: no %q in:\n%s", command, want, out)
				}
			}
			if s := net.audit(os.Interrupt); s.Solvency != "solvent" {
				t.Errorf("the exchange is %s", s.Solvency)
			}
		})
	}
}

// exampleOf returns the arguments of the example in a command's help.
func exampleOf(t *testing.T, path ...string) string {
	t.Helper()
	c, _, err := allCommands().Find(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(c.Example, "  holdfast ")
}
