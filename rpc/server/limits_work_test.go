package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const workHead = `
## Work that an order causes

Every batch is executed again in the zkVM. To keep that execution within 512 MiB and 5 s of one CPU core
([figures](figures.md#under-background-load)), the cluster limits a batch's *cost*.

Each order or other transition costs 1. Each record of the state that the batch touches, such as a balance, costs 4. As
soon as one more order could exceed the limit, the cluster closes the batch, even in the middle of a request.

With blobs or call data, a batch is also [closed early enough](../concepts/layers.md#batches-fit-their-provider) to fit
into one L1 transaction.

` + tableHead

func workLimits() []limitRow {
	const cutAt = fsm.MaxBatchCost - 4*state.MaxRecords - state.MaxTouched
	return []limitRow{
		{"Resting orders that one order trades with", state.MaxTouched, "", "", true, "the rest is dropped", false, trySweep},
		{"Cost of a batch before its last order", cutAt, "", "", true, "another batch", true, tryBatchCost},
	}
}

const backlogHead = `
## While a layer is away

Until a batch is final, every replica keeps it in memory and in its snapshots. After a rollback to an earlier batch,
replicas also keep the removed batches, until the client that submits orders acknowledges the rollback. Together these
batches are the *backlog*.

The backlog is limited in batches and in bytes. The byte limit is ` + "`intake.max_backlog_bytes`" + `, by default a quarter of
the smallest member's heap. An alert fires at half of either limit. At the full limit, the leader refuses transitions
with ` + "`OVERLOADED`" + `. [Figures](figures.md#while-a-layer-is-away) has the size of a week's backlog.

` + tableHead

func backlogLimits() []limitRow {
	return []limitRow{
		{"Batches that are not final", fsm.MaxUnfinalized, "", "", false, "OVERLOADED", false, func(_ *testing.T, n int) string {
			return answerIf("OVERLOADED", errorIf(fsm.Backlog{Batches: uint64(n - 1)}.Fill(0) >= 1)) // before the last one
		}},
		{"Audit entries that wait for the archive", cursor.MaxHeldAudit, "", "", true, "the oldest go", false, tryHeldAudit},
		{"Rollbacks that keep their header hashes and evidence", cursor.DetailedRollbacks, "", "", true, "the oldest go", false, tryRollbacks},
	}
}

func tryHeldAudit(t *testing.T, n int) string {
	t.Helper()
	c := cursor.New()
	if err := c.Apply(cursor.AuditHeld{From: 1}, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	for range n {
		c.Lease("core", "taken", cursor.Context{})
	}
	restored, err := cursor.Decode(c.Append(nil))
	if err != nil {
		t.Fatal(err)
	}
	entries, _, _ := restored.Audit()
	return answerIf("the oldest go", errorIf(len(entries) < n))
}

func tryRollbacks(t *testing.T, n int) string {
	t.Helper()
	d := newSoloSequencer(t)
	for range n {
		back := command.Rollback{Reason: "test", Evidence: []byte{1}, TimeMs: 1}
		if _, err := propose(t.Context(), d.cfg.Cluster, command.TypeRollback, back.Append(nil)); err != nil {
			t.Fatal(err)
		}
	}
	all := d.cfg.Machine.Cursor().Rollbacks()
	if len(all) != n {
		t.Fatalf("%d records of %d rollbacks", len(all), n)
	}
	return answerIf("the oldest go", errorIf(all[0].Evidence == nil))
}

const namesHead = `
## Names

The names below may contain only the listed characters. Other text may contain control characters, which are escaped in
command output, logs, JSON, metrics, shell completions and the console.

` + tableHead

func nameLimits() []limitRow {
	named := func(try func(t *testing.T, name string) string) func(*testing.T, int) string {
		return func(t *testing.T, n int) string {
			t.Helper()
			for _, forged := range []string{"a\nb", "a\x1b[2Jb", "a\u202eb", "a\x00b"} {
				if try(t, forged) == "" {
					t.Errorf("%q is taken", forged)
				}
			}
			return try(t, strings.Repeat("a", n))
		}
	}
	return []limitRow{
		{"Member: a-z and 0-9, with `-` and `.` between them", 63, "bytes", "", false, "INVALID", false, named(func(_ *testing.T, name string) string {
			return reason(checkNewMemberName("id", name))
		})},
		{"Identity: letters and digits, with `-`, `.`, `_` and `@` between them", 128, "bytes", "", false, "no certificate", false, named(func(_ *testing.T, name string) string {
			return answerIf("no certificate", mtls.Identity{Cluster: "c", Kind: mtls.Client, Name: name}.Validate())
		})},
		{"Owner of a session: one line of printable text", maxOwner, "bytes", "", false, "INVALID", false, named(func(t *testing.T, name string) string {
			t.Helper()
			return reason(newSoloSequencer(t).open(name))
		})},
		{"Holder of the lease: one line of printable text", command.MaxHolder, "bytes", "", false, "INVALID", false, named(func(t *testing.T, name string) string {
			t.Helper()
			return tryLead(t, &pb.LeadRequest{Holder: name})
		})},
		{
			"Core that attests: one line of printable text", cursor.MaxCoreName, "bytes", "", false, "INVALID", false,
			named(func(_ *testing.T, name string) string {
				req := &pb.AttestRequest{Core: name, HeaderHash: make([]byte, 32), Checksums: &pb.Checksums{}}
				_, err := parseAttestation(req)
				return reason(err)
			}),
		},
	}
}

// soloSequencer is a leader without peers, with the configuration's default limits and the newest version.
type soloSequencer struct {
	*sequencerService
	t                 *testing.T
	opened            int
	session, sequence uint64
}

func newSoloSequencer(t *testing.T) *soloSequencer {
	t.Helper()
	c := &soloCluster{machine: fsm.New(fsm.Config{NodeID: "n1"}), ms: 1}
	t.Cleanup(c.machine.Close)
	s, err := New(Config{NodeID: "n1", Cluster: c, Machine: c.machine})
	limits := command.DefaultLimits()
	limits.Sessions, limits.SessionInFlight = 65_536, 65_536
	if err == nil {
		_, err = propose(t.Context(), s.cfg.Cluster, command.TypeGenesis, command.Genesis{
			Lineage: [16]byte{1}, ChainID: 1337, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions),
			Limits: limits, TimeMs: 1, MinVersion: fsm.Version,
		}.Append(nil))
	}
	if err != nil {
		t.Fatal(err)
	}
	return &soloSequencer{sequencerService: &sequencerService{Server: s}, t: t}
}

