//go:build linux

package process_test

import (
	"context"
	"fmt"
	"math/big"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// conclude has every user take all its money out, and compares the result with the beginning.
func (x *exchange) conclude() {
	x.t.Helper()
	x.awaitCaughtUp()
	x.awaitProgress()
	if now := x.readSettings(); now != x.settings {
		x.t.Errorf("the settings were\n%s\nand are\n%s", x.settings, now)
	}
	x.stopUsers()
	x.saving.Wait()
	for account, user := range x.users {
		for asset := range x.tokens {
			_, err := x.contract.Send(x.t.Context(), user, x.contract.RequestExitOrder(account, asset))
			must(x.t, err)
		}
	}
	x.empty()
	for asset := range x.tokens {
		has := func(account uint64) uint64 { return x.balance(asset, x.users[account].Address()) }
		if has(saver) != wealth || has(buyer)+has(seller) != 2*wealth || has(buyer) == wealth {
			x.t.Errorf("of asset %d each user had %d; now the buyer has %d, the seller %d and the saver %d",
				asset, wealth, has(buyer), has(seller), has(saver))
		}
	}
}

// empty waits until everything is final, checks the history, and has the users claim all that the contract holds.
func (x *exchange) empty() {
	x.t.Helper()
	await(x.t, "the exits to be verified", func(ctx context.Context) error {
		seen, err := x.contract.Inspect(ctx, 0, layer1.Latest)
		if s := seen.State; err == nil && (s.InboxConsumed < s.InboxLength || s.LastVerified < s.LastCommitted) {
			err = fmt.Errorf("the contract's state is %+v", s)
		}
		return err
	})
	x.awaitDrained()
	chain := x.watchedChain()
	x.checkRoots(chain)
	x.checkAcknowledged(chain)
	x.claim()
	x.checkConsistent()
	x.operate("verify recoverable")
}

// readSettings returns what operators have decided.
func (x *exchange) readSettings() string {
	x.t.Helper()
	return x.runBlock([]string{
		"holdfast config export --timeout 5m",
		"holdfast market asset list -o json --timeout 5m | grep -e symbol -e token",
	})
}

// watchedChain returns the batches on L1, as the watcher has read them from their blobs.
func (x *exchange) watchedChain() (chain []history.Batch) {
	x.t.Helper()
	events, err := x.contract.Commits(x.t.Context(), 0, x.l1.Head().Number)
	must(x.t, err)
	var commits []layer1.CommitEvent
	for _, e := range events {
		commits = append(commits[:e.Number-1], e) // it replaces reverted ones
	}
	await(x.t, "the watcher to have every batch", func(ctx context.Context) error {
		chain, err = history.Anchored(ctx, commits, filepath.Join(x.dir, fmt.Sprint("watcher", x.watcher), "archive"), true)
		return err
	})
	return chain
}

// checkAcknowledged checks that L1 has the acknowledged transitions in their order, and none twice. A procedure that may
// lose transitions loses one unbroken run of them.
func (x *exchange) checkAcknowledged(chain []history.Batch) {
	x.t.Helper()
	type name struct {
		kind            command.Kind
		account, number uint64
	}
	nameOf := func(t command.Transition) name { return name{t.Kind, t.Account, t.ClientID + t.Amount} }
	place, kinds := map[name]int{}, map[command.Kind]int{}
	for _, b := range chain {
		for _, t := range b.Payload {
			if kinds[t.Kind]++; t.Kind != command.Place && t.Kind != command.Withdraw {
				continue
			}
			if place[nameOf(t)] > 0 && t.Account <= saver {
				x.t.Errorf("%+v was executed twice", t)
			}
			place[nameOf(t)] = len(place) + 1
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	var lost []int
	acknowledged, last := slices.Concat(x.acknowledged...), 0
	for i, t := range acknowledged {
		switch at := place[nameOf(t)]; {
		case at == 0:
			lost = append(lost, i)
		case at < last:
			x.t.Errorf("%+v is on L1 before an earlier transition", t)
		default:
			last = at
		}
	}
	if len(lost) > 0 && (!x.mayLose || lost[len(lost)-1]-lost[0] != len(lost)-1) {
		x.t.Errorf("of %d acknowledged transitions, L1 lacks those at %v", len(acknowledged), lost)
	}
	x.t.Logf("%d batches have %d deposits and %d exits; %d of %d acknowledged transitions are lost",
		len(chain), kinds[command.Deposit], kinds[command.InboxExit], len(lost), len(acknowledged))
}

// claim claims every withdrawal, the traders' at the replicas and the saver's at the watcher.
func (x *exchange) claim() {
	x.t.Helper()
	const orNothing = " --timeout 5m || [ $? = 6 ]"
	x.runBlock([]string{"holdfast claim all --key-file keys/user1" + orNothing, "holdfast claim all --key-file keys/user2" + orNothing})
	claim := fmt.Sprintf("holdfast claim all --key-file keys/user3 --endpoints 127.0.0.1:%d --credentials= --l1 %s --contract %#x",
		x.watcher+1, x.l1.URL(), x.contract.Address())
	await(x.t, "the contract to be empty", func(context.Context) error { // the watcher may not have seen the last proof yet
		x.runBlock([]string{claim + orNothing})
		for asset := range x.tokens {
			if left := x.balance(asset, x.contract.Address()); left != 0 {
				return fmt.Errorf("it has %d of asset %d", left, asset)
			}
		}
		return nil
	})
	alerts, err := fetch(x.t.Context(), http.MethodGet, fmt.Sprintf("127.0.0.1:%d/v1/alerts", x.watcher+2), "", http.Header{})
	must(x.t, err)
	raised := slices.DeleteFunc(regexp.MustCompile(`"Holdfast\w+"`).FindAllString(alerts, -1),
		func(name string) bool { return strings.Contains(name, "ContractChanged") }) // by the procedures of stolen keys
	if len(raised) > 0 {
		x.t.Errorf("the watcher's alerts: %s", alerts)
	}
}

func (x *exchange) balance(asset uint32, of [20]byte) uint64 {
	x.t.Helper()
	answer, err := x.contract.Client().Call(x.t.Context(), x.tokens[asset], tokenCall("balanceOf(address)", of), layer1.Latest)
	must(x.t, err)
	return new(big.Int).SetBytes(answer).Uint64()
}
