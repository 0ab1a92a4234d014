// Package manual embeds the manual, so that the console serves the pages of its own version, and needs no internet.
//
//	index, err := manual.Files.ReadFile("README.md")
//
// # Adding a page
//
// Put the page into the directory of its part, and give it a row in README.md. A runbook goes into runbooks/, with a
// row in repair/README.md or, for planned work, in operate/tasks.md. Pictures go into pictures/.
// `go test ./jepsen/docs ./rpc/console` checks each link and anchor in the repository, the package and the binary.
package manual

import "embed"

// Files has the pages, in Markdown, and their pictures, under their paths from this directory.
//
//go:embed *.md */*.md pictures
var Files embed.FS
