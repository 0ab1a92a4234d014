// Package evidence keeps the data by which a mismatch between a replica and the zkVM layer can be investigated, in a file
// that replays offline.
//
//	name, err := evidence.NewStore(dir, evidence.Limits{}).Write(evidence.Of(task, result, nil, "node2", nowMs))
//	mismatch, err := evidence.Read(filepath.Join(dir, name)) // later, on any machine
//	replayed, err := evidence.Replay(ctx, executor, mismatch)
//	replayed.Right // SideReplica, SideGuest or SideNeither
//
// A [Mismatch] holds the inputs and the results of one batch's execution: the guest's input (deployment, sealed header,
// transitions, hints and witness), the replica's own net diff, and the executor's answer. That is the journal with the
// extracted diff, or the guest's refusal. [Replay] executes it again without a replica, a network or another file, and
// says which side was right.
//
// # Duties of the caller
//
// Write to a directory from one process only. Any number may read it.
//
// # File
//
//	magic "HFEV" | version u8 = 1 | program 32 | node text | time i64, ms since the Unix epoch | input bytes |
//	replica's diff bytes | refused bool | answer | SHA-256 of all that precedes, 32
//
// in the primitives of fsm/command. The answer is the journal (249 bytes) and the extracted diff as bytes, or, of a guest
// that refused, the code as u32 and the message as text. There is exactly one encoding of a Mismatch, and Decode
// refuses every other; it says nothing of whether input and diffs are well-formed, because evidence of a defect need not
// be.
//
// # Store
//
// A [Store] is a directory of such files, named by batch and header hash. A file appears whole or not at all
// (cluster/durable). The store keeps at most its limits of number and bytes and drops the oldest for a new
// one.
//
// # Errors
//
// ErrMalformed for a file that is damaged or no evidence file, ErrTooLarge for a mismatch above the store's limit; all
// others are the file system's.
package evidence
