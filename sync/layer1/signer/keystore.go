package signer

import (
	"crypto/aes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/accounts/keystore"
)

// Limits of a keystore's key derivation. Wallets use n*r*p = 2^21 for scrypt, or 2^23 at their strongest, and up to a
// million rounds of PBKDF2.
const (
	maxScryptBlocks = 1 << 23 // n*r; a block has 128 bytes
	maxKDFWork      = 1 << 24 // n*r*p, or rounds
)

// checkKeystore refuses a keystore on which go-ethereum would panic, exhaust memory or work for hours: it uses the
// parameters unchecked.
func checkKeystore(raw []byte) error {
	var file struct {
		Crypto  keystore.CryptoJSON `json:"crypto"`
		Version any                 `json:"version"`
	}
	if err := json.Unmarshal(raw, &file); err != nil {
		return err
	}
	const blockDigits = 2 * aes.BlockSize
	switch c := file.Crypto; {
	case c.KDF != "scrypt" && c.KDF != "pbkdf2":
		return errors.New("crypto.kdf must be scrypt or pbkdf2")
	case len(c.CipherParams.IV) != blockDigits:
		return fmt.Errorf("crypto.cipherparams.iv must be %d hexadecimal digits", blockDigits)
	case file.Version == "1" && len(c.CipherText)%blockDigits != 0:
		return errors.New("crypto.ciphertext must be whole blocks in version 1")
	default:
		return checkKDF(c.KDF, c.KDFParams)
	}
}

func checkKDF(kdf string, params map[string]any) (err error) {
	text := func(name string) {
		if _, ok := params[name].(string); !ok {
			err = fmt.Errorf("crypto.kdfparams.%s must be a string", name)
		}
	}
	number := func(name string, least, most float64) float64 {
		n, _ := params[name].(float64)
		if n < least || n > most {
			err = fmt.Errorf("crypto.kdfparams.%s must be a number from %.0f to %.0f", name, least, most)
		}
		return n
	}
	text("salt")
	number("dklen", 32, 128)
	if kdf == "pbkdf2" {
		text("prf")
		number("c", 1, maxKDFWork)
		return err
	}
	n, r, p := number("n", 2, maxScryptBlocks), number("r", 1, 1024), number("p", 1, 1024)
	if err == nil && (n*r > maxScryptBlocks || n*r*p > maxKDFWork) {
		return fmt.Errorf("crypto.kdfparams cost too much: n*r may be %d, and n*r*p %d; encrypt the key again",
			maxScryptBlocks, maxKDFWork)
	}
	return err
}
