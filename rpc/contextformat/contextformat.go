// Package contextformat reads the context file, which the command line and the Go client share.
//
//	c, err := contextformat.Read[any]("cluster", nil)
//	fmt.Println(c.Endpoints, c.Credentials)
//
// It checks and resolves the keys that name the cluster. Those of L1 and of the signer matter only to commands, so
// their package does that for them, and the client links nothing of L1.
package contextformat

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/fsm/textfile/yamltext"
)

// Name is the name of the context in a cluster's directory.
const Name = "context.yaml"

// maxFile is far above the size of a context.
const maxFile = 64 << 10

// Context has the values of flags, under the flags' names. Only Endpoints is required. The clients for TypeScript and
// Python list these keys too.
type Context[Key any] struct {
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
	Key Key `yaml:"key,omitempty"`

	// Path is the file that the context was read from.
	Path string `yaml:"-"`
}

// Read reads a context from a file, or from the directory that has it, and makes Credentials absolute. finish, if not
// nil, completes and checks the other keys; it gets the document that they were decoded from.
func Read[Key any](place string, finish func(*Context[Key], ast.Node) error) (*Context[Key], error) {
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
	c := &Context[Key]{}
	body, err := c.decode(string(text))
	if err != nil {
		// Without the source lines, in which a URL may have an access key.
		return nil, fmt.Errorf("context %s: %s", path, strings.TrimSpace(yaml.FormatError(err, false, false)))
	}
	c.Path = path
	c.Credentials = c.Absolute(c.Credentials)
	if finish != nil {
		err = finish(c, body)
	}
	if err == nil && len(c.Endpoints) == 0 {
		err = errors.New("endpoints must list the RPC addresses of the replicas, or that of a watcher")
	}
	if err != nil {
		return nil, fmt.Errorf("context %s: %w", path, err)
	}
	return c, nil
}

// decode reads the first document of a text, and returns it. It is nil if the text has none.
func (c *Context[Key]) decode(text string) (body ast.Node, _ error) {
	file, err := yamltext.Parse(text)
	if err != nil {
		return nil, err
	}
	for _, doc := range file.Docs {
		if doc.Body != nil && doc.Body.Type() != ast.DirectiveType && doc.Body.Type() != ast.NullType {
			return doc.Body, yamltext.Decode(doc.Body, c)
		}
	}
	return body, nil
}

// Absolute makes a relative path begin at the directory of the context.
func (c *Context[Key]) Absolute(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(filepath.Dir(c.Path), path)
}
