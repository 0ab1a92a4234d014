// Package signer has the ways to sign for an L1 account: a [Key] in memory, from a key file or a keystore, and the
// external signers [Web3] and [Clef]. Each is a layer1.Signer.
//
//	key, err := signer.LoadKeystore("guardian.json", "passphrase.txt")
//
// Private keys stay inside a signer: no method returns one, and printing a signer prints its address.
package signer
