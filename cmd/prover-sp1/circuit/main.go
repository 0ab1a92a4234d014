// Command circuit does with gnark what can be done to SP1's Groth16 circuit without SP1's proving key.
//
//	circuit CIRCUIT WITNESS                # checks that the witness satisfies the circuit
//	circuit compile CIRCUIT WITNESS R1CS   # compiles the circuit; the witness only gives the number of its inputs
//	circuit setup R1CS PK VK               # generates a proving and a verifying key, for tests only
//	circuit prove R1CS PK VK WITNESS       # writes a proof to standard output, in SP1's format
//
// The modes circuit and witness of prover-sp1 write CIRCUIT and WITNESS. The gadgets are those of SP1's own Go library,
// which needs cgo. This is a module of its own, so that Holdfast does not depend on gnark.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark/logger"
	"github.com/consensys/gnark/test"
	"github.com/succinctlabs/sp1-recursion-gnark/sp1"
)

func main() {
	logger.SetOutput(os.Stderr)
	var err error
	switch a := os.Args[1:]; {
	case len(a) == 2:
		err = check(a[0], a[1])
	case len(a) == 4 && a[0] == "compile":
		err = compile(a[1], a[2], a[3])
	case len(a) == 4 && a[0] == "setup":
		err = setup(a[1], a[2], a[3])
	case len(a) == 5 && a[0] == "prove":
		err = prove(a[1], a[2], a[3], a[4])
	default:
		fmt.Fprintln(os.Stderr, "usage: circuit CIRCUIT WITNESS | compile CIRCUIT WITNESS R1CS | "+
			"setup R1CS PK VK | prove R1CS PK VK WITNESS")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "circuit:", err)
		os.Exit(1)
	}
}

// check takes no key, and a tenth of the memory of a proof.
func check(circuitPath, witnessPath string) error {
	input, err := readWitness(witnessPath)
	if err = errors.Join(err, selectCircuit(circuitPath)); err != nil {
		return err
	}
	circuit, witness := sp1.NewCircuit(input), sp1.NewCircuit(input)
	if err = test.IsSolved(&circuit, &witness, ecc.BN254.ScalarField()); err != nil {
		return fmt.Errorf("the circuit is not satisfied: %w", err)
	}
	_, err = fmt.Println("the witness satisfies SP1's Groth16 circuit")
	return err
}

// selectCircuit sets the variables from which SP1's library takes the circuit and the proof system.
func selectCircuit(path string) error {
	return errors.Join(os.Setenv("CONSTRAINTS_JSON", path), os.Setenv("GROTH16", "1"))
}

func readWitness(path string) (input sp1.WitnessInput, err error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return input, err
	}
	if err = json.Unmarshal(data, &input); err != nil {
		return input, fmt.Errorf("read %s: %w", path, err)
	}
	return input, nil
}
