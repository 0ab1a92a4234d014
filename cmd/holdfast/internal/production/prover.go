package production

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// sp1Circuit is the circuit of the SP1 release that cmd/prover-sp1 is built with.
const sp1Circuit = "v6.1"

// CheckSP1 returns an error unless this build and prover-sp1 can make the proofs that an adapter for SP1 takes. The
// error wraps [zkvm.ErrNoKey] if only the program's key is in doubt, because this build has none to compare it with.
func CheckSP1(version uint32, key [32]byte, selector [4]byte) error {
	circuit, err := proof.Identify(proof.SP1, selector[:])
	if err != nil {
		return err
	}
	if circuit.Name != sp1Circuit {
		return fmt.Errorf("the verifier is of SP1's circuit %s, and prover-sp1 makes proofs of %s", circuit.Name, sp1Circuit)
	}
	own, err := zkvm.SP1Key(version)
	if err != nil {
		return err
	}
	if given := fmt.Sprintf("%#x", key); given != own {
		return fmt.Errorf("the program's key is %s, and this build's key of version %d is %s", given, version, own)
	}
	return nil
}
