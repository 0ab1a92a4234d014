// Package testdata has the compiled contracts of Fixtures.sol, for tests outside package contract.
package testdata

import (
	_ "embed" // for Fixtures.json
	"encoding/hex"
	"encoding/json"
)

//go:embed Fixtures.json
var artifact []byte

// Code returns the creation code of a contract. It panics if Fixtures.sol has none of that name.
func Code(name string) []byte {
	var compiled struct {
		Contracts map[string]struct{ Bin string }
	}
	if err := json.Unmarshal(artifact, &compiled); err != nil {
		panic(err)
	}
	code, err := hex.DecodeString(compiled.Contracts["testdata/Fixtures.sol:"+name].Bin)
	if err != nil || len(code) == 0 {
		panic("Fixtures.json has no code of " + name)
	}
	return code
}
