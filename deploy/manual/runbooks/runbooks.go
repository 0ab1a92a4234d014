// Package runbooks embeds the runbooks, so that the console serves those of its own version, and needs no internet.
package runbooks

import "embed"

// Pages has each runbook, in Markdown, under its file name.
//
//go:embed *.md
var Pages embed.FS
