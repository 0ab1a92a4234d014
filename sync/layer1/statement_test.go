package layer1_test

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// High-water marks and decisions are signed statements. No bytes may pass as a statement that an account did not sign,
// or signed about another chain or contract.
func FuzzOpenStatement(f *testing.F) {
	const chainID, signed = 1337, "about this contract"
	contract := [20]byte{1}
	signer, err := signer.NewKey([32]byte{31: 1})
	if err != nil {
		f.Fatal(err)
	}
	for _, s := range []struct {
		chainID  uint64
		contract [20]byte
		text     string
	}{
		{chainID, contract, signed},
		{chainID + 1, contract, "about another chain"},
		{chainID, [20]byte{2}, "about another contract"},
	} {
		raw, failed := layer1.SignStatement(f.Context(), signer, s.chainID, s.contract, []byte(s.text))
		if failed != nil {
			f.Fatal(failed)
		}
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		statement, by, err := layer1.OpenStatement(raw, chainID, contract)
		if err != nil && !errors.Is(err, layer1.ErrStatement) {
			t.Fatalf("untyped: %v", err)
		}
		if err == nil && by == signer.Address() && string(statement) != signed {
			t.Fatalf("%q passes as a statement of the account", statement)
		}
	})
}
