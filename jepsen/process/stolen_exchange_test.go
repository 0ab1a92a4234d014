//go:build linux

package process_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// The thefts of TestStolenKeys, in production's layout and while users trade, deposit and exit.
func TestStolenKeysOfAnExchange(t *testing.T) {
	skipWithoutRunbooks(t)
	for name, steal := range map[string]func(*theft, *exchange){
		"sequencer":    (*theft).ofLease,
		"certificates": func(x *theft, _ *exchange) { x.ofCertificates() },
		"submitter":    func(x *theft, _ *exchange) { x.ofSubmitter() },
		"prover": func(x *theft, e *exchange) {
			x.delayProofs(e)
			x.follow(pauseBlock)
			x.follow(proverBlock, x.keyFile("prover")...)
			x.restart()
			x.follow(resumeBlock)
		},
		"guardian": func(x *theft, e *exchange) {
			x.delayProofs(e)
			x.follow(pauseBlock)
			x.restoreProver()
			x.do(fmt.Sprintf("contract revert --from %d --key-file keys/guardian", x.state().LastVerified+1) + onL1)
			x.awaitHalt("re-anchor")
			x.follow(guardianBlock)
			x.follow(reanchorBlock)
			x.follow(resumeBlock)
		},
		"lineage": func(x *theft, _ *exchange) { x.ofLineage() },
		"owner":   func(x *theft, _ *exchange) { x.ofOwner() },
	} {
		t.Run(name, func(t *testing.T) {
			e := openExchange(rehearse(t, options{env: []string{"HOLDFAST_TLS_RELOAD_INTERVAL=500ms"}}))
			x := &theft{
				cluster: e.cluster, version: 2, page: stolenKeysPage(t),
				limited: [2]string{"QUOTE", fmt.Sprint(wealth)}, production: true,
			}
			x.key("new", newKey)
			x.writeKeystore("new.json", newKey)
			steal(x, e)
			e.conclude()
		})
	}
}

// delayProofs keeps batches unverified, as commitUnverified does.
func (x *theft) delayProofs(e *exchange) {
	x.t.Helper()
	x.do("contract roles --key-file keys/owner --prover " + devAddress(traderKey) + onL1)
	e.awaitInFlight()
}

// ofLease is a thief of the sequencer's certificate who takes the lease, and withdraws a trader's money.
func (x *theft) ofLease(e *exchange) {
	x.delayProofs(e)
	var stolen *pb.Receipt
	await(x.t, "the theft", func(ctx context.Context) error {
		seen, err := x.client.GetLease(ctx)
		must(x.t, err)
		lease, err := x.client.Lead(ctx, &pb.LeadRequest{ExpectedEpoch: seen.GetLease().GetEpoch(), TakeOver: true, Holder: "thief"})
		if err == nil {
			stolen, err = lease.Session.Submit(ctx, command.Transition{
				Kind: command.Withdraw, Account: buyer, Asset: quoteToken, Amount: stake / 2, Address: embedded.DevAddress(strangerKey),
			})
		}
		return err
	})
	if !client.Accepted(stolen) {
		x.t.Fatal(stolen)
	}
	e.mayLose = true
	x.do("batch synchronize --until committed --wait 5m")
	x.follow(pauseBlock)
	x.restoreProver()
	x.follow(haltBlock)
	x.changeAuthority()
	x.follow(rollBackBlock, "BATCH", fmt.Sprint(stolen.GetBatch()), "PREVIOUS", fmt.Sprint(stolen.GetBatch()-1))
	x.follow(replayBlock, "SEQUENCE", fmt.Sprint(stolen.GetAcceptedSequence()))
	x.follow(resumeBlock)
}
