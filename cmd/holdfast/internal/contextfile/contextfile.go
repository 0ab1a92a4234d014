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
	"os"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/yamltext"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Name is the name of the context in a cluster's directory.
const Name = "context.yaml"

// maxFile is far above the size of a context.
const maxFile = 64 << 10

// Context has the values of flags, under the flags' names. Only Endpoints is required.
type Context struct {
	Endpoints   []string `yaml:"endpoints"`
	Credentials string   `yaml:"credentials,omitempty"`

	// Config is a replica's configuration, which names L1 and the DA providers. A user who has none names them with the
	// fields below it.
	Config   string   `yaml:"config,omitempty"`
	L1       []string `yaml:"l1,omitempty"`
	ChainID  uint64   `yaml:"chain-id,omitempty"`
	Contract string   `yaml:"contract,omitempty"`
	Beacon   []string `yaml:"beacon,omitempty"`
	AltDA    string   `yaml:"altda,omitempty"`
	Archive  string   `yaml:"archive,omitempty"`

	// Key signs the L1 transactions of commands that name no signer.
	Key config.Key `yaml:"key,omitempty"`

	// Path is the file that the context was read from.
	Path string `yaml:"-"`
}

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
	path, err := filepath.Abs(place)
	if err != nil {
		return nil, fmt.Errorf("find context %s: %w", place, err)
	}
	if info, failed := os.Stat(path); failed == nil && info.IsDir() {
		path = filepath.Join(path, Name)
	}
	text, err := textfile.Read(path, maxFile)
	if err != nil {
		return nil, fmt.Errorf("read context: %w", err)
	}
	c := &Context{}
	if err = c.decode(string(text)); err != nil {
		// Without the source lines, in which a URL may have an access key.
		return nil, fmt.Errorf("context %s: %s", path, strings.TrimSpace(yaml.FormatError(err, false, false)))
	}
	if err = c.validate(); err != nil {
		return nil, fmt.Errorf("context %s: %w", path, err)
	}
	c.Path = path
	c.rebase(filepath.Dir(path))
	return c, nil
}

// decode reads the first document of a text.
func (c *Context) decode(text string) error {
	file, err := yamltext.Parse(text)
	if err != nil {
		return err
	}
	for _, doc := range file.Docs {
		if doc.Body == nil || doc.Body.Type() == ast.DirectiveType || doc.Body.Type() == ast.NullType {
			continue
		}
		if err = yamltext.Decode(doc.Body, c); err != nil {
			return err
		}
		return c.readNumbers(doc.Body)
	}
	return nil
}

// readNumbers reads two values again as their flags would. To YAML, 0100 is octal, and an address may be a number.
func (c *Context) readNumbers(body ast.Node) (err error) {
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

func (c *Context) validate() error {
	direct := len(c.L1) > 0
	switch {
	case len(c.Endpoints) == 0:
		return errors.New("endpoints must list the RPC addresses of the replicas, or that of a watcher")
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

// rebase makes relative paths begin at dir.
func (c *Context) rebase(dir string) {
	absolute := func(path string) string {
		if path == "" || filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(dir, path)
	}
	k := &c.Key
	for _, path := range []*string{&c.Credentials, &c.Config, &k.File, &k.Keystore, &k.Passphrase, &k.TLS} {
		*path = absolute(*path)
	}
	if !strings.Contains(c.Archive, "://") {
		c.Archive = absolute(c.Archive)
	}
	urls := []*string{&c.AltDA, (*string)(&k.Web3Signer), (*string)(&k.Clef)}
	for _, list := range [][]string{c.L1, c.Beacon} {
		for i := range list {
			urls = append(urls, &list[i])
		}
	}
	for _, url := range urls {
		if path, ok := strings.CutPrefix(*url, "file:"); ok {
			*url = "file:" + absolute(path)
		}
	}
}
