package signer_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/accounts/keystore"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

func writeFile(t *testing.T, mode os.FileMode, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, []byte(content), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

// A raw key file can be written and read back. No error about a bad file repeats its content.
func TestRawKey(t *testing.T) {
	key := embedded.DevKey(1)
	path := filepath.Join(t.TempDir(), "submitter.key")
	if err := signer.WriteRawKey(path, key); err != nil {
		t.Fatal(err)
	}
	if err := signer.WriteRawKey(path, key); !errors.Is(err, signer.ErrKeyFile) {
		t.Errorf("overwrote a key: %v", err)
	}
	s, err := signer.LoadRawKey(path)
	if err != nil || s.Address() != embedded.DevAddress(1) {
		t.Fatalf("got %v, %v", s, err)
	}
	text := hex.EncodeToString(key[:])
	for name, p := range map[string]string{
		"readable by others": writeFile(t, 0o644, text),
		"short":              writeFile(t, 0o600, text[:62]),
		"long":               writeFile(t, 0o600, text+"00"),
		"not hexadecimal":    writeFile(t, 0o600, "zz"+text[2:]),
		"zero":               writeFile(t, 0o600, strings.Repeat("0", 64)),
		"empty":              writeFile(t, 0o600, ""),
		"missing":            filepath.Join(t.TempDir(), "none"),
	} {
		if _, err := signer.LoadRawKey(p); !errors.Is(err, signer.ErrKeyFile) || strings.Contains(err.Error(), text[4:20]) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, saved := range []string{"0x" + text + "\n", "0X" + strings.ToUpper(text), "\ufeff" + text + "\r\n", " " + text + " \n\n"} {
		if s, err := signer.LoadRawKey(writeFile(t, 0o600, saved)); err != nil || s.Address() != embedded.DevAddress(1) {
			t.Errorf("%q: %v, %v", strings.ReplaceAll(saved, text, "KEY"), s, err)
		}
	}
	for saved, says := range map[string]string{
		`{"crypto":{}}`: "keystore", "-----BEGIN EC PRIVATE KEY-----": "PEM", strings.Repeat("legal ", 12): "mnemonic",
		text + "\n" + text: "2 words", text + "00": "66 hexadecimal digits", "PK\x03\x04\x00": "not text",
		`"` + text + `"`: "such as a quote",
	} {
		if _, err := signer.LoadRawKey(writeFile(t, 0o600, saved)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("want %q: %v", says, err)
		}
	}
}

// An encrypted keystore opens only with its passphrase.
func TestKeystore(t *testing.T) {
	raw := embedded.DevKey(2)
	key, err := crypto.ToECDSA(raw[:])
	if err != nil {
		t.Fatal(err)
	}
	blob, err := keystore.EncryptKey(&keystore.Key{Address: crypto.PubkeyToAddress(key.PublicKey), PrivateKey: key}, "correct horse", keystore.LightScryptN, keystore.LightScryptP)
	if err != nil {
		t.Fatal(err)
	}
	path := writeFile(t, 0o600, string(blob))
	s, err := signer.LoadKeystore(path, writeFile(t, 0o600, "correct horse\n"))
	if err != nil || s.Address() != embedded.DevAddress(2) {
		t.Fatalf("got %v, %v", s, err)
	}
	_, err = signer.LoadKeystore(writeFile(t, 0o600, "\ufeff"+string(blob)), writeFile(t, 0o600, "correct horse\r\n"))
	if err != nil {
		t.Errorf("saved on Windows: %v", err)
	}
	if _, err = signer.LoadKeystore(writeFile(t, 0o600, hex.EncodeToString(raw[:])), path); err == nil || !strings.Contains(err.Error(), "plain key") {
		t.Errorf("a plain key as a keystore: %v", err)
	}
	for name, pass := range map[string]string{"wrong": "incorrect horse", "quoted": `"correct horse"`, "empty": ""} {
		if _, err := signer.LoadKeystore(path, writeFile(t, 0o600, pass)); !errors.Is(err, signer.ErrKeyFile) {
			t.Errorf("%s passphrase: %v", name, err)
		}
	}
	if _, err := signer.LoadKeystore(path, writeFile(t, 0o644, "correct horse")); !errors.Is(err, signer.ErrKeyFile) {
		t.Errorf("passphrase readable by others: %v", err)
	}
}

// A signer never shows its key, however it is printed or logged.
func TestSignerNeverPrintsItsKey(t *testing.T) {
	key := embedded.DevKey(3)
	s, err := signer.NewKey(key)
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	slog.New(slog.NewJSONHandler(&log, nil)).Info("signer", "signer", s)
	slog.New(slog.NewTextHandler(&log, nil)).Info("signer", "signer", s)
	fmt.Fprintf(&log, "%v %+v %#v %s", s, s, s, s)
	decimal := strings.Trim(fmt.Sprint([]int{int(key[0]), int(key[1]), int(key[2]), int(key[3]), int(key[4])}), "[]")
	for _, secret := range []string{hex.EncodeToString(key[:])[:16], decimal} {
		if strings.Contains(log.String(), secret) {
			t.Errorf("printed the key: %s", log.String())
		}
	}
}

func TestMalformedKeystores(t *testing.T) {
	const sound = `{"version":3,"id":"00000000-0000-0000-0000-000000000000","crypto":{"cipher":"aes-128-ctr",
		"cipherparams":{"iv":"00000000000000000000000000000000"},
		"kdf":"scrypt","kdfparams":{"n":2,"r":8,"p":1,"dklen":32,"salt":"00"}}}`
	passphrase := writeFile(t, 0o600, "horse")
	for _, c := range []struct{ from, to, want string }{
		{"", "", "does not open it"},
		{`"n":2`, `"n":null`, "kdfparams.n"},
		{`"n":2`, `"n":2097152`, "cost too much"},
		{`"r":8`, `"r":"8"`, "kdfparams.r"},
		{`"p":1`, `"p":0`, "kdfparams.p"},
		{`"dklen":32`, `"dklen":-1`, "kdfparams.dklen"},
		{`"salt":"00"`, `"salt":0`, "kdfparams.salt"},
		{`"iv":"00`, `"iv":"`, "cipherparams.iv"},
		{`"scrypt","kdfparams":{`, `"pbkdf2","kdfparams":{"c":1,`, "kdfparams.prf"},
		{`"scrypt","kdfparams":{`, `"pbkdf2","kdfparams":{"prf":"hmac-sha256","c":1e12,`, "kdfparams.c"},
		{sound, "null", "crypto.kdf"},
		{sound, strings.Repeat("[", 60_000), "depth"},
	} {
		_, err := signer.LoadKeystore(writeFile(t, 0o600, strings.Replace(sound, c.from, c.to, 1)), passphrase)
		if !errors.Is(err, signer.ErrKeyFile) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40s: %v; want %q", c.to, err, c.want)
		}
	}
}
