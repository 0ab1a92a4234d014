// Package wire translates between the protocol's messages and the core's values, for server and client alike. It makes every
// check that needs no state.
//
//	order := command.Transition{Kind: command.Place, Market: 1, Account: 7, Price: 100, Size: 5}
//	body, err := wire.AppendSubmission(nil, &command.Submission{Sequence: 1, Transition: order}) // in the client
//	request, err := wire.DecodeSubmitOne(wire.AppendRequest(nil, session, body, 0))              // in the server
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Decode a request with [Unmarshal], [DecodeSubmit] or [DecodeSubmitOne]. They bound its lists before these take memory.
//   - Give [CheckProof] a root that you trust. It ignores the root in the proof.
//   - Use a [Book] or a [Scan] from one goroutine at a time. Everything else may be used concurrently.
//
// # What is checked where
//
// An invalid message gives a [*FieldError] with the path of the field, so that the caller knows which field to change. The
// transition function decides everything that depends on the state (unknown markets, balances, ticks), and answers with a
// receipt.
//
// A message that [Transition] accepts passes the Raft log unchanged: [TransitionProto] of its value gives an equal message. A
// transition shares no memory with its message.
//
// # Why not the generated code alone
//
// The generated code allocates several objects for each order. So the frequent requests are encoded and decoded by hand. Every
// other shape goes to the generated code, and tests compare the two on random bytes.
package wire
