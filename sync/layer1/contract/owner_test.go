package contract_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm/runtime"
	"github.com/ethereum/go-ethereum/params"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Readers find the bulletin and recognize a delayed owner by their code, so neither may change.
func TestCompanionsNeverChange(t *testing.T) {
	all := readArtifact(t, "Companions.json").Contracts
	for name, c := range map[string]struct{ bin, want string }{
		"Bulletin.sol:Bulletin":  {contract.BulletinMetaData.Bin, "e4e8b3f2e483027a"},
		"Owner.sol:DelayedOwner": {contract.DelayedOwnerMetaData.Bin, "0c9b887be0af3d4e"},
	} {
		code := all[name].BinRuntime
		if got := fmt.Sprintf("%.8x", sha256.Sum256(common.FromHex(c.bin))); got != c.want {
			t.Errorf("%s has the hash %s", name, got)
		}
		if !strings.HasSuffix(c.bin, code) || len(code) < len(c.bin)/2 {
			t.Errorf("the creation code of %s does not end with its code", name)
		}
	}
}

// The roles of Owner.sol.
const asSubmitter, asProver, asGuardian, asOwner, asAdmin = 0, 1, 2, 3, 4

const ownerDelay = uint64(22 * day / time.Second)

// owned is the contract under a delayed owner, on a bare EVM.
type owned struct {
	t              rapid.TB
	evm            runtime.Config
	holdfast, self common.Address
	binding        *contract.Holdfast
	owner          *contract.DelayedOwner
}

func account(i int) common.Address { return common.Address{0xac, byte(i)} }

// newOwned returns a contract whose roles the accounts 0 to 2 have. Its admin is account 3, and account 4 is a spare
// submitter that was approved before the hand-over.
func newOwned(t rapid.TB) *owned {
	db, err := state.New(types.EmptyRootHash, state.NewDatabaseForTesting())
	if err != nil {
		t.Fatal(err)
	}
	o := &owned{t: t, binding: contract.NewHoldfast(), owner: contract.NewDelayedOwner()}
	o.evm = runtime.Config{State: db, ChainConfig: params.MergedTestChainConfig, Time: 1e9, Random: new(common.Hash)}
	admin := account(3)
	o.holdfast, err = o.create(contract.Holdfast2MetaData.Bin, contract.NewHoldfast2().PackConstructor(
		admin, account(0), account(1), account(2), genesisRoot, programVersion, account(9), ownerDelay,
		contract.Holdfast2Options{ExitDeadline: uint32(exitDeadline / time.Second), Treasury: treasury}))
	o.must(err)
	o.self, err = o.create(contract.DelayedOwnerMetaData.Bin, o.owner.PackConstructor(o.holdfast, admin, uint32(ownerDelay)))
	o.must(err)
	o.must(o.call(admin, o.holdfast, o.binding.PackTransferOwnership(o.self)))
	o.must(o.call(admin, o.self, o.owner.PackApprove(asSubmitter, account(4))))
	o.must(o.execute(admin, o.binding.PackAcceptOwnership()))
	return o
}

func (o *owned) must(err error) {
	if o.t.Helper(); err != nil {
		o.t.Fatal(err)
	}
}

func (o *owned) create(bin string, arguments []byte) (common.Address, error) {
	_, address, _, err := runtime.Create(append(common.FromHex(bin), arguments...), &o.evm)
	return address, err
}

func (o *owned) call(from, to common.Address, data []byte) error {
	o.evm.Origin = from
	out, _, err := runtime.Call(to, data, &o.evm)
	if err != nil && len(out) >= 4 {
		if reason, unknown := o.owner.UnpackError(out); unknown == nil {
			return fmt.Errorf("%T", reason)
		}
	}
	return err
}

func (o *owned) execute(from common.Address, data []byte) error {
	return o.call(from, o.self, o.owner.PackExecute(data))
}

// holders returns who has each role, or to whom it is offered.
func (o *owned) holders() (h [5]common.Address, admin common.Address) {
	read := func(to common.Address, data []byte) []byte {
		out, _, err := runtime.Call(to, data, &o.evm)
		o.must(err)
		return out
	}
	seen, err := o.binding.UnpackInspect(read(o.holdfast, o.binding.PackInspect(0)))
	o.must(err)
	own, err := o.owner.UnpackDescribe(read(o.self, o.owner.PackDescribe()))
	o.must(err)
	offered := common.BytesToAddress(read(o.holdfast, o.binding.PackPendingOwner()))
	return [5]common.Address{seen.State.Submitter, seen.State.Prover, seen.State.Guardian, offered, own.NextAdmin}, own.Admin
}

