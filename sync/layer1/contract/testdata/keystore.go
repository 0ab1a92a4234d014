package testdata

import (
	"github.com/ethereum/go-ethereum/accounts/keystore"
	"github.com/ethereum/go-ethereum/crypto"
)

// Keystore returns the file of an encrypted key that opens quickly. It panics if the bytes are no key.
func Keystore(raw [32]byte, passphrase string) []byte {
	key, err := crypto.ToECDSA(raw[:])
	if err != nil {
		panic(err)
	}
	plain := &keystore.Key{Address: crypto.PubkeyToAddress(key.PublicKey), PrivateKey: key}
	file, err := keystore.EncryptKey(plain, passphrase, keystore.LightScryptN, keystore.LightScryptP)
	if err != nil {
		panic(err)
	}
	return file
}
