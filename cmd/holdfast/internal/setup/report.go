package setup

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
)

// initReport lists the files and contracts that init made.
type initReport struct {
	Configs   []string `json:"configs"`
	Endpoints []string `json:"endpoints"`
	Context   string   `json:"context"`
	Contract  string   `json:"contract,omitempty"`
	Submitter string   `json:"submitter,omitempty"`
	Prover    string   `json:"prover,omitempty"`
	Publisher string   `json:"publisher,omitempty"`
	Authority string   `json:"authority,omitempty"`
	Clients   []string `json:"clients,omitempty"`

	Book     *bookfile.Document       `json:"book,omitempty"`
	Verifier *deploy.VerifierDocument `json:"verifier,omitempty"` // absent for the execution-only verifier
}

func printInit(out *output.Printer, f Options, dir string, report *initReport) error {
	return out.Print(report, func(w io.Writer) {
		for i, path := range report.Configs {
			output.Row(w, fmt.Sprint("replica ", i+1), "holdfast node --config "+shell.Word(path))
		}
		if report.Contract != "" {
			output.Row(w, "contract", report.Contract)
		}
		if report.Publisher != "" {
			output.Row(w, "publisher", report.Publisher)
		}
		if v := report.Verifier; v != nil {
			output.Row(w, "verifier",
				fmt.Sprintf("%s of %s at %s, adapter %s", v.Version, v.Program, v.Verifier, v.Adapter))
			if v.Spare != "" {
				output.Row(w, "spare adapter", v.Spare)
			}
		}
		if report.Book != nil {
			report.Book.Rows(w)
		}
		if f.TLS {
			output.Row(w, "authority", report.Authority)
			output.Row(w, "clients", filepath.Join(dir, "clients"))
		}
		output.Row(w, "endpoints", strings.Join(report.Endpoints, ","))
		output.Row(w, "then", "export HOLDFAST_CONTEXT="+shell.Word(report.Context))
		output.Row(w, "", "holdfast status")
		if report.Book != nil && report.Contract != "" {
			output.Row(w, "later", "holdfast contract fund --book "+shell.Word(f.Book)+
				" pays the balances of the book into the contract; list its assets first")
		}
	})
}
