package root

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// governed deploys a contract that account 0 owns and account 3 guards. by returns a command on it that an account signs.
func governed(t *testing.T, terms ...string) (c *layer1.Contract, on func(line string) []string, by func(int, string) []string) {
	t.Helper()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond})
	address := mustRun(t, slices.Concat([]string{
		"contract", "deploy", "--submitter", devAddress(1), "--prover", devAddress(2), "--guardian", devAddress(3),
		"--l1", chain.URL(), "--key-file", writeKey(t, embedded.DevKey(0)),
	}, terms)...)["contract"].(string)
	parsed, err := config.ParseAddress(address)
	if err != nil {
		t.Fatal(err)
	}
	on = func(line string) []string {
		return strings.Fields("contract " + line + " --l1 " + chain.URL() + " --contract " + address)
	}
	return layer1.NewContract(dialChain(t, chain), parsed), on,
		func(key int, line string) []string {
			return on(line + " --key-file " + writeKey(t, embedded.DevKey(key)))
		}
}

func TestDelayedOwnerByCommand(t *testing.T) {
	t.Parallel()
	c, on, by := governed(t)
	mustRefuse(t, exitcode.NotFound, "is no delayed owner", on("owner show")...)
	mustRefuse(t, exitcode.Failed, "must exceed the exit deadline", by(0, "owner deploy --delay 1m --force")...)
	mustRefuse(t, exitcode.Failed, "a pause can keep users from leaving", by(0, "owner deploy --delay 1m")...)
	owner := mustRun(t, by(7, "owner deploy")...)["delayed_owner"].(string)
	mustRun(t, by(0, "roles --offer-ownership "+owner)...)
	mustRun(t, by(0, "owner approve submitter "+devAddress(4))...)
	mustRun(t, by(0, "owner approve admin "+devAddress(6))...)
	mustRun(t, by(0, "owner approve prover "+fmt.Sprintf("0x%040d", 8))...)
	mustRun(t, by(0, "owner approve guardian "+devAddress(3))...) // the holder is no spare
	mustRefuse(t, exitcode.Usage, "has no spare guardian", by(0, "roles --accept-ownership")...)
	mustRun(t, by(0, "owner revoke guardian --offered "+devAddress(3))...)
	mustRun(t, by(0, "owner approve guardian --offered "+fmt.Sprintf("0x%040d", 9))...)
	mustRun(t, by(0, "roles --accept-ownership")...)
	mustRefuse(t, exitcode.NotFound, "is offered to no delayed owner", on("owner show --offered")...)

	// Neither the end of a pause nor a spare key waits.
	mustRefuse(t, exitcode.Failed, "it goes to "+owner+", with the call data 0x09c5eabe",
		on("unpause --dry-run --signer-address "+devAddress(0))...)
	mustRun(t, by(3, "pause")...)
	mustRefuse(t, exitcode.Failed, "is not its admin", by(3, "unpause")...)
	mustRun(t, by(0, "roles --submitter "+devAddress(4))...)
	mustRun(t, by(0, "unpause")...)

	// Any other account waits, and that is reported.
	mustRefuse(t, exitcode.Failed, "is not approved as submitter", by(0, "roles --submitter "+devAddress(1))...)
	mustRefuse(t, exitcode.Usage, "must be submitter", by(0, "owner approve thief "+devAddress(5))...)
	mustRun(t, by(0, "owner approve prover "+devAddress(5))...)
	mustRefuse(t, exitcode.Failed, "cannot become prover before", by(0, "roles --prover "+devAddress(5))...)
	watch := solvency.OpenChangeWatch(c, "")
	watch.Poll(t.Context())
	changes, err := watch.Recent(0)
	if err != nil || !slices.ContainsFunc(changes, func(c layer1.Change) bool {
		return strings.Contains(c.Text, "as prover from") && c.EffectiveMs-c.TimeMs > (8*24*time.Hour).Milliseconds()
	}) {
		t.Errorf("changes %+v, %v", changes, err)
	}

	mustRun(t, by(0, "owner admin --offer "+devAddress(6))...)
	mustRun(t, by(6, "owner admin --accept")...)
	mustRun(t, by(6, "owner revoke prover "+devAddress(5))...)
	if doc := mustRun(t, on("owner show")...); doc["admin"] != devAddress(6) || len(doc["approvals"].([]any)) != 2 {
		t.Errorf("at the end: %v", doc)
	}
	mustRun(t, by(6, "roles --guardian "+fmt.Sprintf("0x%040d", 9))...) // any event has everything compared at once
	watch.Poll(t.Context())
	changes, err = watch.Recent(0)
	if !slices.ContainsFunc(changes, func(c layer1.Change) bool { return strings.HasPrefix(c.Text, "StateDiffers admin") }) {
		t.Errorf("the new admin is not among %+v, %v", changes, err)
	}
}

func TestRetireRefusesAFreeze(t *testing.T) {
	t.Parallel()
	for delay, status := range map[string]int{"720h": exitcode.Usage, "335h": exitcode.Usage, "24h": exitcode.OK} {
		c, _, by := governed(t, "--exit-deadline", "336h", "--program-delay", delay)
		first, err := c.Program(t.Context(), 2)
		if err != nil {
			t.Fatal(err)
		}
		mustRefuse(t, exitcode.Usage, "anybody could freeze", by(0, "program retire --version 2")...)
		for _, version := range []uint32{3, 4} {
			if _, err = c.Send(t.Context(), signerOf(t, 0), c.ScheduleProgramOrder(version, first.Adapter)); err != nil {
				t.Fatal(err)
			}
		}
		mustRun(t, by(0, "program retire --version 4")...)
		mustRefuse(t, status, "", by(0, "program retire --version 2 --dry-run")...)
		mustRun(t, by(0, "program retire --version 2 --accept-freeze")...)
	}
}
