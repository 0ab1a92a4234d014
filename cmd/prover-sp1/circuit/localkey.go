package main

// Each step is a process of its own, so that it has all of the machine's memory, and a later step can fail without costing
// the hours of an earlier one. Whoever ran the setup could have kept its secrets, and could then prove anything.

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark/backend/groth16"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"
	"github.com/succinctlabs/sp1-recursion-gnark/sp1"
)

func compile(circuitPath, witnessPath, systemPath string) error {
	input, err := readWitness(witnessPath)
	if err = errors.Join(err, selectCircuit(circuitPath)); err != nil {
		return err
	}
	circuit := sp1.NewCircuit(input)
	system, err := frontend.Compile(ecc.BN254.ScalarField(), r1cs.NewBuilder, &circuit)
	if err != nil {
		return fmt.Errorf("compile %s: %w", circuitPath, err)
	}
	if err = save(systemPath, uncounted(system.WriteTo)); err != nil {
		return err
	}
	_, err = fmt.Printf("the circuit has %d constraints\n", system.GetNbConstraints())
	return err
}

func setup(systemPath, provingPath, verifyingPath string) error {
	system := groth16.NewCS(ecc.BN254)
	if err := load(systemPath, uncounted(system.ReadFrom)); err != nil {
		return err
	}
	proving, verifying, err := groth16.Setup(system)
	if err != nil {
		return fmt.Errorf("generate the keys: %w", err)
	}
	err = errors.Join(save(provingPath, proving.WriteDump), save(verifyingPath, uncounted(verifying.WriteTo)))
	if err != nil {
		return err
	}
	_, err = fmt.Println("the keys are generated")
	return err
}

// prove writes a proof only after gnark's verifier has accepted it.
func prove(systemPath, provingPath, verifyingPath, witnessPath string) error {
	input, err := readWitness(witnessPath)
	if err != nil {
		return err
	}
	assignment := sp1.NewCircuit(input)
	witness, err := frontend.NewWitness(&assignment, ecc.BN254.ScalarField())
	if err != nil {
		return fmt.Errorf("read %s: %w", witnessPath, err)
	}
	keyFile, err := os.ReadFile(verifyingPath)
	if err != nil {
		return err
	}
	system := groth16.NewCS(ecc.BN254)
	proving, verifying := groth16.NewProvingKey(ecc.BN254), groth16.NewVerifyingKey(ecc.BN254)
	if _, err = verifying.ReadFrom(bytes.NewReader(keyFile)); err != nil {
		return fmt.Errorf("read %s: %w", verifyingPath, err)
	}
	if err = errors.Join(load(systemPath, uncounted(system.ReadFrom)), load(provingPath, proving.ReadDump)); err != nil {
		return err
	}
	proof, err := groth16.Prove(system, proving, witness)
	if err != nil {
		return fmt.Errorf("prove: %w", err)
	}
	public, err := witness.Public()
	if err == nil {
		err = groth16.Verify(proof, verifying, public)
	}
	if err != nil {
		return fmt.Errorf("verify the proof: %w", err)
	}
	body, err := hex.DecodeString(sp1.NewSP1Groth16Proof(&proof, input).EncodedProof)
	if err != nil {
		return fmt.Errorf("encode the proof: %w", err)
	}
	selector := sha256.Sum256(keyFile)
	_, err = os.Stdout.Write(append(selector[:4], body...))
	return err
}

// uncounted drops the count of bytes that WriteTo and ReadFrom return.
func uncounted[T any](move func(T) (int64, error)) func(T) error {
	return func(stream T) error { _, err := move(stream); return err }
}

func save(path string, write func(io.Writer) error) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	buffer := bufio.NewWriterSize(file, 1<<20)
	if err = errors.Join(write(buffer), buffer.Flush(), file.Sync(), file.Close()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

func load(path string, read func(io.Reader) error) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	if err = errors.Join(read(bufio.NewReaderSize(file, 1<<20)), file.Close()); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}
