// Package guest is the zkVM program as a function: Run executes one batch from a witness, and returns its result in a
// Journal. cmd/guest wraps it for wasip1/wasm and for provers. Tests and fuzzers call the same function, built
// natively.
//
//	in := guest.Input{Header: header, Transitions: payload, Hints: hints, Witness: witness}
//	output, err := guest.Run(in.Append(nil), guest.Host{})
//	journal, err := guest.DecodeJournal(output[:guest.JournalSize]) // the net diff follows it
//
// It imports only the pure packages of fsm and the pure part of the standard library: no time, randomness, goroutines,
// floats, files or logging. Some functions differ between hosts, above all the hashing of 64-byte blocks. Host
// provides them.
//
// # Duties of the caller
//
// Compare the journal with the sealed header (zkvm.Compare). Run states its own result, and returns no error if that differs
// from the header's.
//
// # What a journal proves
//
// There are transitions, hints and a witness of the state with root pre-root, such that the state-transition function
// accepts every transition in turn and ends in post-root. Payload hash, inbox and withdrawal commitments belong to
// them, and the header with the stated hash says all of this. The journal does not prove that traders consented to the
// transitions. Nor does it prove that client order ids are unique among an account's live orders. fsm/state ensures
// that, but a payload does not need it.
//
// # Ranges
//
// From program version 2 on, one run can cover consecutive batches ([AppendRangePrefix]). Its [RangeJournal] proves
// that each of them has a journal as above, with the hash of its own header. A range with a gap, a swapped or altered
// batch, or two program versions or deployments has no output. Only a [Range] is kept from one batch to the next.
//
// # Bad input
//
// For any input bytes, Run returns an output or an error with a Code. It does not panic, and its memory is
// proportional to the input. A wrong hint, or a witness without a needed node, leads to an error and never to another
// root. A forged witness has another root, and Run refuses it before it executes anything.
package guest
