// Package yamltext guards the YAML library against the texts that make it panic, or exhaust memory or the stack.
//
//	file, err := yamltext.Parse(text)
//	err = yamltext.Decode(file.Docs[0].Body, &value)
package yamltext

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// These limits are far above what a configuration needs. The parser stores the whole path in every node, so its memory
// is the product of the first three. Each alias may repeat the whole text.
const (
	maxTokens   = 10_000 // without comments
	maxDepth    = 32
	maxKeyBytes = 256
	maxAliases  = 16
)

// Parse parses a text that is within the limits.
func Parse(text string, options ...parser.Option) (_ *ast.File, err error) {
	defer refuseOnPanic(&err)
	tokens := lexer.Tokenize(text)
	var s size
	for _, t := range tokens {
		if err = s.add(t); err != nil {
			return nil, fmt.Errorf("has %w at line %d", err, t.Position.Line)
		}
	}
	return parser.Parse(tokens, 0, options...)
}

// Decode decodes a node, and refuses unknown keys. By itself the library panics on a tagged scalar where it expects a
// list, and expands nested aliases exponentially, or until the stack overflows.
func Decode(n ast.Node, into any) (err error) {
	defer refuseOnPanic(&err)
	hasAliases := map[string]bool{} // by the anchor's name, which follows its & or *
	for _, anchor := range ast.Filter(ast.AnchorType, n) {
		if len(ast.Filter(ast.AliasType, anchor)) > 0 {
			hasAliases[anchor.GetToken().Next.Value] = true
		}
	}
	for _, alias := range ast.Filter(ast.AliasType, n) {
		if t := alias.GetToken(); hasAliases[t.Next.Value] {
			return fmt.Errorf("has nested aliases at line %d: write the value again", t.Position.Line)
		}
	}
	return yaml.NodeToValue(n, into, yaml.Strict())
}

func refuseOnPanic(err *error) {
	if recover() != nil {
		*err = errors.New("has YAML that cannot be read: write plain values, without tags or anchors")
	}
}

// size measures a text, token by token.
type size struct {
	last            *token.Token // that is no comment
	tokens, aliases int
	brackets        int   // that are open
	columns         []int // at which the open blocks begin
}

func (s *size) add(t *token.Token) error {
	switch t.Type { //nolint:exhaustive // the others only count
	case token.CommentType:
		return nil
	case token.SequenceStartType, token.MappingStartType:
		s.brackets++
	case token.SequenceEndType, token.MappingEndType:
		s.brackets = max(s.brackets-1, 0)
	case token.SequenceEntryType, token.MappingKeyType:
		s.enter(t.Position.Column)
	case token.MappingValueType:
		key := cmp.Or(s.last, t)
		if len(key.Value) > maxKeyBytes {
			return fmt.Errorf("a key of more than %d bytes", maxKeyBytes)
		}
		if s.brackets == 0 {
			s.enter(key.Position.Column)
		}
	case token.AliasType:
		s.aliases++
	}
	s.last = t
	switch s.tokens++; {
	case s.brackets+len(s.columns) > maxDepth:
		return fmt.Errorf("more than %d levels of nesting", maxDepth)
	case s.aliases > maxAliases:
		return fmt.Errorf("more than %d aliases", maxAliases)
	case s.tokens > maxTokens:
		return fmt.Errorf("more than %d keys, values and separators", maxTokens)
	}
	return nil
}

// enter begins an entry of a block, which ends all entries that are indented as far or further.
func (s *size) enter(column int) {
	outer, _ := slices.BinarySearch(s.columns, column)
	s.columns = append(s.columns[:outer], column)
}
