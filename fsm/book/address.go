package book

import (
	"encoding/hex"
	"errors"
	"strings"

	"golang.org/x/crypto/sha3"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// ParseAddress reads 40 hexadecimal digits after 0x, after a database's \x, or alone, as JSON output has them. Digits
// in both letter cases are a checksum (EIP-55), which must match. Every address that a user types comes in here. The
// error continues a sentence about the text, and does not repeat the text, which may be a key.
func ParseAddress(text string) (a command.Address, err error) {
	digits := text
	for _, prefix := range []string{"0x", "0X", `\x`} {
		if rest, ok := strings.CutPrefix(text, prefix); ok {
			digits = rest
		}
	}
	b, err := hex.DecodeString(digits)
	if err != nil || len(b) != len(a) {
		return a, errors.New("must be an address: 0x and 40 hexadecimal digits")
	}
	if digits != strings.ToLower(digits) && digits != strings.ToUpper(digits) && digits != checksummed(b) {
		return a, errors.New("has a mistyped digit: its checksum (EIP-55) is wrong; copy it again, " +
			"or write it in lower case if it is right")
	}
	return command.Address(b), nil
}

// checksummed returns an address with the letter cases of EIP-55.
func checksummed(address []byte) string {
	digits := []byte(hex.EncodeToString(address))
	h := sha3.NewLegacyKeccak256()
	h.Write(digits)
	sum := h.Sum(nil)
	for i, c := range digits {
		if c >= 'a' && sum[i/2]>>(4*(1-i%2))&0xf >= 8 {
			digits[i] = c - 'a' + 'A'
		}
	}
	return string(digits)
}
