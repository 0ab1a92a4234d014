package proof

import (
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
)

// Decoy returns a false proof of the version with this selector. It has that version's layout and constants, and its
// points are the generators of their groups. So a working verifier refuses it only at its last step, the pairing check.
// ok is false for an unknown selector.
func Decoy(selector [4]byte) (decoy []byte, ok bool) {
	known := releases()
	i := slices.IndexFunc(known, func(r release) bool { return r.Selector == selector })
	if i < 0 {
		return nil, false
	}
	decoy = selector[:]
	if known[i].layout == layoutFive {
		var exitCode, nonce [32]byte
		decoy = slices.Concat(decoy, exitCode[:], known[i].root[:], nonce[:])
	}
	_, _, g1, g2 := bn254.Generators()
	return slices.Concat(decoy, g1.Marshal(), g2.Marshal(), g1.Marshal()), true
}
