package main

// Parsers of arguments and flag values that several commands use. A wrong value is a usage error.

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// noArgs is cobra.NoArgs with the exit status of a wrong command line.
func noArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage("%s takes no arguments, got %q", c.CommandPath(), args)
	}
	return nil
}

// exactArgs wants one argument for each name. The error message shows the names.
func exactArgs(names ...string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) == len(names) {
			return nil
		}
		wanted := strings.Join(names, " ")
		if len(args) > len(names) {
			wanted += fmt.Sprintf(", got %q", args)
			if slices.Contains(names, "AMOUNT") || slices.Contains(names, "SIZE") {
				wanted += "; write an amount without a space, as in 0.5ETH"
			}
		}
		return usage("%s takes %s; see `%s --help`", c.CommandPath(), wanted, c.CommandPath())
	}
}

// countGiven returns how many of some alternatives are given.
func countGiven(given ...bool) (n int) {
	for _, g := range given {
		if g {
			n++
		}
	}
	return n
}

// hexOf reads exactly n bytes in hexadecimal digits, with or without 0x.
func hexOf(text string, n int) (_ []byte, ok bool) {
	b, err := hex.DecodeString(strings.TrimPrefix(text, "0x"))
	return b, err == nil && len(b) == n
}

// addressFlag reads an address. An empty flag leaves the default.
func addressFlag(flag, text string, into *[20]byte) error {
	if text == "" {
		return nil
	}
	address, err := config.ParseAddress(text)
	if err != nil {
		return usage("%s %v", flag, err)
	}
	*into = address
	return nil
}

// tokenFlag reads a token's address, or "eth".
func tokenFlag(text string) (token [20]byte, err error) {
	if text == "eth" {
		return token, nil
	}
	if token, err = config.ParseAddress(text); err != nil {
		return token, usage("--token must be eth or the token's address: %v", err)
	}
	if token == ([20]byte{}) {
		return token, usage("--token is the zero address; say eth if you mean ether")
	}
	return token, nil
}

// batchNumber reads the number of a batch. It returns 0 for "latest".
func batchNumber(s string) (uint64, error) {
	if s == "latest" {
		return 0, nil
	}
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		return 0, usage("%q is not a batch number", s)
	}
	return n, nil
}

// fullPage is the longest list that a replica sends in one answer.
const fullPage = 1000

func checkLimit(limit uint32) error {
	if limit < 1 || limit > fullPage {
		return usage("--limit is %d; must be 1 to %d", limit, fullPage)
	}
	return nil
}

// batchHeads returns the short names of the heads of batches.
func batchHeads() []string {
	return []string{"sealed", "attested", "executed", "published", "committed", "proven", "finalized"}
}

// batchHeadsText lists those names for help and errors.
func batchHeadsText() string {
	names := batchHeads()
	return strings.Join(names[:len(names)-1], ", ") + " or " + names[len(names)-1]
}

// headNamed reads the short name of a head, such as "sealed".
func headNamed(name string) (pb.Head, bool) {
	h, ok := pb.Head_value["HEAD_"+strings.ToUpper(name)]
	return pb.Head(h), ok && h != 0
}

// layerFlag reads the name of a head of batches, which is any head but applied.
func layerFlag(text string) (pb.Head, bool) {
	head, ok := headNamed(text)
	return head, ok && head != pb.Head_HEAD_APPLIED
}

func waitHead(name string) (pb.Head, error) {
	head, ok := headNamed(name)
	if !ok {
		return 0, usage("--until is %q; must be applied, %s", name, batchHeadsText())
	}
	return head, nil
}

// choice is a flag that accepts a few named values.
type choice[T interface {
	comparable
	fmt.Stringer
}] struct {
	value *T
	all   []T
}

func (c choice[T]) String() string {
	if c.value == nil {
		return "" // pflag calls String on a zero value
	}
	return (*c.value).String()
}

func (c choice[T]) Type() string { return "string" }

func (c choice[T]) Set(text string) error {
	var names []string
	for _, v := range c.all {
		if v.String() == text {
			*c.value = v
			return nil
		}
		names = append(names, v.String())
	}
	return fmt.Errorf("must be %s", strings.Join(names, ", "))
}
