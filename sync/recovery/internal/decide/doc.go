// Package decide has the irreversible decisions of a recovery as pure functions. Package recovery gathers the facts,
// and acts on the results.
//
//	planned := decide.Plan(facts)              // the longest safe history, by Continued and Restore
//	source := decide.Newest(sources, lineages) // whose decisions count
//	begins := decide.Begin(recovered)          // the halts that end, and those that begin
//
// Every condition has a row in a table test that fails without it.
package decide
