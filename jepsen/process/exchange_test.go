//go:build linux

package process_test

// An exchange is the traffic in production's layout. Two sequencers compete for a checked lease, a watcher follows L1, and
// three users have real tokens. Two users trade with each other. The third one deposits, withdraws and forces exits all
// the time. So whichever transitions a recovery loses, the third must end with the tokens that it began with, and the
// other two with their sum.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

const (
	baseToken, quoteToken = 11, 12 // assets
	tokenMarket           = 11
	buyer, seller, saver  = 1, 2, 3 // accounts
	wealth                = 1 << 40 // of each user in each token
	stake                 = 7_654_321_987
	faucetKey             = 7
)

type exchange struct {
	*rehearsal
	users    map[uint64]layer1.Signer
	tokens   map[uint32][20]byte
	watcher  int    // its base port
	settings string // before the procedure
	// mayLose says that the procedure loses the transitions that L1 lacks.
	mayLose bool

	open          context.Context // ends when the users stop
	stopUsers     context.CancelFunc
	saving        sync.WaitGroup
	takesNoOrders atomic.Bool

	mu      sync.Mutex // guards the fields below
	rounds  uint64
	further []command.Transition // for the next round
	// acknowledged has a list for each tenure, because a sequencer may get its last receipts after the other one has
	// begun to trade.
	acknowledged [][]command.Transition
	failed       error // why a sequencer has given up
}

// openExchange lists the tokens, funds the users, and returns when everything is in flight.
func openExchange(r *rehearsal) *exchange {
	r.t.Helper()
	x := &exchange{rehearsal: r, users: map[uint64]layer1.Signer{}, tokens: map[uint32][20]byte{}}
	x.listTokens()
	x.fundUsers()
	x.begin()
	return x
}

// begin sets limits, and starts the watcher, the sequencers and the users. more are further arguments of the watcher.
func (x *exchange) begin(more ...string) {
	x.t.Helper()
	x.open, x.stopUsers = context.WithCancel(x.t.Context())
	x.watcher = freePorts(x.t)
	x.startService(fmt.Sprintf("holdfast exit watcher --dir watcher%d --poll 500ms --rpc 127.0.0.1:%d --http 127.0.0.1:%d "+
		"--l1 %s --contract 0x%x --beacon %s %s", x.watcher, x.watcher+1, x.watcher+2,
		x.l1.URL(), x.contract.Address(), x.l1.BeaconURL(), strings.Join(more, " ")))
	for _, setting := range []string{
		fmt.Sprintf("risk.daily_withdrawals.%d %d", quoteToken, wealth), "l1.daily_budget_gwei 900000000000", "core.required true",
	} {
		x.operate("config set " + setting)
	}
	x.settings = x.readSettings()

	var cores sync.WaitGroup
	for _, name := range []string{"a", "b"} {
		cores.Go(func() {
			err := x.client.RunCore(x.t.Context(), engine.New(), client.CoreConfig{Name: name, Checked: true, Trade: x.trade})
			x.mu.Lock()
			defer x.mu.Unlock()
			x.failed = errors.Join(x.failed, err)
		})
	}
	x.saving.Go(x.save)
	x.t.Cleanup(func() { cores.Wait(); x.saving.Wait() })
	x.awaitProgress()
	x.awaitInFlight()
}

func (x *exchange) listTokens() {
	for asset, symbol := range map[uint32]string{baseToken: "BASE", quoteToken: "QUOTE"} {
		token := x.transact(x.signer(embedded.DevKey(faucetKey)), nil, nil, testdata.Code("TestToken")).Contract
		x.tokens[asset] = token
		x.runBlock([]string{
			fmt.Sprintf("holdfast market asset register --asset %d --token %#x --decimals 0 --timeout 5m", asset, token) + asSequencer,
			fmt.Sprintf("holdfast market asset name %d %s", asset, symbol),
			fmt.Sprintf("holdfast contract list-token --asset %s --token %#x --scale 0 --key-file keys/owner", symbol, token),
		})
	}
	x.runBlock([]string{fmt.Sprintf("holdfast market create %d --base BASE --quote QUOTE", tokenMarket) + asSequencer})
}

// fundUsers gives each user ether, tokens and an account, and has it deposit its stake.
func (x *exchange) fundUsers() {
	var all sync.WaitGroup
	errs := make([]error, saver+1)
	for account := uint64(buyer); account <= saver; account++ {
		key := [32]byte{31: byte(account)}
		must(x.t, signer.WriteRawKey(filepath.Join(x.dir, "keys", fmt.Sprint("user", account)), key))
		user := x.signer(key)
		x.users[account] = user
		x.transact(x.signer(embedded.DevKey(faucetKey)), new(user.Address()), big.NewInt(5e18), nil)
		x.runBlock([]string{fmt.Sprintf("holdfast account open %d %#x", account, user.Address()) + asSequencer})
		all.Go(func() {
			ctx := x.t.Context()
			for _, token := range x.tokens {
				mint := tokenCall("mint(address,uint256)", user.Address(), common.BigToHash(big.NewInt(wealth)).Bytes()...)
				_, err := layer1.Transact(ctx, x.contract.Client(), user, &token, nil, mint)
				err = errors.Join(err, x.contract.Approve(ctx, user, token, big.NewInt(wealth)))
				_, _, refused := x.contract.Deposit(ctx, user, token, user.Address(), big.NewInt(stake))
				errs[account] = errors.Join(errs[account], err, refused)
			}
		})
	}
	all.Wait()
	must(x.t, errors.Join(errs...))
}

