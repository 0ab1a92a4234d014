//go:build linux

package process_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethclient"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// The blocks of stolen-keys.md.
const (
	pauseBlock = iota
	haltBlock
	rollBackBlock
	replayBlock
	reviewBlock
	submitterBlock
	proverBlock
	guardianBlock
	reanchorBlock
	ownerBlock
	resumeBlock
	stolenBlocks
)

func stolenKeysPage(t *testing.T) [][]string {
	t.Helper()
	if release != "" { // it has no replay
		return slices.Insert(runbook(t, "stolen-keys.md", stolenBlocks-1), replayBlock, nil)
	}
	return runbook(t, "stolen-keys.md", stolenBlocks)
}

// Development accounts, next to those of the submitter, the prover and the stranger, who is the thief here.
const (
	ownerKey    = 2
	guardianKey = 4
	newKey      = 5
	traderKey   = 6
)

const onL1 = " --config cluster/node1/holdfast.yaml"

// In each case a thief uses a stolen key, and the operator follows runbooks/stolen-keys.md. Afterwards the
// stolen key is refused, no money is missing, and the cluster anchors again.
func TestStolenKeys(t *testing.T) {
	skipWithoutRunbooks(t)
	for name, steal := range map[string]func(*theft){
		"sequencer":    (*theft).ofSequencer,
		"stuck-commit": (*theft).ofSequencerWithStuckCommit,
		"certificates": (*theft).ofCertificates,
		"submitter":    (*theft).ofSubmitter,
		"prover":       (*theft).ofProver,
		"guardian":     (*theft).ofGuardian,
		"lineage":      (*theft).ofLineage,
		"owner":        (*theft).ofOwner,
	} {
		for version := 1; version <= 2; version++ {
			t.Run(fmt.Sprintf("%s/contract%d", name, version), func(t *testing.T) {
				t.Parallel()
				x := newTheft(t, version)
				steal(x)
				x.do("withdraw 1000 --until finalized" + x.funds + asSequencer)
				x.checkConsistent()
				if token, err := x.contract.Token(t.Context(), 1, layer1.Latest); err != nil || token.Held != 1000 {
					t.Errorf("the contract holds %d of the 1000 deposited units, %v", token.Held, err)
				}
			})
		}
	}
}

// theft is a cluster with a separate key for each role, and a final deposit of 1000 units.
type theft struct {
	*cluster
	version int    // of the contract
	funds   string // the flags that name the deposit's account and asset
	page    [][]string
	// endpoint is where the replicas find L1; nil in production's layout.
	endpoint *quirk.Endpoint
	// limited is an asset and its daily limit.
	limited [2]string
	// production says that the contract is in rollup mode, and that the replicas' L1 keys are keystores.
	production bool
}

func newTheft(t *testing.T, version int) *theft {
	t.Helper()
	x := &theft{version: version, page: stolenKeysPage(t), limited: [2]string{"1", "1000"}}
	chain := startL1(t, blockInterval)
	x.endpoint = quirk.Before(t, chain.URL())
	roles := []string{"--owner", devAddress(ownerKey), "--guardian", devAddress(guardianKey)}
	if version == layer1.ContractVersion1 {
		roles = []string{"--contract", deployFirstContract(t, chain)}
	}
	x.cluster = newCluster(t, options{
		chain: chain, l1: x.endpoint.URL,
		tls: true, env: []string{ // no case is about elections, which a busy machine causes
			"HOLDFAST_TLS_RELOAD_INTERVAL=500ms", "HOLDFAST_RAFT_HEARTBEAT_TIMEOUT=2s", "HOLDFAST_RAFT_ELECTION_TIMEOUT=2s",
		},
		init: roles,
	})
	for name, i := range map[string]int{"owner": ownerKey, "guardian": guardianKey, "new": newKey, "trader": traderKey} {
		x.key(name, i)
	}
	x.do("market asset register --asset 1 --token eth --decimals 9" + asSequencer)
	x.do("contract list-token --asset 1 --token eth --scale 9 --key-file keys/owner" + onL1)
	out, err := x.runLine(x.commandLine("deposit 1000 --asset 1 --key-file keys/trader --wait-account 5m -o json" + onL1))
	id := regexp.MustCompile(`"account_id": "?(\d+)`).FindStringSubmatch(out)
	if err != nil || id == nil {
		t.Fatalf("deposit: %v\n%s", err, out)
	}
	x.funds = " --asset 1 --account " + id[1]
	x.awaitDrained()
	return x
}