func (d *soloSequencer) open(owner string) error {
	d.opened++
	nonce := [16]byte{byte(d.opened), byte(d.opened >> 8), byte(d.opened >> 16)}
	resp, err := d.OpenSession(d.t.Context(), &pb.OpenSessionRequest{Nonce: nonce[:], Owner: owner})
	d.session, d.sequence = resp.GetReference(), 0
	return err
}

func tryLead(t *testing.T, req *pb.LeadRequest) string {
	t.Helper()
	req.Nonce, req.Protocol = make([]byte, 16), command.Protocol2
	_, err := (&coreService{Server: newSoloSequencer(t).Server}).Lead(t.Context(), req)
	return reason(err)
}

// trade submits transitions as one group, and returns the last receipt.
func (d *soloSequencer) trade(ts ...command.Transition) (last session.Receipt) {
	acks, subs := []command.Ack{{Session: d.session, Low: d.sequence}}, make([]command.Submission, len(ts))
	for i := range ts {
		d.sequence++
		subs[i] = command.Submission{Session: d.session, Sequence: d.sequence, Transition: ts[i]}
	}
	err := d.cfg.Cluster.SubmitAsync(d.t.Context(), subs, acks, func(o cluster.Outcome) { last = o.Receipts[len(ts)-1] })
	if err != nil || last.Status != session.Executed || last.Code != state.Accepted {
		d.t.Fatalf("%s %s: %v", last.Status, last.Code, err)
	}
	return last
}

func soloWithMarkets(t *testing.T) *soloSequencer {
	t.Helper()
	d := newSoloSequencer(t)
	if err := d.open("test"); err != nil {
		t.Fatal(err)
	}
	d.trade(bookSetup()...)
	return d
}

func bidsOfOneLot(n int) []command.Transition {
	return slices.Repeat([]command.Transition{{Kind: command.Place, Market: 1, Account: 1, Side: command.Bid, Price: 10, Size: 1}}, n)
}

func trySweep(t *testing.T, n int) string {
	t.Helper()
	d := soloWithMarkets(t)
	d.trade(bidsOfOneLot(n)...)
	r := d.trade(command.Transition{Kind: command.Place, Market: 1, Account: 2, Side: command.Ask, Price: 10, Size: uint64(n)})
	return answerIf("the rest is dropped", errorIf(len(r.Fills) < n && r.Remaining == 0))
}

// tryBatchCost places orders that cost n together, up to the first cut.
func tryBatchCost(t *testing.T, n int) string {
	t.Helper()
	const each, group = 5, 1000 // an order and its record
	d := soloWithMarkets(t)
	for left := (n - d.cfg.Machine.Status().Open.Cost) / each; left > 0; left -= group {
		if d.trade(bidsOfOneLot(min(left, group))...).Batch > 1 {
			return "another batch"
		}
	}
	return ""
}

// trySessionsOfOne returns a function that has one owner open sessions until it has n. Another owner then still gets one.
func trySessionsOfOne(t *testing.T) func(*testing.T, int) string {
	t.Helper()
	d := newSoloSequencer(t)
	return func(t *testing.T, n int) string {
		t.Helper()
		refused := repeatUntilError(n-d.opened, func() error { return d.open("leaky") })
		if refused != nil {
			if err := d.open("another"); err != nil {
				t.Errorf("another owner: %v", err)
			}
		}
		return reason(refused)
	}
}

// A client that opens a session for each group and acknowledges nothing is stopped at the bound of receipts. Others go on.
func TestLeakedReceiptsAreBounded(t *testing.T) {
	d := newSoloSequencer(t)
	subs := make([]command.Submission, wire.MaxGroup)
	refused := repeatUntilError(2*fsm.MaxReceipts/len(subs), func() error {
		if err := d.open("leaky"); err != nil {
			return err
		}
		for i := range subs {
			subs[i] = command.Submission{Session: d.session, Sequence: uint64(i + 1), Transition: command.Transition{Kind: command.Cancel, Account: 1, Order: 1}}
		}
		return d.cfg.Cluster.SubmitAsync(t.Context(), subs, nil, func(cluster.Outcome) {})
	})
	if held := d.cfg.Machine.Status().Receipts; reason(refused) != "SESSION_LIMIT" || held != fsm.MaxReceipts {
		t.Errorf("%d receipts are kept: %v", held, refused)
	}
	if err := d.open("another"); err != nil {
		t.Fatal(err)
	}
	d.trade(bookSetup()...)
}
