// Package conformance tells whether a trading core follows the matching rules. It has the file of rules, and plays it
// against a core that is connected to a new cluster.
//
//	file, err := conformance.Read(nil)
//	options := conformance.Options{Client: c, Core: "a", Queue: send, Wait: time.Minute}
//	verdict, err := conformance.Play(ctx, file, options)
//	verdict.Difference // nil, or the first rule that the core gets wrong
//
// deploy/manual/integrate/conformance.md has the format of rules.jsonl, and what a core must do.
//
// # Adding a rule
//
//  1. Write its steps in one of the files rules_*_test.go, each with the code that it must get. The results and the
//     checksums come from fsm/state. A follower is seen only through its checksums, so make a wrong core end with other
//     orders or balances. Locks are in no checksum: drain shows them.
//  2. If the file was released, raise its version in generator_test.go. Then run `go generate` in this directory.
//  3. State the rule in deploy/manual/integrate/api.md, and implement it in rpc/examples/core. Add the defect that it
//     finds to cmd/holdfast/devnet/testdata/defects.txt.
package conformance

//go:generate go test -count=1 -run TestFileIsCurrent . -update
