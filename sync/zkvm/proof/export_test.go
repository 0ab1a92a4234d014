package proof

import (
	"crypto/sha256"
	"slices"
)

// TrustLocalKey returns the verifiers of a key that was generated for the circuit of one of SP1's versions. They differ
// from that version's only in the key and its selector. The product has no way to make them.
func TrustLocalKey(circuit string, file []byte) (*Registry, OnChain, error) {
	p, err := decodeGnark(file)
	if err != nil {
		return nil, OnChain{}, err
	}
	all := releases()
	r := all[slices.IndexFunc(all, func(r release) bool { return r.System == SP1 && r.Name == circuit })]
	r.hash = sha256.Sum256(file)
	r.Selector = [4]byte(r.hash[:])
	v, err := newVerifier(r, p)
	return &Registry{known: []release{r}, verifiers: []verifier{v}}, r.onChain(&p), err
}