func (x *exchange) signer(key [32]byte) layer1.Signer {
	signer, err := signer.NewKey(key)
	must(x.t, err)
	return signer
}

func (x *exchange) transact(from layer1.Signer, to *[20]byte, value *big.Int, data []byte) layer1.Receipt {
	x.t.Helper()
	receipt, err := layer1.Transact(x.t.Context(), x.contract.Client(), from, to, value, data)
	must(x.t, err)
	return receipt
}

func tokenCall(signature string, account [20]byte, rest ...byte) []byte {
	return slices.Concat(crypto.Keccak256([]byte(signature))[:4], common.LeftPadBytes(account[:], 32), rest)
}

// trade submits a round of transitions ten times a second. Each has its round's number as its client id or its amount.
func (x *exchange) trade(ctx context.Context, t *client.Tenure) error {
	x.mu.Lock()
	tenure := len(x.acknowledged)
	x.acknowledged = append(x.acknowledged, nil)
	x.mu.Unlock()
	for harness.Sleep(ctx, 100*time.Millisecond) {
		if x.open.Err() != nil || x.takesNoOrders.Load() {
			continue // the lease stays, so that the core attests the last batches
		}
		x.mu.Lock()
		x.rounds++
		n, further := x.rounds, x.further
		x.further = nil
		x.mu.Unlock()
		order := func(account uint64, side command.Side, price, size uint64) command.Transition {
			return command.Transition{
				Kind: command.Place, Market: tokenMarket, Account: account, Side: side, Price: price, Size: size, ClientID: n,
			}
		}
		group := append(further, order(seller, command.Ask, 100+n%3, 5), order(buyer, command.Bid, 100+n%4, 4))
		if n%40 == 0 { // an order that only an exit removes
			group = append(group, order(saver, command.Bid, 1, 1), command.Transition{
				Kind: command.Withdraw, Account: saver, Asset: quoteToken, Amount: n, Address: x.users[saver].Address(),
			})
		}
		_ = t.Submit(group, func(r client.Result) { // an error ends ctx too
			x.mu.Lock()
			defer x.mu.Unlock()
			for i := range group {
				if r.Outcome(i) == client.OutcomeAcknowledged {
					x.acknowledged[tenure] = append(x.acknowledged[tenure], group[i])
				}
			}
		})
	}
	return nil
}

// lock has the saver offer some of its base token, which nothing else touches, at a price that nobody pays.
func (x *exchange) lock(size uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.further = append(x.further, command.Transition{
		Kind: command.Place, Market: tokenMarket, Account: saver, Side: command.Ask, Price: 1000, Size: size, ClientID: 1<<32 + size,
	})
}

// save is the third user on L1. A paused contract refuses its deposits, so only its tokens in the end count.
func (x *exchange) save() {
	ctx, user := x.t.Context(), x.users[saver]
	for n := 1; harness.Sleep(x.open, 300*time.Millisecond); n++ {
		_, _, _ = x.contract.Deposit(ctx, user, x.tokens[quoteToken], user.Address(), big.NewInt(100_000))
		if n%8 == 0 {
			_, _ = x.contract.Send(ctx, user, x.contract.RequestExitOrder(saver, quoteToken))
		}
	}
}

func (x *exchange) awaitProgress() {
	x.t.Helper()
	x.mu.Lock()
	before := len(slices.Concat(x.acknowledged...))
	x.mu.Unlock()
	await(x.t, "further orders", func(context.Context) error {
		x.mu.Lock()
		defer x.mu.Unlock()
		must(x.t, x.failed)
		if n := len(slices.Concat(x.acknowledged...)); n < before+4 {
			return fmt.Errorf("%d are acknowledged", n)
		}
		return nil
	})
}

// awaitInFlight waits until a range is verified, and further batches, deposits and an exit request are on their way.
func (x *exchange) awaitInFlight() {
	x.t.Helper()
	await(x.t, "proofs, deposits and exits in flight", func(ctx context.Context) error {
		seen, err := x.contract.Inspect(ctx, 0, layer1.Latest)
		if err != nil {
			return err
		}
		s := seen.State
		waiting, err := x.contract.Entries(ctx, s.InboxConsumed, s.InboxLength, 0, seen.Block)
		if err == nil && (s.LastVerified == 0 || s.LastCommitted == s.LastVerified || len(waiting) < 2 ||
			!slices.ContainsFunc(waiting, func(d cursor.Deposit) bool { return d.IsExit() })) {
			err = fmt.Errorf("the contract's state is %+v", s)
		}
		return err
	})
}
