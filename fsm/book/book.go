package book

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

const title = "holdfast book 1"

// ErrMalformed is wrapped by every error in a book's text.
var ErrMalformed = errors.New("the text is not a book")

// malformed is an ErrMalformed whose message has only the cause and the remedy.
type malformed string

func (m malformed) Error() string { return string(m) }

func (m malformed) Is(target error) bool { return target == ErrMalformed }

// LineError names the place of an error in a book. It wraps the reason.
type LineError struct {
	Line   uint64 // from 1
	Column int    // cell of the line, from 1; 0 for the whole line
	Reason error
}

func (e *LineError) Error() string {
	if e.Column > 0 {
		return fmt.Sprintf("line %d, column %d: %v", e.Line, e.Column, e.Reason)
	}
	return fmt.Sprintf("line %d: %v", e.Line, e.Reason)
}

func (e *LineError) Unwrap() error { return e.Reason }

// Record is one record of a book.
type Record struct {
	Number     uint64 // from 1
	Line       uint64 // line at which the record begins in its file, from 1
	Transition command.Transition
	Supply     uint64 // for an asset: the sum of its balances in the book
	Symbol     string // of an asset or a market; may be empty, and is not checked if a line of column names names it
}

// kind is a kind of record: its name, and its columns in the order of a book without column names.
type kind struct {
	name    string
	columns []string
}

const endKind = "end"

// hasSymbol reports whether a record may have a symbol after its columns.
func (k kind) hasSymbol() bool { return k.name == "asset" || k.name == "market" }

func kinds() []kind {
	return []kind{
		{"order", []string{"market", "account", "side", "price", "size", "client id"}},
		{"balance", []string{"account", "asset", "amount"}},
		{"account", []string{"id", "address"}},
		{"market", []string{"id", "base", "quote", "tick", "lot", "maker fee", "taker fee", "status"}},
		{"asset", []string{"id", "decimals", "token", "supply"}},
		{endKind, []string{"records"}},
	}
}

func sides() []string { return []string{command.Bid.String(), command.Ask.String()} }

func statuses() []string { return []string{"open", "halted", "cancel_only"} }
