package arg

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
)

// Account names an account by its id or by its L1 address.
type Account struct {
	ID      uint64
	Address string // with 0x; empty for an id
}

// longestID is the length of the largest id with separators. A longer text is an address, even if it has only decimal
// digits, so that an address with many zeros is never taken for somebody else's id.
const longestID = len("18_446_744_073_709_551_615")

// ParseAccount is Set for the places in which 0x has always begun an address. There 0x77 is a truncated address, and
// not the id 119.
func ParseAccount(text string) (x Account, err error) {
	if strings.HasPrefix(strings.ToLower(text), "0x") {
		err = x.setAddress(text)
	} else {
		err = x.Set(text)
	}
	if err != nil {
		return x, exitcode.Usagef("the account %v", err)
	}
	return x, nil
}

// Given reports whether an account is named. The id 0 means none.
func (x *Account) Given() bool { return *x != Account{} }

func (x *Account) String() string { return cmp.Or(x.Address, fmt.Sprint(x.ID)) }

// Type implements pflag.Value.
func (x *Account) Type() string { return "id|address" }

// Set accepts an id or an address. The error continues a sentence about the text.
func (x *Account) Set(text string) error {
	if len(text) > longestID {
		return x.setAddress(text)
	}
	id, err := literal.Uint(text, 64)
	if err != nil {
		return errors.New("is neither an account's id nor an L1 address (0x and 40 hexadecimal digits)")
	}
	*x = Account{ID: id}
	return nil
}

func (x *Account) setAddress(text string) error {
	address, err := config.ParseAddress(text)
	*x = Account{Address: fmt.Sprintf("%#x", address)}
	return err
}
