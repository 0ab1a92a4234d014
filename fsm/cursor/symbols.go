package cursor

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Assets and markets may have symbols, such as ETH and ETH-USDC. No transition reads them, so they are outside the root
// and L1 does not have them. Snapshots have them, and so checkpoints and backups. A recovery from L1 has those of the
// checkpoint that it starts from, and a watcher has none.
//
// Assets and markets share one set of symbols, in which letter case makes no difference.

// Bounds of symbols.
const (
	MaxSymbols     = 4096 // of assets and markets together
	MaxSymbolBytes = 32
)

// Listing is an asset or a market.
type Listing struct {
	Market bool
	ID     uint32
}

func (l Listing) String() string {
	if l.Market {
		return fmt.Sprint("market ", l.ID)
	}
	return fmt.Sprint("asset ", l.ID)
}

// rank sorts the assets before the markets, and each by id.
func (l Listing) rank() uint64 {
	if l.Market {
		return 1<<32 | uint64(l.ID)
	}
	return uint64(l.ID)
}

// Named states that an operator gave an asset or a market a symbol. An empty symbol removes the one that it had.
type Named struct {
	Listing Listing
	Symbol  string
}

func (e *Named) fields(c *codec) {
	c.flag(&e.Listing.Market)
	c.u32(&e.Listing.ID)
	c.text(&e.Symbol)
}

// since keeps a symbol that begins with a digit from replicas of version 3, which would refuse the event while the
// others apply it, and could not read a snapshot with it.
func (e Named) since() uint32 {
	if CheckSymbol(e.Symbol) == nil && e.Symbol[0] <= '9' {
		return 4
	}
	return always
}

func (e Named) apply(c *Cursor, _ Context) error {
	if err := c.CanName(e); err != nil {
		return err
	}
	i, found := c.findSymbol(e.Listing)
	if found {
		c.symbols = slices.Delete(c.symbols, i, i+1)
	}
	if e.Symbol != "" {
		c.symbols = slices.Insert(c.symbols, i, e)
	}
	return nil
}

// CanName returns the reason for which the cursor would refuse the event, or nil.
func (c *Cursor) CanName(e Named) error {
	if e.Listing.ID == 0 {
		return ErrMalformed
	}
	if e.Symbol == "" {
		return nil
	}
	if err := CheckSymbol(e.Symbol); err != nil {
		return fmt.Errorf("the symbol %q %w", Clip(e.Symbol, 2*MaxSymbolBytes), err)
	}
	for _, other := range c.symbols {
		if other.Listing != e.Listing && strings.EqualFold(other.Symbol, e.Symbol) {
			return fmt.Errorf("%s has the symbol %s already", other.Listing, other.Symbol)
		}
	}
	if _, found := c.findSymbol(e.Listing); !found && len(c.symbols) == MaxSymbols {
		return fmt.Errorf("at most %d assets and markets can have a symbol", MaxSymbols)
	}
	return nil
}

// CheckSymbol refuses a text that cannot be a symbol. The error continues a sentence that begins with the text.
//
// People write a symbol in place of an id, and directly after a number, as in 0.5ETH. So it must neither be a number
// nor continue one (1E3, 0XAB, 0B1, the thousands of 1 000ETH). It may begin with digits, as 1INCH does; an amount then
// has a space before it. Only ASCII is allowed, because other scripts have letters that look the same.
func CheckSymbol(text string) error {
	const letters, digits, marks = "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "0123456789", "-._"
	only := func(s, set string) bool { return s != "" && strings.Trim(s, set) == "" }
	if !only(text, letters+strings.ToLower(letters)+digits+marks) || len(text) > MaxSymbolBytes {
		return fmt.Errorf("must be 1 to %d ASCII letters, digits, hyphens, points and underscores", MaxSymbolBytes)
	}
	upper := strings.TrimLeft(strings.ToUpper(text), digits)
	if upper == "" || !only(upper[:1], letters) || only(upper[len(upper)-1:], marks) {
		return errors.New("must begin with a letter, or with digits and a letter, and end with a letter or a digit")
	}
	first, rest := upper[:1], upper[1:]
	exponent := strings.TrimPrefix(rest, "-")
	if strings.HasPrefix(text, "00") || first == "E" && exponent != "" && only(exponent[:1], digits) ||
		first == "X" && only(rest, digits+"ABCDEF_") || (first == "B" || first == "O") && only(rest, digits+"_") {
		return fmt.Errorf("would make an amount such as 0%s look like a number in another notation", text)
	}
	return nil
}

func (c *Cursor) findSymbol(l Listing) (i int, found bool) {
	return slices.BinarySearchFunc(c.symbols, l.rank(), func(e Named, rank uint64) int {
		return cmp.Compare(e.Listing.rank(), rank)
	})
}

// Symbol returns the symbol of an asset or a market; empty if it has none.
func (c *Cursor) Symbol(l Listing) string {
	if i, found := c.findSymbol(l); found {
		return c.symbols[i].Symbol
	}
	return ""
}

// KeepSymbols replaces the symbols by those of a cursor, which may be c itself, for which keep returns true.
func (c *Cursor) KeepSymbols(from *Cursor, keep func(Listing) bool) {
	c.symbols = slices.DeleteFunc(slices.Clone(from.symbols), func(e Named) bool { return !keep(e.Listing) })
}

func (c *codec) symbols(p *[]Named) {
	list(c, p, MaxSymbols, 7, func(c *codec, e *Named) { e.fields(c) })
	if c.r == nil {
		return
	}
	taken, last := make(map[string]bool, len(*p)), uint64(0)
	for _, e := range *p {
		folded := strings.ToUpper(e.Symbol)
		if e.Listing.ID == 0 || e.Listing.rank() <= last || taken[folded] || CheckSymbol(e.Symbol) != nil {
			c.r.Fail(command.ErrValue)
		}
		taken[folded], last = true, e.Listing.rank()
	}
}
