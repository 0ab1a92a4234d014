package signer

import (
	"errors"
	"strings"
	"testing"
)

// For any answer of an external signer, the parser does not panic, and returns only canonical signatures.
func FuzzParseSignature(f *testing.F) {
	f.Add([]byte("0x" + strings.Repeat("11", 64) + "1b"))
	f.Add([]byte(`"` + strings.Repeat("ff", 64) + `00"`))
	f.Add([]byte("\n"))
	f.Fuzz(func(t *testing.T, answer []byte) {
		signature, err := parseSignature(answer)
		if err != nil {
			if !errors.Is(err, ErrSignature) {
				t.Errorf("untyped: %v", err)
			}
			return
		}
		if signature[64] > 1 {
			t.Errorf("recovery id %d", signature[64])
		}
	})
}
