package recovercmd

import (
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/recoverplan"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

const rangeHelp = `Range writes a period of history to --out, as tables: orders, fills, postings, deposits,
withdrawals, rejections, batches with their L1 transactions, and the balances and open orders
at both ends. It proves every batch against L1, and asks no cluster. The manual's page
operate/history.md has the columns, and SQL for the usual questions.

A bound is one point of the history, so periods that share a bound neither overlap nor
leave a gap. It is one of these:
  a time       by the log's clock: RFC 3339 (UTC without a zone), a date such as 2026-01-02
               (its first moment), milliseconds since the Unix epoch, or an age such as 2d.
               What happened at that very time comes after the bound.
  batch N      the end of that batch: --from "batch 4" begins with batch 5
  block N      the end of the last batch that L1 had committed at that block
  latest       the end of L1's last batch
  finalized    the end of the last batch that is final

The report says whether the export is complete and final. The status is 1 if it is known to
lack a part of the period. Run the same command again, also with a later --to, to continue
after an interruption or to add what is new. In place of an age, --from then needs the time
that the report states.

history.jsonl has a line for each transition with its receipt, named as in the API. It is
about 20 times as large as the tables: for a long period, give --format parquet.`

func newRecoverRange(a *app.App) *cobra.Command {
	var f recoverplan.Flags
	var from, to string
	var span recovery.Span
	var formats, accounts []string
	c := &cobra.Command{
		Use: "range", Short: "Export a period of history as tables, without the cluster", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesL1, cli.OnlyReads),
		Long:        rangeHelp,
		Example: "  holdfast recover range --config node.yaml --from 2026-01-02 --to 2026-01-03 --format parquet --out day\n" +
			"  holdfast recover range --config node.yaml --from 2026-01-01 --to 2026-02-01 --account 7 --format csv --out statement",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if span.From, err = parseBound("--from", from); err != nil {
				return err
			}
			if span.To, err = parseBound("--to", to); err != nil {
				return err
			}
			if span.Export.Directory == "" && !f.Dry {
				return exitcode.Usagef("--out must name a new directory, or that of an export to continue")
			}
			if err = chooseForm(&span.Export, formats, accounts); err != nil {
				return err
			}
			return f.Span(cmd.Context(), a, span)
		},
	}
	c.Flags().StringVar(&f.File, "config", "", "a voter's configuration, whose sections l1 and da are used")
	c.Flags().BoolVar(&f.Dry, "dry-run", false, "print the plan and do nothing")
	c.Flags().StringVar(&from, "from", "batch 0", "bound at which the period begins")
	c.Flags().StringVar(&to, "to", "finalized", "bound at which the period ends")
	c.Flags().StringVar(&span.Export.Directory, "out", "", "directory to write into")
	c.Flags().StringSliceVar(&formats, "format", nil,
		"any of parquet, csv and jsonl (default: parquet, and jsonl unless --account is given)")
	c.Flags().StringSliceVar(&accounts, "account", nil, "export only this account, without the other sides of its fills; repeatable")
	return c
}

func parseBound(flag, text string) (b recovery.Bound, err error) {
	if !strings.ContainsFunc(text[:min(len(text), 1)], unicode.IsLetter) {
		b.TimeMs, err = arg.Time(flag, text)
		return b, err
	}
	if b.Target, err = recovery.ParseTarget(text); err != nil {
		return b, exitcode.Usagef("%s is %q; must be a time as 2026-01-02T15:04:05Z, a date, an age such as 24h, "+
			"batch N, block N, latest or finalized", flag, text)
	}
	return b, nil
}

// chooseForm gives an export its formats and its accounts.
func chooseForm(e *tables.Export, formats, accounts []string) error {
	for _, text := range accounts {
		account, err := literal.Uint(text, 64)
		if err != nil {
			return exitcode.Usagef("--account is %q; must be the id of an account", text)
		}
		e.Accounts = append(e.Accounts, account)
	}
	if accounts != nil && len(accounts) == 0 { // a script's empty variable must not export every account
		return exitcode.Usagef("--account is empty; must be the id of an account")
	}
	for _, text := range formats {
		format := tables.Format(strings.ToLower(text))
		if !slices.Contains([]tables.Format{tables.Parquet, tables.CSV, tables.Lines}, format) {
			return exitcode.Usagef("--format is %q; must be parquet, csv or jsonl", text)
		}
		e.Formats = append(e.Formats, format)
	}
	switch limited := len(accounts) > 0; {
	case limited && slices.Contains(e.Formats, tables.Lines):
		return exitcode.Usagef("--format jsonl cannot be limited by --account: its receipts have both sides of each fill")
	case len(formats) > 0:
	case limited:
		e.Formats = []tables.Format{tables.Parquet}
	default:
		e.Formats = []tables.Format{tables.Parquet, tables.Lines}
	}
	return nil
}