func (x *theft) ofSequencer() {
	x.copy("cluster/clients/sequencer", "stolen")
	withdraw := "withdraw 900 --credentials stolen --to " + devAddress(strangerKey) + x.funds
	stolen := x.commitUnverified(withdraw)
	x.follow(pauseBlock)
	x.restoreProver()
	x.follow(haltBlock)
	x.changeAuthority()
	x.follow(rollBackBlock, "BATCH", fmt.Sprint(stolen), "PREVIOUS", fmt.Sprint(stolen-1))
	x.follow(replayBlock, "SEQUENCE", "1-1000")
	x.follow(resumeBlock)
	x.refused(withdraw+" --timeout 3s", "certificate")
}

// ofSequencerWithStuckCommit has the theft's commit wait in a pool that takes no replacement, until after the resume.
func (x *theft) ofSequencerWithStuckCommit() {
	var stuck atomic.Pointer[types.Transaction]
	mend := x.endpoint.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		tx := new(types.Transaction)
		if q.Method != "eth_sendRawTransaction" || tx.UnmarshalBinary(common.FromHex(q.Param(0))) != nil {
			return nil
		}
		from, _ := types.Sender(types.LatestSignerForChainID(tx.ChainId()), tx)
		if from != embedded.DevAddress(submitterKey) {
			return nil
		}
		stuck.CompareAndSwap(nil, tx)
		return quirk.Result(strconv.Quote(tx.Hash().Hex()))
	}))
	stolen := x.state().LastCommitted + 1
	x.do("withdraw 900 --to " + devAddress(strangerKey) + x.funds + asSequencer)
	await(x.t, "the commit", func(context.Context) error {
		if stuck.Load() == nil {
			return errors.New("it is not sent")
		}
		return nil
	})
	x.follow(pauseBlock)
	x.follow(haltBlock)
	x.changeAuthority()
	lines := adapted(x.replicas[0], x.page[rollBackBlock], "BATCH", fmt.Sprint(stolen), "PREVIOUS", fmt.Sprint(stolen-1))
	endSessions, revert, rollBack := lines[:1], lines[1:2], strings.TrimPrefix(lines[2], "holdfast ")
	x.run(endSessions)
	x.expectOutput(x.commandLine(rollBack), stuck.Load().Hash().Hex())
	x.follow(resumeBlock)

	builder, err := ethclient.DialContext(x.t.Context(), x.l1.URL())
	must(x.t, err)
	defer builder.Close()
	must(x.t, builder.SendTransaction(x.t.Context(), stuck.Load()))
	x.awaitHalt(fmt.Sprint("contract revert --from ", stolen))
	mend()
	x.run(revert)
	x.awaitHalts(func(halts string) bool { return halts == "" })
}

