package manager_test

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// rival is a second sequencer with the cluster's keys and a copy of its state. It seals batches of the same lineage that the
// cluster does not know.
type rival struct {
	r        *rig
	m        *fsm.Machine
	index    uint64
	session  uint64
	sequence uint64
}

// rival copies the cluster's state at the end of a batch.
func (r *rig) rival(to uint64) *rival {
	r.t.Helper()
	v := &rival{r: r, m: fsm.New(fsm.Config{})}
	r.t.Cleanup(v.m.Close)
	leader := r.leader()
	v.must(command.TypeGenesis, leader.machine.Status().Genesis.Append(nil))
	for n := uint64(1); n <= to; n++ {
		b, err := leader.machine.Sealed(n)
		r.check(err)
		v.adopt(b)
	}
	v.session = v.must(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{7}, Owner: "rival", TimeMs: now()}.Append(nil)).Session
	return v
}

func now() int64 { return time.Now().UnixMilli() }

func (v *rival) must(kind command.Type, body []byte) *fsm.Result {
	v.r.t.Helper()
	v.index++
	result := v.m.Apply(&raft.Log{Index: v.index, Type: raft.LogCommand, Data: command.EncodeFrame(nil, kind, body)}).(*fsm.Result)
	v.r.check(result.Err)
	return result
}

func (v *rival) adopt(b *fsm.SealedBatch) {
	v.r.t.Helper()
	for _, piece := range command.Adoption([command.HeaderBytes]byte(b.Header.Append(nil)), b.Payload, "copy", now()) {
		v.must(command.TypeAdopt, piece.Append(nil))
	}
}

// seal makes a batch of n transitions of the flow and archives it.
func (v *rival) seal(n int) *fsm.SealedBatch {
	v.r.t.Helper()
	const most = 4096 // in one entry
	for left := n; left > 0; left -= most {
		subs, low := make([]command.Submission, min(left, most)), v.sequence
		for i := range subs {
			v.sequence++
			subs[i] = command.Submission{Session: v.session, Sequence: v.sequence}
			v.r.flow.Next(&subs[i].Transition)
		}
		v.must(command.TypeEntry, batch.EncodeEntry(nil, &command.Entry{
			TimeMs: now(), Submissions: subs, Acks: []command.Ack{{Session: v.session, Low: low}},
		}))
	}
	number := v.m.Position().Batch + 1
	v.must(command.TypeSeal, command.Seal{Number: number, TimeMs: now(), ProgramVersion: 1}.Append(nil))
	b, err := v.m.Sealed(number)
	v.r.check(err)
	_, err = v.r.da.Archive().Publish(v.r.t.Context(), b.Header, b.Payload)
	v.r.check(err)
	return b
}

// verify verifies the rival's batches on L1, from one on, with development proofs.
func (v *rival) verify(first uint64) {
	v.r.t.Helper()
	var headers []batch.Header
	var proofs [][]byte
	last := v.m.Position().Batch
	for n := first; n <= last; n++ {
		input, err := zkvm.InputOf(v.m, n, guest.Deployment{ChainID: v.r.chain.ChainID(), Contract: v.r.contract})
		v.r.check(err)
		output, err := guest.Run(input, guest.Host{})
		v.r.check(err)
		p, err := develop.Prove(proof.Statement{Program: developmentProgram, Public: output[:guest.JournalSize]})
		v.r.check(err)
		b, err := v.m.Sealed(n)
		v.r.check(err)
		headers, proofs = append(headers, b.Header), append(proofs, p)
	}
	v.r.check(v.r.sender(cursor.Verify, proverKey).Verify(v.r.t.Context(), v.r.cursor().Epoch().Counter, headers, proofs))
	v.r.eventually("L1 has verified the batches", func() bool { return v.r.onL1(last).Verified() })
}

var allowed = [][20]byte{embedded.DevAddress(submitterKey)} //nolint:gochecknoglobals // a constant
