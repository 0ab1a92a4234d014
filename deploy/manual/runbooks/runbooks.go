// Package runbooks embeds the runbooks alone. They share one directory because package deploy/runbooks has released
// them as one flat [embed.FS], which only a package in their own directory can make.
package runbooks

import "embed"

// Pages has each runbook, in Markdown, under its file name.
//
//go:embed *.md
var Pages embed.FS
