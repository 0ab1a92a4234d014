// Package arg reads the arguments and flag values that several commands take. A wrong value is a usage error.
//
//	amount, err := arg.Amount("0.5ETH")
package arg

import (
	"encoding/hex"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// CountGiven returns how many of some alternatives are given.
func CountGiven(given ...bool) (n int) {
	for _, g := range given {
		if g {
			n++
		}
	}
	return n
}

// Bytes reads hexadecimal digits, with or without 0x.
func Bytes(text string) ([]byte, error) {
	return hex.DecodeString(strings.TrimPrefix(strings.ToLower(text), "0x"))
}

// Hex is Bytes for exactly n bytes.
func Hex(text string, n int) (_ []byte, ok bool) {
	b, err := Bytes(text)
	return b, err == nil && len(b) == n
}

// Address reads an address. An empty flag leaves the default.
func Address(flag, text string, into *[20]byte) error {
	if text == "" {
		return nil
	}
	address, err := config.ParseAddress(text)
	if err != nil {
		return exitcode.Usagef("%s %v", flag, err)
	}
	*into = address
	return nil
}

// Token reads a token's address, or "eth".
func Token(text string) (token [20]byte, err error) {
	if strings.EqualFold(text, "eth") {
		return token, nil
	}
	if token, err = config.ParseAddress(text); err != nil {
		return token, exitcode.Usagef("--token must be eth or the token's address: %v", err)
	}
	if token == ([20]byte{}) {
		return token, exitcode.Usagef("--token is the zero address; say eth if you mean ether")
	}
	return token, nil
}

// BatchNumber reads the number of a batch. It returns 0 for "latest".
func BatchNumber(s string) (uint64, error) {
	if s == "latest" {
		return 0, nil
	}
	n, err := literal.Uint(s, 64)
	if err != nil {
		return 0, exitcode.Usagef("%q is not a batch number", s)
	}
	return n, nil
}

// FullPage is the longest list that a replica sends in one answer.
const FullPage = 1000

// CheckLimit refuses a --limit that is 0 or more than a page.
func CheckLimit(limit uint32) error {
	if limit < 1 || limit > FullPage {
		return exitcode.Usagef("--limit is %d; must be 1 to %d", limit, FullPage)
	}
	return nil
}

// CheckNotAKey returns an error if value is a key instead of the name of its file. The error does not repeat the key.
func CheckNotAKey(flag, value string) error {
	if _, err := signer.ParseRawKey([]byte(value)); err == nil {
		return exitcode.Usagef("%s must name a file, but its value looks like a key; the shell's history may have kept it, so use a new key", flag)
	}
	return nil
}
