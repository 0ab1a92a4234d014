package root

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// closedTerminal loses a command's result, as a kill just before the output does.
type closedTerminal struct{}

func (closedTerminal) Write([]byte) (int, error) { return 0, errors.New("the terminal is gone") }

// rerunner runs one command line again and again, for a user with a cache directory.
type rerunner struct {
	t     *testing.T
	args  []string
	cache string
	times func() uint64 // that the command has taken effect
}

func (r *rerunner) run(ctx context.Context, stdout io.Writer, more ...string) (int, string) {
	var said strings.Builder
	args := slices.Concat(r.args, more, []string{"--timeout=1m", "--output=json"})
	return Execute(ctx, "", args, []string{"XDG_CACHE_HOME=" + r.cache}, stdout, &said), said.String()
}

// expect runs the command, and checks its status and how often it has taken effect by then.
func (r *rerunner) expect(what string, status int, times uint64, flags ...string) {
	r.t.Helper()
	if code, said := r.run(r.t.Context(), io.Discard, flags...); code != status || r.times() != times {
		r.t.Fatalf("%s: status %d, want %d; done %d times, want %d: %s", what, code, status, r.times(), times, said)
	}
}

func (r *rerunner) loseResult() {
	r.t.Helper()
	before := r.times()
	if code, said := r.run(r.t.Context(), closedTerminal{}); code == exitcode.OK || r.times() != before+1 {
		r.t.Fatalf("a run without a terminal: status %d: %s", code, said)
	}
}

// unwritableCache returns a directory that nobody can create.
func unwritableCache(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestASecondRunNeverPaysTwiceOnL1(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"deposit 5 --asset 1", "contract fund --asset 1 --amount 5 --force"} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			x := newFundFixture(t)
			address, _ := hex.DecodeString(strings.TrimPrefix(x.contract, "0x"))
			c := layer1.NewContract(x.client, [20]byte(address))
			if _, err := c.Send(t.Context(), x.owner, c.ListTokenOrder(1, [20]byte{}, 9)); err != nil {
				t.Fatal(err)
			}
			e := quirk.Before(t, x.chain.URL())
			r := &rerunner{t: t, cache: t.TempDir(), times: func() uint64 {
				wei, err := x.client.Balance(t.Context(), c.Address(), layer1.Latest)
				if err != nil {
					t.Fatal(err)
				}
				return wei.Div(wei, big.NewInt(5e9)).Uint64()
			}}
			r.args = append(strings.Fields(line), "--l1", e.URL, "--contract", x.contract, "--key-file", x.key,
				"--endpoints", freeAddress(t))
			interrupt := func() {
				x.chain.Stall(true)
				ctx, cancel := context.WithCancel(t.Context())
				defer whenSent(t, x.chain, traderKey, func() error { cancel(); return nil })()
				if code, said := r.run(ctx, io.Discard); code != exitcode.Unknown {
					t.Fatalf("an interrupted run: status %d: %s", code, said)
				}
			}

			interrupt()
			if _, err := x.chain.Mine(30); err != nil {
				t.Fatal(err)
			}
			x.chain.Stall(false)
			mend := e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				if q.Method == "eth_getTransactionReceipt" {
					return quirk.Result("null")
				}
				return nil
			}))
			r.expect("without a receipt", exitcode.Unknown, 1)
			r.expect("still without a receipt", exitcode.Unknown, 1)
			mend()
			r.expect("30 blocks later", exitcode.OK, 1)
			r.expect("after the result", exitcode.OK, 2)

			r.loseResult()
			r.expect("after a lost result", exitcode.OK, 3)

			interrupt()
			r.cache = unwritableCache(t)
			x.chain.Stall(false)
			r.expect("without the note", exitcode.Unknown, 4)
			r.expect("on purpose", exitcode.OK, 5, "--allow-repeat")
		})
	}
}

func TestASecondRunNeverMovesABalanceTwice(t *testing.T) {
	t.Parallel()
	endpoint := startAlone(t)
	s := openSession(t, endpoint)
	accepted := func(what command.Transition) uint64 {
		r, err := s.Submit(t.Context(), what)
		if err != nil || !client.Accepted(r) {
			t.Fatal(r, err)
		}
		return r.GetAcceptedSequence()
	}
	accepted(command.Transition{Kind: command.RegisterAsset, Asset: 1})
	accepted(command.Transition{Kind: command.ImportAccount, Account: 1, Address: command.Address{1}})
	accepted(command.Transition{Kind: command.ImportAccount, Account: 2, Address: command.Address{2}})
	accepted(command.Transition{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 1000})
	base := accepted(command.Transition{Kind: command.EndImport})
	for _, line := range []string{"withdraw 5 --asset 1 --account 1", "account transfer 5 --asset 1 --from 1 --to 2"} {
		r := &rerunner{t: t, cache: t.TempDir(), args: append(strings.Fields(line), "--endpoints", endpoint)}
		r.times = func() uint64 { // all accepted transitions but those that count them
			base++
			return accepted(command.NewTransfer(1, 2, 1, 1)) - base
		}
		r.loseResult()
		r.expect("with the note", exitcode.OK, 1)
		r.expect("after the result", exitcode.OK, 2)

		r.loseResult()
		r.cache = unwritableCache(t)
		r.expect("without the note", exitcode.Unknown, 3)
		r.expect("as a separate payment", exitcode.OK, 4, "--allow-repeat")

		r.cache = t.TempDir()
		r.loseResult()
		mustRun(t, "cluster", "sessions", "end", "--owner", wire.CommandLine, "--endpoints", endpoint)
		r.expect("without the session", exitcode.Unknown, 5)
		r.expect("on purpose", exitcode.OK, 6, "--allow-repeat")
		base += 6
	}
}