func TestOwnerRefusals(t *testing.T) {
	o := newOwned(t)
	admin, b := account(3), o.owner
	refused := func(name string, err error) {
		if t.Helper(); err == nil || !strings.HasSuffix(err.Error(), name) {
			t.Errorf("%v; want %s", err, name)
		}
	}
	for wait, ok := range map[time.Duration]bool{exitDeadline: false, exitDeadline + time.Second: true} {
		_, err := o.create(contract.DelayedOwnerMetaData.Bin, b.PackConstructor(o.holdfast, admin, uint32(wait/time.Second)))
		if (err == nil) != ok {
			t.Errorf("a delay of %v: %v", wait, err)
		}
	}
	refused("AdminNeeded", o.call(admin, o.self, b.PackRenounceOwnership()))
	refused("AlreadyApproved", o.call(admin, o.self, b.PackApprove(asSubmitter, account(4))))
	refused("NotApproved", o.execute(admin, o.binding.PackSetRoles(account(0), account(4), account(2))))
	for i := range 31 {
		o.must(o.call(admin, o.self, b.PackApprove(asProver, account(10+i))))
	}
	refused("TooManyApprovals", o.call(admin, o.self, b.PackApprove(asGuardian, account(5))))
	refused("StillWaiting", o.execute(admin, o.binding.PackSetRoles(account(0), account(10), account(2))))
	if o.call(admin, o.holdfast, o.binding.PackSetRoles(account(5), account(1), account(2))) == nil {
		t.Error("the admin is still the contract's owner")
	}
}

// Whatever anybody does, an account gets a role exactly if the admin asks for it with an unused approval that has
// waited, and the admin can always end a pause.
func TestOwnerWaitsForRolesAndForNothingElse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type approval struct {
			role    uint8
			account common.Address
		}
		o, usableFrom := newOwned(t), map[approval]uint64{{asSubmitter, account(4)}: 0}
		holders, admin := o.holders()
		draw := func(t *rapid.T) (from common.Address, a approval) {
			from = rapid.SampledFrom([]common.Address{admin, admin, admin, account(0), account(5)}).Draw(t, "from")
			return from, approval{rapid.Uint8Range(0, 4).Draw(t, "role"), account(rapid.IntRange(3, 5).Draw(t, "account"))}
		}
		expect := func(t *rapid.T, want bool, err error) bool {
			if want != (err == nil) {
				t.Fatalf("%v; want success: %t", err, want)
			}
			return want
		}
		t.Repeat(map[string]func(*rapid.T){
			"approve": func(t *rapid.T) {
				from, a := draw(t)
				_, had := usableFrom[a]
				if expect(t, from == admin && !had, o.call(from, o.self, o.owner.PackApprove(a.role, a.account))) {
					usableFrom[a] = o.evm.Time + ownerDelay
				}
			},
			"revoke": func(t *rapid.T) {
				from, a := draw(t)
				_, had := usableFrom[a]
				if expect(t, from == admin && had, o.call(from, o.self, o.owner.PackRevoke(a.role, a.account))) {
					delete(usableFrom, a)
				}
			},
			"give": func(t *rapid.T) {
				from, a := draw(t)
				next := holders
				next[a.role] = a.account
				data := o.owner.PackExecute(o.binding.PackSetRoles(next[asSubmitter], next[asProver], next[asGuardian]))
				switch a.role {
				case asOwner:
					data = o.owner.PackExecute(o.binding.PackTransferOwnership(a.account))
				case asAdmin:
					data = o.owner.PackTransferOwnership(a.account)
				}
				at, had := usableFrom[a]
				same := next == holders && a.role < asOwner
				if expect(t, from == admin && (same || had && at <= o.evm.Time), o.call(from, o.self, data)) && !same {
					holders = next
					delete(usableFrom, a)
				}
			},
			"accept": func(t *rapid.T) {
				_, a := draw(t)
				if expect(t, a.account == holders[asAdmin], o.call(a.account, o.self, o.owner.PackAcceptOwnership())) {
					admin, holders[asAdmin] = a.account, common.Address{}
				}
			},
			"pause": func(t *rapid.T) {
				from, _ := draw(t)
				o.must(o.call(holders[asGuardian], o.holdfast, o.binding.PackPause()))
				if !expect(t, from == admin, o.execute(from, o.binding.PackUnpause())) {
					o.must(o.execute(admin, o.binding.PackUnpause()))
				}
			},
			"wait": func(t *rapid.T) {
				o.evm.Time += rapid.SampledFrom([]uint64{1, ownerDelay - 1, ownerDelay}).Draw(t, "seconds")
			},
			"": func(t *rapid.T) {
				if got, gotAdmin := o.holders(); got != holders || gotAdmin != admin {
					t.Fatalf("holders %x under %x; want %x under %x", got, gotAdmin, holders, admin)
				}
			},
		})
	})
}
