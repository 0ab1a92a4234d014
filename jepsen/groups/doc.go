// Package groups is a study, not a feature: an exchange whose markets are spread over several groups, with one root.
//
//	go test ./jepsen/groups -bench .
//
// Its test is the prototype, on the real state-transition function and the real tree. README.md has the design and the figures.
package groups
