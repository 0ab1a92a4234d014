// Package literal reads the whole numbers of flags, arguments, configurations and contexts.
//
//	n, err := literal.Uint("0010", 64) // 10
//
// The notations are Go's, such as 1_000 and 0x10, except that leading zeros are decimal. Go and YAML read 0010 as 8,
// but a person who copies a padded id means 10.
package literal

import (
	"fmt"
	"regexp"
	"strconv"
)

var padded = regexp.MustCompile(`^([+-]?)(?:0_?)+(\d[\d_]*)$`)

// Unpadded removes the leading zeros of a decimal number, and leaves any other text as it is.
func Unpadded(text string) string { return padded.ReplaceAllString(text, "$1$2") }

// Uint reads a number that fits into so many bits. The error continues a sentence about the text.
func Uint(text string, bits int) (uint64, error) {
	n, err := strconv.ParseUint(Unpadded(text), 0, bits)
	if err != nil {
		return 0, fmt.Errorf("must be a whole number from 0 to %d", ^uint64(0)>>(64-bits))
	}
	return n, nil
}

// Int is Uint for a number that may have a sign.
func Int(text string, bits int) (int64, error) {
	n, err := strconv.ParseInt(Unpadded(text), 0, bits)
	if err != nil {
		return 0, fmt.Errorf("must be a whole number of at most %d", ^uint64(0)>>(65-bits))
	}
	return n, nil
}