func (x *theft) ofCertificates() {
	limit := "risk.daily_withdrawals." + x.limited[0]
	x.do("config set " + limit + " " + x.limited[1])
	stolen := map[string]string{
		"operator": "cluster/clients/operator", "guardian": "cluster/clients/guardian",
		"prover": "cluster/clients/prover", "replica": "cluster/node2/tls",
	}
	for name, dir := range stolen {
		x.copy(dir, name)
	}
	x.do("cluster tls issue --authority cluster/ca --client forged --role operator --out forged")
	stolen["forged"] = ""
	for name := range stolen {
		x.do("status --credentials " + name)
	}
	x.do("config unset " + limit + " --credentials forged")
	x.do("cluster halt --scope intake --reason thief --credentials guardian")
	x.follow(pauseBlock)
	x.changeAuthority()
	x.expectOutput(x.commandLine("cluster audit"), "client/forged")
	x.follow(reviewBlock, "ASSET", x.limited[0], "AMOUNT", x.limited[1])
	x.follow(resumeBlock)
	x.expectOutput(x.commandLine("config list"), limit)
	for name := range stolen {
		x.do("cluster tls trust --authority cluster/ca-new " + name) // so that it is the replicas that refuse
		x.refused("cluster audit --timeout 2s --credentials "+name, "certificate")
	}
}

func (x *theft) ofSubmitter() {
	var foreign batch.Header
	var commit layer1.Order
	x.race(submitterKey, func(s layer1.State) layer1.Order {
		parent := x.header(s.LastCommitted)
		foreign = parent
		foreign.Number, foreign.ParentHash, foreign.PreRoot = parent.Number+1, parent.Hash(), parent.PostRoot
		foreign.InboxFrom = parent.InboxTo
		commit = x.commitOf(foreign)
		return commit
	})
	x.awaitHalt("foreign")
	x.follow(pauseBlock)
	x.follow(submitterBlock, append(x.keyFile("submitter"), "BATCH", fmt.Sprint(foreign.Number))...)
	x.restart()
	x.awaitHalts(func(halts string) bool { return halts == "" }) // the leader has seen the revert
	x.follow(resumeBlock)
	x.reverts(submitterKey, commit, "NotSubmitter")
}

// commitOf returns a thief's commit, with the highest epoch that it can get and a payload that nobody can decode.
func (x *theft) commitOf(h batch.Header) layer1.Order {
	epoch := uint64(math.MaxUint64)
	if x.version == 2 {
		epoch = 1 << 32 // it refuses a much higher one
	}
	ref := contract.DaRef{Provider: uint8(da.ProviderArchive), Commitment: [32]byte{1}, Size: 1}
	var envelope []byte
	if x.production {
		envelope = make([]byte, da.EnvelopeHeaderSize+ref.Size)
		ref.Provider, ref.Commitment = uint8(da.ProviderCalldata), crypto.Keccak256Hash(envelope)
		ref.Extra = []byte{3: da.EnvelopeHeaderSize + 1} // its distance from the end of the call data
	}
	data := contract.NewHoldfast().PackCommitBatches(epoch, [][]byte{h.Append(nil)}, []contract.DaRef{ref})
	return layer1.Order{Name: "commit", Data: append(data, envelope...)}
}

// race sends a call that depends on the contract's state, until the thief is quicker than the cluster's next commit.
func (x *theft) race(key int, call func(layer1.State) layer1.Order) {
	x.t.Helper()
	await(x.t, "the thief's transaction", func(context.Context) error { return x.send(key, call(x.state())) })
}

// keyFile returns the replacements for a block that puts the new key into the file of a role.
func (x *theft) keyFile(role string) []string {
	if x.production {
		return []string{"keys/new cluster/" + role + ".key", "keys/new.json keys/" + role + ".json"}
	}
	return []string{role + ".key", role + ".dev"}
}

func (x *theft) ofProver() {
	number := x.commitUnverified(registerAnother)
	x.do("cluster halt --scope anchoring --reason test") // so that the thief is first
	x.restoreProver()
	verify := layer1.Order{Name: "verify", Data: contract.NewHoldfast().PackVerifyBatches(
		number, [][]byte{x.header(number).Append(nil)}, [][]byte{nil})}
	must(x.t, x.send(proverKey, verify))
	x.follow(pauseBlock)
	x.follow(proverBlock, x.keyFile("prover")...)
	x.restart()
	x.follow(resumeBlock)
	x.reverts(proverKey, verify, "NotProver")
}

