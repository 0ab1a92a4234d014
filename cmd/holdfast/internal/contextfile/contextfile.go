// Package contextfile reads and writes a context: the file that names a cluster, a client's credentials and the
// cluster's L1, so that commands need no flags for them.
//
// A user selects a context explicitly. The only exception is the context of a running devnet, which [Publish] offers
// and [Published] finds. It is valid while its process holds a lock, so a devnet that was killed leaves nothing behind
// that could redirect a command.
package contextfile

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/rpc/contextformat"
)

// Name is the name of the context in a cluster's directory.
const Name = contextformat.Name

// Context is a context with a signer's key.
type Context = contextformat.Context[config.Key]

// Write writes the context into a directory and returns its path. Paths in it may be relative to that directory.
func Write(dir string, c *Context) (string, error) {
	text, err := yaml.Marshal(c)
	if err != nil {
		return "", fmt.Errorf("encode context: %w", err)
	}
	const head = "# Select this context with --context or HOLDFAST_CONTEXT: see `holdfast config context --help`.\n"
	path := filepath.Join(dir, Name)
	if err = durable.WriteFile(path, append([]byte(head), text...), 0o600); err != nil {
		return "", fmt.Errorf("write context: %w", err)
	}
	return path, nil
}

// Read reads a context from a file, or from the directory that has it. The paths in the result are absolute.
func Read(place string) (*Context, error) {
	return contextformat.Read(place, func(c *Context, body ast.Node) error {
		if err := readNumbers(c, body); err != nil {
			return err
		}
		if err := validate(c); err != nil {
			return err
		}
		rebase(c)
		return nil
	})
}

// readNumbers reads two values again as their flags would. To YAML, 0100 is octal, and an address may be a number.
func readNumbers(c *Context, body ast.Node) (err error) {
	keys, ok := body.(ast.MapNode)
	if !ok {
		return nil
	}
	for it := keys.MapRange(); it.Next(); {
		if kind := it.Value().Type(); kind != ast.IntegerType && kind != ast.FloatType {
			continue
		}
		switch text := it.Value().GetToken().Value; it.Key().GetToken().Value {
		case "contract":
			c.Contract = text
		case "chain-id":
			if c.ChainID, err = literal.Uint(strings.TrimSuffix(strings.TrimPrefix(text, "+"), ".0"), 64); err != nil {
				return fmt.Errorf("chain-id %w", err)
			}
		}
	}
	return nil
}

func validate(c *Context) error {
	direct := len(c.L1) > 0
	switch {
	case direct != (c.Contract != "") || direct != (c.ChainID != 0):
		return errors.New("l1, chain-id and contract need each other")
	case direct && c.Config != "":
		return errors.New("config names the L1 already: remove it, or l1, chain-id and contract")
	}
	if _, err := config.ParseAddress(c.Contract); direct && err != nil {
		return fmt.Errorf("contract %w", err)
	}
	if err := c.Key.Validate(); err != nil {
		return fmt.Errorf("key: %w", err)
	}
	return nil
}

// rebase makes relative paths begin at the context's directory.
func rebase(c *Context) {
	k := &c.Key
	for _, path := range []*string{&c.Config, &k.File, &k.Keystore, &k.Passphrase, &k.TLS} {
		*path = c.Absolute(*path)
	}
	if !strings.Contains(c.Archive, "://") {
		c.Archive = c.Absolute(c.Archive)
	}
	urls := []*string{&c.AltDA, (*string)(&k.Web3Signer), (*string)(&k.Clef)}
	for _, list := range [][]string{c.L1, c.Beacon} {
		for i := range list {
			urls = append(urls, &list[i])
		}
	}
	for _, url := range urls {
		if path, ok := strings.CutPrefix(*url, "file:"); ok {
			*url = "file:" + c.Absolute(path)
		}
	}
}
