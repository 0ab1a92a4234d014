package manager_test

import (
	"encoding/hex"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// Names of the faults that the people of chaos_people_test.go look for.
const (
	paused  = "contract paused"
	emptied = "account emptied"
)

// fault is something that goes wrong.
type fault struct {
	name string
	// costs says that anchors may fail for it on L1, which takes their gas.
	costs bool
	// begin causes the fault and describes it; detail is empty if the fault is not possible now. mend ends the fault; it is nil
	// if the fault is over at once.
	begin func(c *chaos) (mend func(), detail string)
}

// faults is the table from which a seed draws.
var faults = []fault{
	{"L1 reorganization", true, (*chaos).reorganize},
	{"L1 takes another branch for a while", true, (*chaos).detour},
	{"L1 blocks without our transactions", false, (*chaos).emptyBlocks},
	{"L1 mempool forgotten", false, (*chaos).forget},
	{"L1 builds no blocks", false, (*chaos).standStill},
	{"L1 outage", false, (*chaos).outage},
	{"L1 endpoint stands still", true, (*chaos).stuck},
	{"L1 endpoint answers late", false, (*chaos).lateAnswers},
	{"L1 takes transactions without an answer", false, (*chaos).swallow},
	{"L1 fees rise", false, (*chaos).raiseFees},
	{"foreign use of a nonce", true, (*chaos).foreignUse},
	{emptied, true, (*chaos).empty},
	{"signer down", false, (*chaos).unsigned},
	{"leader stopped", false, (*chaos).stopLeader},
	{"follower stopped", false, (*chaos).stopFollower},
	{"leadership transferred", false, (*chaos).handOver},
	{"a duty dies", false, (*chaos).dutyDies},
	{"archive object lost", false, (*chaos).loseObject},
	{"archive unreachable", false, (*chaos).archiveAway},
	{"payloads unreachable", false, (*chaos).primaryAway},
	{paused, true, (*chaos).pause},
	{"guardian takes batches back", true, (*chaos).revert},
}

// reorganize takes back blocks that were never final. With one chance in two, the pool drops their transactions.
func (c *chaos) reorganize() (func(), string) {
	most := c.chain.Head().Number - c.floor
	if most == 0 {
		return nil, ""
	}
	deep := 1 + c.random.Uint64N(most)
	length := int(deep) + c.random.IntN(3)
	_, err := c.chain.Reorg(deep, length)
	c.check(err)
	forgotten := c.random.IntN(2) == 0
	if forgotten {
		c.chain.DropPending()
	}
	return nil, fmt.Sprintf("%d blocks replaced by %d, transactions forgotten: %t", deep, length, forgotten)
}

// detour is a reorganization that is undone later, unless the new branch is final by then.
func (c *chaos) detour() (func(), string) {
	old := c.chain.Head()
	if old.Number == c.floor {
		return nil, ""
	}
	deep := 1 + c.random.Uint64N(old.Number-c.floor)
	_, err := c.chain.Reorg(deep, int(deep))
	c.check(err)
	return func() {
		if old.Number-deep >= c.floor {
			c.check(c.chain.Adopt(old.Hash))
		}
	}, fmt.Sprintf("%d blocks", deep)
}

// emptyBlocks mines blocks without the cluster's transactions, as if their fees were too low.
func (c *chaos) emptyBlocks() (func(), string) {
	n := 1 + c.random.IntN(8)
	_, err := c.chain.Reorg(0, n)
	c.check(err)
	return nil, fmt.Sprint(n)
}

func (c *chaos) forget() (func(), string) {
	c.chain.DropPending()
	return nil, "all of it"
}

func (c *chaos) standStill() (func(), string) {
	c.standing = true
	return func() { c.standing = false }, "none"
}

// some gives a quirk to one endpoint, or to both.
func (c *chaos) some(q quirk.Quirk) (mend func(), which string) {
	if i := c.random.IntN(3); i < 2 {
		return c.endpoints[i].With(q), fmt.Sprintf("endpoint %d", i)
	}
	a, b := c.endpoints[0].With(q), c.endpoints[1].With(q)
	return func() { a(); b() }, "both endpoints"
}

func (c *chaos) outage() (func(), string) { return c.some(refuses) }

// stuck freezes an endpoint on a branch that the chain may leave.
func (c *chaos) stuck() (func(), string) {
	i := c.random.IntN(2)
	return c.endpoints[i].With(frozen(c.chain, c.finalized)), fmt.Sprintf("endpoint %d", i)
}

// lateAnswers delays answers, sometimes beyond the clients' timeout.
func (c *chaos) lateAnswers() (func(), string) {
	most := time.Duration(1+c.random.IntN(30)) * 100 * time.Millisecond
	mend, which := c.some(late(most))
	return mend, fmt.Sprintf("%s, up to %s", which, most)
}

func (c *chaos) swallow() (func(), string) { return c.some(swallows) }

// raiseFees raises the fees, sometimes beyond the hard caps.
func (c *chaos) raiseFees() (func(), string) {
	gas, blob := uint64(gwei)<<c.random.IntN(11), uint64(gwei)<<c.random.IntN(8)
	mend, which := c.some(marketFees(gas, blob))
	return mend, fmt.Sprintf("%s: %d gwei, blobs %d gwei", which, gas/gwei, blob/gwei)
}

// spend has the account of one kind of anchors send a value at the nonce that the chain waits for, or the next.
func (c *chaos) spend(value func(has *big.Int) *big.Int) string {
	ctx, key := c.t.Context(), submitterKey+c.random.IntN(2)
	from, to := embedded.DevAddress(key), common.Address(embedded.DevAddress(strangerKey))
	nonce, err := c.client.Nonce(ctx, from, layer1.Latest)
	c.check(err)
	has, err := c.client.Balance(ctx, from, layer1.Latest)
	c.check(err)
	if c.primary != da.ProviderBlob { // a plain transaction that waits would shut the account's blobs out for good
		nonce += c.random.Uint64N(2)
	}
	tx, err := c.signer(key).Sign(ctx, types.NewTx(&types.DynamicFeeTx{
		ChainID: new(big.Int).SetUint64(c.chain.ChainID()), Nonce: nonce, To: &to, Value: value(has),
		Gas: transferGas, GasTipCap: big.NewInt(10 * gwei), GasFeeCap: big.NewInt(100 * gwei),
	}), c.chain.ChainID())
	c.check(err)
	raw, err := tx.MarshalBinary()
	c.check(err)
	outcome := "taken"
	if err = c.client.SendRaw(ctx, raw); err != nil {
		outcome = err.Error()
	}
	return fmt.Sprintf("account %d, nonce %d: %s", key, nonce, outcome)
}

const transferGas = 21_000

func (c *chaos) foreignUse() (func(), string) {
	return nil, c.spend(func(*big.Int) *big.Int { return new(big.Int) })
}

// empty leaves an account without funds until the owner refills it.
func (c *chaos) empty() (func(), string) {
	detail := c.spend(func(has *big.Int) *big.Int {
		rest := has.Sub(has, big.NewInt(transferGas*100*gwei))
		return rest.Mul(rest, big.NewInt(int64(max(0, rest.Sign()))))
	})
	return func() {}, detail
}

func (c *chaos) unsigned() (func(), string) {
	c.submitter.down.Store(true)
	return func() { c.submitter.down.Store(false) }, "the submitter's"
}

// stop ends a replica, unless another one is down: no majority is left without the two.
func (c *chaos) stop(x *replica) (func(), string) {
	for _, y := range c.replicas {
		if y.node == nil {
			return nil, ""
		}
	}
	c.close(x)
	return func() { c.open(x) }, x.id
}

func (c *chaos) stopLeader() (func(), string) {
	if x := c.leading(); x != nil {
		return c.stop(x)
	}
	return nil, ""
}

func (c *chaos) stopFollower() (func(), string) {
	if x := c.replicas[c.random.IntN(len(c.replicas))]; x != c.leading() {
		return c.stop(x)
	}
	return nil, ""
}

func (c *chaos) handOver() (func(), string) {
	x := c.leading()
	if x == nil {
		return nil, ""
	}
	c.transfer(x)
	return nil, "by " + x.id
}

// dutyDies ends a leadership where a duty gets to a named place, if one does in time.
func (c *chaos) dutyDies() (func(), string) {
	places := allPlaces()
	place := places[c.random.IntN(len(places))]
	c.death.arm(place)
	return func() {
		if x := c.leading(); c.death.disarm() && x != nil {
			c.note("%s: reached", place)
			c.transfer(x)
		}
	}, "at " + place
}

// loseObject removes from the archive a batch that does not count as committed yet.
func (c *chaos) loseObject() (func(), string) {
	x := c.leading()
	if x == nil {
		return nil, ""
	}
	heads := x.machine.Cursor().Heads()
	if heads.Committed == heads.Published {
		return nil, ""
	}
	n := heads.Committed + 1 + c.random.Uint64N(heads.Published-heads.Committed)
	b, err := x.machine.SealedHeader(n)
	if err != nil {
		return nil, "" // rolled back meanwhile
	}
	objects, err := filepath.Glob(filepath.Join(c.archiveDir, "*", hex.EncodeToString(b.Hash[:])+"*"))
	c.check(err)
	for _, path := range objects {
		c.check(os.RemoveAll(path)) // a writer's temporary file may be gone by now
	}
	return nil, fmt.Sprintf("batch %d, %d objects", n, len(objects))
}

// archiveAway puts a file in place of the archive's directory, so that every access fails.
func (c *chaos) archiveAway() (func(), string) {
	whole, err := os.Readlink(filepath.Dir(c.archiveDir))
	c.check(err)
	broken := c.t.TempDir()
	c.check(os.WriteFile(filepath.Join(broken, filepath.Base(c.archiveDir)), nil, 0o600))
	c.mount(broken)
	return func() { c.mount(whole) }, "its directory"
}

// mount links a directory as the archive's parent, in one step.
func (r *rig) mount(dir string) {
	r.t.Helper()
	link := filepath.Dir(r.archiveDir)
	r.check(os.Symlink(dir, link+".new"))
	r.check(os.Rename(link+".new", link))
}

func (c *chaos) primaryAway() (func(), string) {
	switch c.primary { //nolint:exhaustive // the others are where L1 or the archive is
	case da.ProviderAltDA:
		c.alt.down.Store(true)
		return func() { c.alt.down.Store(false) }, "alt-DA server"
	case da.ProviderBlob:
		c.chain.SetBeaconFault(embedded.FaultUnavailable)
		return func() { c.chain.SetBeaconFault(embedded.FaultNone) }, "Beacon API"
	}
	return nil, ""
}

// pause lasts until the owner ends it.
func (c *chaos) pause() (func(), string) {
	c.order(guardianKey, c.bank.PauseOrder())
	return func() {}, "by the guardian"
}

// setup is the batch that registers the assets. No fault takes it back, because the test would have to register them again.
const setup uint64 = 1

// revert has the guardian take back some of the batches that are not verified.
func (c *chaos) revert() (func(), string) {
	x, held := c.leading(), c.onL1(0).State
	kept := max(setup, held.LastVerified)
	if x == nil || held.LastCommitted <= kept {
		return nil, ""
	}
	from := held.LastCommitted - c.random.Uint64N(held.LastCommitted-kept)
	parent, err := x.machine.SealedHeader(from - 1)
	if err != nil {
		return nil, "" // final, and released
	}
	c.order(guardianKey, c.bank.RevertOrder(from, parent.Header.Append(nil)))
	return nil, fmt.Sprintf("from %d", from)
}