func (x *theft) ofGuardian() {
	number := x.commitUnverified(registerAnother)
	must(x.t, x.send(guardianKey, x.contract.PauseOrder()))
	x.restoreProver()
	x.do(fmt.Sprintf("contract revert --from %d --key-file keys/guardian", number) + onL1)
	x.awaitHalt("re-anchor")
	x.follow(guardianBlock)
	x.follow(reanchorBlock)
	x.follow(resumeBlock)
	x.reverts(guardianKey, x.contract.PauseOrder(), "NotGuardian")
}

// ofLineage is a thief of the guardian's key who hands the contract over.
func (x *theft) ofLineage() {
	x.race(guardianKey, func(s layer1.State) layer1.Order {
		return x.contract.TakeOverOrder([16]byte{1}, s.LastCommitted, s.LastHash)
	})
	x.awaitHalt("superseded")
	x.follow(pauseBlock)
	x.follow(guardianBlock)
	x.run(x.page[resumeBlock][:1])
	for _, r := range x.replicas {
		x.stop(r)
	}
	page := runbook(x.t, "disputed-roots.md", 4)
	x.run(page[1])
	x.run(page[2])
	x.awaitHalts(func(halts string) bool { return !strings.Contains(halts, "superseded") })
	x.run(page[3])
	x.reverts(guardianKey, x.contract.PauseOrder(), "NotGuardian")
}

func (x *theft) ofOwner() {
	thief := embedded.DevAddress(strangerKey)
	seize := x.contract.RolesOrder(thief, thief, thief)
	must(x.t, x.send(ownerKey, seize))
	must(x.t, x.send(strangerKey, x.contract.PauseOrder()))
	must(x.t, x.send(ownerKey, x.contract.OfferOwnershipOrder(thief)))
	x.follow(ownerBlock,
		"SUBMITTER", devAddress(submitterKey), "PROVER", devAddress(proverKey), "GUARDIAN", devAddress(guardianKey))
	x.follow(resumeBlock)
	x.reverts(ownerKey, seize, "NotOwner")
	x.reverts(strangerKey, x.contract.AcceptOwnershipOrder(), "NotPendingOwner")
	x.reverts(strangerKey, x.contract.PauseOrder(), "NotGuardian")
}

// registerAnother is a command that makes a transition, and moves no money. Its token has no code.
const registerAnother = "market asset register --asset 2 --token 0x00000000000000000000000000000000000000aa" +
	" --decimals 0 --force --credentials cluster/clients/sequencer"

const asSequencer = " --credentials cluster/clients/sequencer"

// follow runs a block of the page. names are pairs of a text on the page and its replacement.
func (x *theft) follow(block int, names ...string) {
	x.t.Helper()
	x.run(adapted(x.replicas[0], x.page[block], append(names, "NEW", devAddress(newKey))...))
}

// run runs commands in the environment that the page assumes. It repeats those that wait for the cluster to see L1.
func (x *theft) run(commands []string) {
	x.t.Helper()
	for _, line := range commands {
		switch command, ours := strings.CutPrefix(line, "holdfast "); {
		case !ours || strings.HasPrefix(command, "node "):
			x.runBlock([]string{line})
		case strings.HasPrefix(command, "recover reconcile "):
			x.operate(command)
		default:
			x.do(command)
		}
	}
}

// do runs a command of holdfast once, by default as the operator.
func (x *theft) do(command string) {
	x.t.Helper()
	x.runBlock([]string{x.commandLine(command + " --timeout " + patience.String())})
}

func (x *theft) refused(command, why string) {
	x.t.Helper()
	if out, err := x.runLine(x.commandLine(command)); err == nil || !strings.Contains(out, why) {
		x.t.Errorf("%s: %v, want a refusal with %q in\n%s", command, err, why, out)
	}
}

