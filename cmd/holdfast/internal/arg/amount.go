package arg

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// AmountHelp ends the help of a command that takes an amount.
const AmountHelp = "\n\nA number with a symbol, such as 0.5ETH, is in whole units. A bare integer is in base units.\n" +
	"A command's amounts must all have the same form, and bare ones go with ids, not with symbols."

// AssetHelp describes --asset of such a command.
const AssetHelp = "the asset's id or symbol; by default the symbol of the amount"

// Reference is the id or the symbol of an asset or a market; empty if none is given.
type Reference string

func (n *Reference) String() string { return string(*n) }

// Type implements pflag.Value.
func (n *Reference) Type() string { return "id|symbol" }

// Set accepts an id or a symbol. The id 0 means none.
func (n *Reference) Set(text string) error {
	id, err := literal.Uint(text, 32)
	switch {
	case err == nil && id == 0:
		*n = ""
	case err == nil:
		*n = Reference(fmt.Sprint(id))
	case cursor.CheckSymbol(text) == nil:
		*n = Reference(text)
	default:
		return errors.New("must be an id or a symbol, such as 1, ETH or ETH-USDC")
	}
	return nil
}

// AmountFlag is an amount as the value of a flag.
type AmountFlag struct{ units.Amount }

// Type implements pflag.Value.
func (f *AmountFlag) Type() string { return "amount" }

// Set accepts an integer of base units, or an amount in a form of package units.
func (f *AmountFlag) Set(text string) (err error) {
	f.Amount, err = units.Parse(text)
	return err
}

// Amount reads an argument that is an amount above 0.
func Amount(text string) (units.Amount, error) {
	x, err := units.Parse(text)
	if err != nil {
		return x, exitcode.Usagef("%v", err)
	}
	if x.IsZero() {
		return x, exitcode.Usagef("%q is not an amount above 0", text)
	}
	return x, nil
}
