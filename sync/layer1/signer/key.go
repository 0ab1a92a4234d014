package signer

import (
	"context"
	"crypto/ecdsa"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"os"
	"strings"

	"github.com/ethereum/go-ethereum/accounts/keystore"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// ErrKeyFile is wrapped by every error about a key file. The error never repeats the
// file's content.
var ErrKeyFile = errors.New("L1 key file")

// Key signs with a key that is in memory.
type Key struct {
	key     *ecdsa.PrivateKey
	address [20]byte
}

// NewKey takes a 32-byte secp256k1 private key.
func NewKey(key [32]byte) (*Key, error) {
	k, err := crypto.ToECDSA(key[:])
	if err != nil {
		return nil, errors.New("L1 signer: not a private key of secp256k1")
	}
	return newKey(k), nil
}

func newKey(k *ecdsa.PrivateKey) *Key {
	return &Key{key: k, address: crypto.PubkeyToAddress(k.PublicKey)}
}

// LoadRawKey reads a development key from a file in the form of ParseRawKey. The file must pass
// [textfile.CheckSecret].
func LoadRawKey(path string) (*Key, error) {
	raw, err := readSecret(path)
	if err != nil {
		return nil, err
	}
	key, err := ParseRawKey(raw)
	if err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrKeyFile, path, err)
	}
	s, err := NewKey(key)
	if err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrKeyFile, path, err)
	}
	return s, nil
}

// ParseRawKey reads a key of 64 hexadecimal digits, with or without 0x. White space around it is ignored. No error
// repeats the text.
func ParseRawKey(text []byte) (key [32]byte, err error) {
	if text, err = textfile.Decode(text); err != nil {
		return key, err
	}
	value := textfile.Trim(string(text))
	digits := strings.TrimPrefix(strings.TrimPrefix(value, "0x"), "0X")
	if n, derr := hex.Decode(key[:], []byte(digits[:min(len(digits), 64)])); derr == nil && n == 32 && len(digits) == 64 {
		return key, nil
	}
	const want = "write the key as 64 hexadecimal digits and nothing else"
	switch words := len(strings.Fields(value)); {
	case value == "":
		err = errors.New("it is empty: " + want)
	case value[0] == '{':
		err = errors.New("it is an encrypted key (keystore): name it as a keystore, together with the file of its passphrase")
	case strings.Contains(value, "-----BEGIN"):
		err = errors.New("it is a PEM file, which is for TLS: " + want)
	case words >= 12:
		err = errors.New("it is a mnemonic phrase: derive the account's key with a wallet, and " + want)
	case words > 1:
		err = fmt.Errorf("it holds %d words: %s", words, want)
	case strings.Trim(digits, "0123456789abcdefABCDEF") != "":
		err = errors.New("it holds a character that is no hexadecimal digit, such as a quote: " + want)
	default:
		err = fmt.Errorf("it holds %d hexadecimal digits: %s", len(digits), want)
	}
	return [32]byte{}, err
}

// LoadKeystore reads an encrypted key (Web3 Secret Storage, version 3) and the
// file that holds its passphrase. A final line end is not part of the passphrase.
func LoadKeystore(path, passphrasePath string) (*Key, error) {
	raw, err := readSecret(path)
	if err != nil {
		return nil, err
	}
	if raw, err = textfile.Decode(raw); err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrKeyFile, path, err)
	}
	if _, perr := ParseRawKey(raw); perr == nil {
		return nil, fmt.Errorf("%w %s: it is a plain key, not a keystore: name it as a key file", ErrKeyFile, path)
	}
	passphrase, err := readSecret(passphrasePath)
	if err != nil {
		return nil, err
	}
	if err = checkKeystore(raw); err != nil {
		return nil, fmt.Errorf("%w %s: read it as a keystore: %w", ErrKeyFile, path, err)
	}
	key, err := keystore.DecryptKey(raw, strings.TrimRight(string(passphrase), "\r\n"))
	if errors.Is(err, keystore.ErrDecrypt) {
		return nil, fmt.Errorf("%w %s: the passphrase in %s does not open it; every byte before the final line end "+
			"counts, so remove any quotes, spaces or byte order mark around it", ErrKeyFile, path, passphrasePath)
	}
	if err != nil {
		return nil, fmt.Errorf("%w %s: read it as a keystore: %w", ErrKeyFile, path, err)
	}
	return newKey(key.PrivateKey), nil
}

// WriteRawKey creates a development key file that LoadRawKey accepts. An
// existing file is never overwritten.
func WriteRawKey(path string, key [32]byte) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("%w: create: %w", ErrKeyFile, err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := fmt.Fprintf(f, "%x\n", key); err != nil {
		return fmt.Errorf("%w: write: %w", ErrKeyFile, err)
	}
	return f.Sync()
}

func readSecret(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err == nil {
		err = textfile.CheckSecret(path)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKeyFile, err)
	}
	if info.Size() > 64<<10 {
		return nil, fmt.Errorf("%w %s: too large", ErrKeyFile, path)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKeyFile, err)
	}
	return raw, nil
}

// Address of the key.
func (s *Key) Address() [20]byte { return s.address }

// Sign signs for the chain.
func (s *Key) Sign(_ context.Context, tx *types.Transaction, chainID uint64) (*types.Transaction, error) {
	signed, err := types.SignTx(tx, types.LatestSignerForChainID(new(big.Int).SetUint64(chainID)), s.key)
	if err != nil {
		return nil, fmt.Errorf("L1 signer %x: %w", s.address, err)
	}
	return signed, nil
}

// String, GoString and LogValue show the address, never the key.
func (s *Key) String() string { return fmt.Sprintf("signer(%x)", s.address) }

// GoString is String.
func (s *Key) GoString() string { return s.String() }

// LogValue is String.
func (s *Key) LogValue() slog.Value { return slog.StringValue(s.String()) }