func (x *theft) copy(from, to string) {
	x.t.Helper()
	x.runBlock([]string{"cp -rp " + from + " " + to})
}

func (x *theft) send(key int, o layer1.Order) error {
	signer, err := signer.NewKey(embedded.DevKey(key))
	if err == nil {
		_, err = x.contract.Send(x.t.Context(), signer, o)
	}
	return err
}

func (x *theft) reverts(key int, o layer1.Order, why string) {
	x.t.Helper()
	if err := x.send(key, o); err == nil || !strings.Contains(err.Error(), why) {
		x.t.Errorf("%s with a stolen key: %v, want %s", o.Name, err, why)
	}
}

func (x *theft) header(number uint64) batch.Header {
	x.t.Helper()
	got, err := client.AskAt(x.t.Context(), x.client, x.awaitLeader().rpc, pb.NewStateServiceClient,
		pb.StateServiceClient.GetBatch, &pb.GetBatchRequest{Number: number})
	must(x.t, err)
	header, err := batch.DecodeHeader(got.GetBatch().GetHeader())
	must(x.t, err)
	return header
}

// commitUnverified submits a transition and returns its committed batch. Real proofs take minutes; here the cluster
// loses the prover's role instead, until restoreProver.
func (x *theft) commitUnverified(command string) uint64 {
	x.t.Helper()
	x.do("contract roles --key-file keys/owner --prover " + devAddress(traderKey) + onL1)
	x.do(command)
	x.do("batch synchronize --until committed")
	return x.state().LastVerified + 1
}

func (x *theft) restoreProver() {
	x.t.Helper()
	x.do("contract roles --key-file keys/owner --prover " + devAddress(proverKey) + onL1)
}

func (x *theft) awaitHalt(text string) {
	x.t.Helper()
	x.awaitHalts(func(halts string) bool { return strings.Contains(halts, text) })
}

func (x *theft) awaitHalts(expected func(halts string) bool) {
	x.t.Helper()
	await(x.t, "the halts", func(ctx context.Context) error {
		s, err := x.status(ctx, x.replicas[0])
		if halts := strings.Join(s.GetHalts(), "\n"); err == nil && !expected(halts) {
			err = fmt.Errorf("the halts are %q", halts)
		}
		return err
	})
}

// changeAuthority runs the three rounds of key-rotation.md.
func (x *theft) changeAuthority() {
	x.t.Helper()
	for _, commands := range runbook(x.t, "key-rotation.md", 5)[1:4] {
		before := map[*replica]float64{}
		x.awaitMetric("holdfast_tls_reloads_total", func(r *replica, v float64) bool { before[r] = v; return true })
		x.runBlock(commands)
		x.awaitMetric("holdfast_tls_reloads_total", func(r *replica, v float64) bool { return v > before[r] })
	}
	x.awaitLeader()
}

// restart restarts the replicas one by one.
func (x *theft) restart() {
	x.t.Helper()
	for _, r := range x.replicas {
		x.stop(r)
		x.start(r)
		x.awaitCaughtUp()
	}
	x.awaitLeader()
}

// deployFirstContract deploys a contract of version 1, as 0.5.0 could, and returns its address.
func deployFirstContract(t *testing.T, chain *embedded.Chain) string {
	t.Helper()
	l1, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{chain.URL()}, ChainID: chain.ChainID()})
	must(t, err)
	defer l1.Close()
	owner, err := signer.NewKey(embedded.DevKey(ownerKey))
	must(t, err)
	d, err := layer1.Deploy(t.Context(), l1, owner, layer1.DeployParams{
		Owner: owner.Address(), Guardian: embedded.DevAddress(guardianKey),
		Submitter: embedded.DevAddress(0), Prover: embedded.DevAddress(1), ProgramVersion: 1,
	})
	must(t, err)
	return fmt.Sprintf("%#x", d.Contract)
}
