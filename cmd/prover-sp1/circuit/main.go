// Command circuit checks that a witness satisfies SP1's Groth16 circuit. That takes no proving key, and a tenth of the
// memory of a proof.
//
//	go run . circuit.json witness.json
//
// The modes circuit and witness of prover-sp1 write the files. The gadgets are those of SP1's own Go library, which needs
// cgo. This is a module of its own, so that Holdfast does not depend on gnark.
package main

// #include <stdint.h>
import "C"

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/field/koalabear"
	"github.com/consensys/gnark-crypto/field/koalabear/extensions"
	"github.com/consensys/gnark/test"
	"github.com/succinctlabs/sp1-recursion-gnark/sp1"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: circuit CIRCUIT WITNESS")
		os.Exit(2)
	}
	if err := check(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "circuit:", err)
		os.Exit(1)
	}
	fmt.Println("the witness satisfies SP1's Groth16 circuit")
}

func check(circuitPath, witnessPath string) error {
	data, err := os.ReadFile(witnessPath)
	if err != nil {
		return err
	}
	var input sp1.WitnessInput
	if err = json.Unmarshal(data, &input); err != nil {
		return fmt.Errorf("read %s: %w", witnessPath, err)
	}
	// SP1's library takes the circuit and the proof system from the environment.
	if err = errors.Join(os.Setenv("CONSTRAINTS_JSON", circuitPath), os.Setenv("GROTH16", "1")); err != nil {
		return err
	}
	circuit, witness := sp1.NewCircuit(input), sp1.NewCircuit(input)
	if err = test.IsSolved(&circuit, &witness, ecc.BN254.ScalarField()); err != nil {
		return fmt.Errorf("the circuit is not satisfied: %w", err)
	}
	return nil
}

// SP1's library takes two functions from Rust. They only give hints, which the circuit checks.

//export koalabearinv
func koalabearinv(a C.uint32_t) C.uint32_t {
	x := koalabear.NewElement(uint64(a))
	return C.uint32_t(x.Inverse(&x).Uint64())
}

// koalabearextinv returns coefficient i of the inverse of a + bx + cx² + dx³, where x⁴ = 3.
//
//export koalabearextinv
func koalabearextinv(a, b, c, d, i C.uint32_t) C.uint32_t {
	var x extensions.E4 // a tower of two quadratic extensions, with v = x and u = x²
	coefficients := [...]*koalabear.Element{&x.B0.A0, &x.B1.A0, &x.B0.A1, &x.B1.A1}
	for n, value := range [...]C.uint32_t{a, b, c, d} {
		coefficients[n].SetUint64(uint64(value))
	}
	x.Inverse(&x)
	return C.uint32_t(coefficients[i].Uint64())
}
