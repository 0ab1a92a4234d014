package fsm_test

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Raft hands every committed entry to Apply. Equal entries give equal results on every replica.
func Example() {
	machine := fsm.New(fsm.Config{OnFatal: func(err error) { panic(err) }})
	index := uint64(0)
	apply := func(t command.Type, body []byte) *fsm.Result {
		index++
		result := machine.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: command.EncodeFrame(nil, t, body)}).(*fsm.Result)
		if result.Err != nil {
			panic(result.Err)
		}
		return result
	}

	apply(command.TypeGenesis, command.Genesis{
		Lineage: [16]byte{7}, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits(), TimeMs: 1000,
	}.Append(nil))
	session := apply(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}, Owner: "sequencer", TimeMs: 1001}.Append(nil)).Session

	asset := command.Submission{Session: session, Sequence: 1, Transition: command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: 6}}
	entry := batch.EncodeEntry(nil, &command.Entry{TimeMs: 1002, Submissions: []command.Submission{asset}})
	for range 2 { // the client got no answer, and retries
		receipt := apply(command.TypeEntry, entry).Receipts[0]
		fmt.Println(receipt.Status, receipt.Code)
	}

	sealed := apply(command.TypeSeal, command.Seal{Number: 1, TimeMs: 1003, ProgramVersion: 1}.Append(nil))
	fmt.Printf("batch %d has root %x\n", sealed.Batch, sealed.Root[:6])
	// Output:
	// executed accepted
	// duplicate accepted
	// batch 1 has root 0004862a42fc
}
