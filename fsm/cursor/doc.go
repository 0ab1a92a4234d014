// Package cursor is the layer-sync cursor: the replicated record of how far every layer (trading core, local, DA, zkVM,
// L1) has come, and of the evidence for it.
//
//	c := cursor.New()
//	err := c.Genesis(lineage, at)
//	c.Seal(cursor.Batch{Number: 1, HeaderHash: header, Root: root, FirstSequence: 1, LastSequence: 9})
//	err = c.Apply(cursor.Executed{Batch: 1, Sealed: header, Root: root, HeaderHash: header, Node: "node2"}, at)
//	c.Heads().Executed // 1
//
// The package's example runs this. TestBatchPassesAllLayers takes a batch through all layers, and the files in
// testdata/stories tell of replacements, reorganizations and rollbacks.
//
// # Duties of the caller
//
//   - Call [Cursor.Apply] for each event in the order of the Raft log, with the log's index and time. It takes an event whole,
//     or returns an [*IllegalError], counts it, and changes nothing else.
//   - Repeat an event freely. An event that says what the cursor already holds is no error, because duties send again after a
//     failover. The exceptions: a repeated [TakenBack] is refused, a repeated [OperatorAction] or [Ordered] is audited
//     again, and a repeated [Attested] that differs begins a new dispute if the last one has ended.
//   - Write from one goroutine. [Cursor.Clone] is cheap and belongs to the writer. Any number of goroutines may read a clone
//     while nobody changes it: records are immutable once stored, and a change copies what it writes.
//
// # How a batch moves
//
// Each step needs the evidence of the steps before it, and each fact about another layer comes through the log. The leader may
// die after any line:
//
//	Seal          the batch has a header and a root. The next leader has it executed and published
//	Executed      the zkVM program computed the same root
//	Published     a DA provider gave the payload back
//	Attested      the trading core stated the same checksums. An Intent needs this only where the core is required
//	Intent        a signed transaction is recorded, and perhaps was never sent. The next leader sends the same bytes
//	Included      the transaction is in a block. A reorganization ([L1Reorg]) makes it pending again
//	AtDepth       the block is deep enough: the batch is committed. A second transaction, at depth, makes it proven
//	L1Observed    both blocks are final on L1: the batch is finalized, and the records of older ones go
//
// After each change the cursor asserts the order of heads (invariant 2):
//
//	sealed >= executed >= committed >= proven >= finalized
//	sealed >= published >= committed
//	sealed >= attested
//
// Heads move back only by [Cursor.RollbackTo], an [L1Reorg] or a [TakenBack], each with an audit entry; finalized never does. A
// broken invariant panics with an [*InvariantError], which poisons the replica.
//
// # What it holds
//
//   - the [Heads], and one [Batch] record for the newest finalized batch and each later one: header hash and root, the zkVM's
//     statement, DA references, the proof, both inclusions on L1, and the roots that replicas reported;
//   - each closed [Range] that is not final: the batches that one proof covers;
//   - the [Anchor]s in flight, by account and kind, with their nonce and every signed transaction. Fillers among them carry no
//     batches: they close a gap in the nonces;
//   - the L1 follow point with a ring of recent block hashes, and the [Inbox]: the entries of the L1 queue that no finalized
//     batch has consumed, at most [MaxInbox];
//   - the anchor [Epoch], the last [Verdict] for each pair of layers, halts, quarantines, and a bounded audit trail whose digest
//     covers all entries ever made, and which keeps those that the archive lacks ([AuditHeld]);
//   - the newest [Reconciliation]: its plan and its last step;
//   - the guardian's [Revert] that awaits an operator, and those whose batches an operator has had sent again;
//   - the newest statement of each trading core, and which core counts (core.go);
//   - the terms of the [Contract] and whether it is frozen, the [PayloadLimit] and the [RecordLimit];
//   - the values that operators gave to a [Setting], and the symbols of assets and markets ([Named]).
//
// # Why not ask the layers
//
// A leader could ask L1 and the providers for all of this whenever it needs it. But an endpoint that lags or lies would then
// decide what is sent, a new leader could not know of a transaction that its predecessor sent a moment ago, and two replicas
// would disagree about a head. The record costs one log entry for each fact.
//
// # Why an Intent needs no majority of reports here
//
// The leader anchors a batch only after a majority of the voters has stated its root (newestAgreed in sync/manager).
// The cursor cannot repeat that check: Raft's configuration is not part of the state, so the number of voters would
// have to come from the same leader. And a replica that received a batch in a snapshot may never report on it, so
// the check could refuse a correct batch for ever. The cursor checks what needs no trust in the leader's state: the zkVM
// computed the same root, and the recorded reports do not outvote it.
//
// # Adding an event
//
//   - Declare its type with the methods fields (its bytes) and apply (its rule), in the file of its subject. [RevertedAcked]
//     in rollback.go is the shortest model.
//   - Give it a row with a new number and a minimum version in eventTypes (event.go). Encoding, decoding, its name and
//     its refusals follow from that row.
//   - Add a value to the tests' list (events in property_test.go), and pin its bytes: go test -run TestPinnedBytes -rewrite.
//
// If the event can change the comparison of layers, list it in sync/manager, which then compares at once. If it stores
// something new, that field goes into codec.cursor (fields.go), into Cursor.unshare if it is a slice that is written in
// place, and into [Cursor.Renew] if it outlives a lineage.
//
// # Adding a pair of layers or a setting
//
//   - Append its constant, and give it a row: a pair in pairRows (pairs.go), a setting in settingRules (settings.go).
//     Bounds, names, metrics and the lists of commands follow from the row.
//   - A pair's row says what follows from a divergence. [Cursor.HaltsOn] alone decides whether a verdict halts.
//   - Compare the pair in Checker.Check (sync/consistency), and describe it in deploy/manual/concepts/consistency.md,
//     in the runbook of HoldfastDivergence and in the console (rpc/console/src/verdicts.tsx).
//
// # Adding a cause of a halt
//
//   - Append its [HaltKind], and give it a row in haltRows (haltkinds.go): who may end it. Its remedies
//     are a case of byKind in sync/remedy. A kind that is added after a release needs a minimum version of its own.
//   - Its safeguard proposes a [Halting] whenever the condition holds and [Cursor.Lacks] the halt.
//   - Describe it in deploy/manual/repair/halts.md.
//
// # Minimum versions
//
// An older replica stops at a value that it cannot decode. So the row of every event, pair and setting names the
// minimum version (fsm/version.go) from which it is allowed; for a new row that is the version of the next release.
// [Since] reads the rows, and is the one gate: applyCursor in package fsm refuses an event below that version, and
// proposers ask first (fsm.Status.Allows). A cursor that holds nothing new must keep its bytes and its digest.
//
// # Encoding
//
// [Cursor.Append] and [Append] (events) write the canonical binary form of fsm/command: minimal uvarints, big-endian fixed-width
// integers and length-prefixed bytes, in the order of the struct fields. A cursor has exactly one encoding; [Decode] and
// [DecodeEvent] refuse every other.
package cursor
