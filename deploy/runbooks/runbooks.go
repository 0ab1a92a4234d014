// Package runbooks keeps the released paths of the runbooks, which are in deploy/manual/runbooks. Released alert rules
// and binaries name the pages of this directory, so each page links to its runbook. A new runbook needs no page here.
package runbooks

import "github.com/holdfast-rollup/holdfast/deploy/manual/runbooks"

// Pages has each runbook, in Markdown, under its file name.
var Pages = runbooks.Pages
