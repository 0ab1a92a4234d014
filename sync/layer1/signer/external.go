package signer

// An external signer holds the key, and this process holds none. The transaction
// manager does not trust the signer: it checks that the signed transaction is the one
// it asked for, and is signed by the right account. A signer's URL may carry a secret,
// so no error repeats it.

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/ethereum/go-ethereum/rpc"

	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/distrust"
)

// ErrNotItsAccount means that the external signer does not hold the account's key.
var ErrNotItsAccount = errors.New("the external signer does not hold the account's key")

// ErrSignature means that the external signer's answer is no signature.
var ErrSignature = errors.New("the external signer's answer is no signature")

const maxSignerAnswer = 4 << 20

// Timeouts of one request to a signer.
const (
	web3SignerTimeout = 30 * time.Second
	clefTimeout       = 5 * time.Minute // a person may have to approve it
)

// External says where an external signer is and which account it signs for.
type External struct {
	// URL of the signer (http or https), for web3signer without the API's path.
	URL string
	// Account whose key the signer must hold.
	Account [20]byte
	// HTTP is the client to use, for TLS; nil means a plain one. Redirects are not followed, unless the client has a
	// CheckRedirect of its own.
	HTTP *http.Client
}

func (c *External) host() (string, error) {
	u, ok := distrust.ParseURL(c.URL)
	if !ok {
		return "", errors.New("external signer: not an http or https URL")
	}
	if c.Account == ([20]byte{}) {
		return "", errors.New("external signer: no account")
	}
	return u.Host, nil
}

// http returns the client, with a timeout unless it has one of its own.
func (c *External) http(timeout time.Duration) *http.Client {
	client := distrust.Client(cmp.Or(c.HTTP, &http.Client{}))
	client.Timeout = cmp.Or(client.Timeout, timeout)
	return client
}

// Web3 signs through Web3Signer's eth1 API: it lists public keys, and signs
// the Keccak hash of the bytes it is given. It may be used concurrently.
type Web3 struct {
	cfg  External
	host string
	key  atomic.Pointer[string] // the signer's identifier for the account's key; nil until it is known
}

// NewWeb3 makes a signer; it asks nothing yet.
func NewWeb3(cfg External) (*Web3, error) {
	host, err := cfg.host()
	if err != nil {
		return nil, err
	}
	cfg.URL = strings.TrimRight(cfg.URL, "/")
	cfg.HTTP = cfg.http(web3SignerTimeout)
	return &Web3{cfg: cfg, host: host}, nil
}

// Address of the account.
func (s *Web3) Address() [20]byte { return s.cfg.Account }

// Sign asks for a signature over the bytes that the transaction's signing hash covers.
func (s *Web3) Sign(ctx context.Context, tx *types.Transaction, chainID uint64) (*types.Transaction, error) {
	signer := types.LatestSignerForChainID(new(big.Int).SetUint64(chainID))
	preimage, err := signedBytes(tx)
	if err != nil {
		return nil, err
	}
	if crypto.Keccak256Hash(preimage) != signer.Hash(tx) {
		return nil, fmt.Errorf("transaction of type %d has another signing hash: a defect of this program", tx.Type())
	}
	key, err := s.identifier(ctx)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(map[string]string{"data": hexutil.Encode(preimage)})
	if err != nil {
		return nil, fmt.Errorf("encode request: %w", err)
	}
	answer, err := s.ask(ctx, http.MethodPost, "/api/v1/eth1/sign/"+url.PathEscape(key), body)
	if err != nil {
		s.key.Store(nil) // the signer may have loaded its keys anew: look the identifier up again
		return nil, err
	}
	signature, err := parseSignature(answer)
	if err != nil {
		return nil, err
	}
	signed, err := tx.WithSignature(signer, signature[:])
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSignature, err)
	}
	return signed, nil
}

// identifier finds the account's key among those that the signer lists.
func (s *Web3) identifier(ctx context.Context) (string, error) {
	if key := s.key.Load(); key != nil {
		return *key, nil
	}
	answer, err := s.ask(ctx, http.MethodGet, "/api/v1/eth1/publicKeys", nil)
	if err != nil {
		return "", err
	}
	var keys []string
	if err := json.Unmarshal(answer, &keys); err != nil {
		return "", fmt.Errorf("external signer %s: list of keys: %w", s.host, err)
	}
	for _, k := range keys {
		if address, ok := addressOf(k); ok && address == s.cfg.Account {
			s.key.Store(&k)
			return k, nil
		}
	}
	return "", fmt.Errorf("external signer %s, account %x, %d keys: %w", s.host, s.cfg.Account, len(keys), ErrNotItsAccount)
}

// addressOf is the account of a public key: 64 bytes in hexadecimal, or 65 with
// the prefix 04.
func addressOf(key string) (address [20]byte, ok bool) {
	raw, err := hex.DecodeString(strings.TrimPrefix(key, "0x"))
	if err != nil {
		return address, false
	}
	if len(raw) == 65 && raw[0] == 4 {
		raw = raw[1:]
	}
	if len(raw) != 64 {
		return address, false
	}
	return [20]byte(crypto.Keccak256(raw)[12:]), true
}

func (s *Web3) ask(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, s.cfg.URL+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("external signer %s: cannot make the request", s.host)
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := s.cfg.HTTP.Do(req)
	if err != nil {
		return nil, fmt.Errorf("external signer %s: %w", s.host, distrust.WithoutURL(err))
	}
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxSignerAnswer))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, fmt.Errorf("external signer %s: %w", s.host, err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("external signer %s answers %s", s.host, resp.Status)
	}
	return answer, nil
}

// parseSignature reads r, s and v: 65 bytes in hexadecimal, as text or as a JSON
// string, with v from 0 or from 27 on.
func parseSignature(answer []byte) (signature [65]byte, err error) {
	text := strings.Trim(strings.TrimSpace(string(answer)), `"`)
	raw, err := hex.DecodeString(strings.TrimPrefix(text, "0x"))
	if err != nil || len(raw) != len(signature) {
		return signature, fmt.Errorf("%w: %d bytes", ErrSignature, len(answer))
	}
	copy(signature[:], raw)
	if signature[64] >= 27 {
		signature[64] -= 27
	}
	if signature[64] > 1 {
		return signature, fmt.Errorf("%w: recovery id %d", ErrSignature, raw[64])
	}
	return signature, nil
}

// signedBytes are the bytes whose Keccak hash is signed (EIP-1559, EIP-4844).
func signedBytes(tx *types.Transaction) ([]byte, error) {
	fields := []any{
		tx.ChainId(), tx.Nonce(), tx.GasTipCap(), tx.GasFeeCap(), tx.Gas(), tx.To(), tx.Value(), tx.Data(), tx.AccessList(),
	}
	switch tx.Type() {
	case types.DynamicFeeTxType:
	case types.BlobTxType:
		fields = append(fields, tx.BlobGasFeeCap(), tx.BlobHashes())
	default:
		return nil, fmt.Errorf("transactions of type %d are not signed here", tx.Type())
	}
	out, err := rlp.EncodeToBytes(fields)
	if err != nil {
		return nil, fmt.Errorf("encode transaction: %w", err)
	}
	return append([]byte{tx.Type()}, out...), nil
}

// Clef signs through clef's JSON-RPC API (account_signTransaction) over
// HTTP. It may be used concurrently.
type Clef struct {
	account [20]byte
	host    string
	rpc     *rpc.Client
}

// NewClef makes a signer; it asks nothing yet.
func NewClef(cfg External) (*Clef, error) {
	host, err := cfg.host()
	if err != nil {
		return nil, err
	}
	client, err := rpc.DialOptions(context.Background(), cfg.URL, rpc.WithHTTPClient(cfg.http(clefTimeout)))
	if err != nil {
		return nil, fmt.Errorf("external signer %s: %w", host, distrust.WithoutURL(err))
	}
	return &Clef{account: cfg.Account, host: host, rpc: client}, nil
}

// Address of the account.
func (s *Clef) Address() [20]byte { return s.account }

// clefArgs is the transaction as clef takes it.
type clefArgs struct {
	From       string         `json:"from"`
	To         *string        `json:"to"` // with its checksum, or clef warns and refuses
	Gas        hexutil.Uint64 `json:"gas"`
	Fee        *hexutil.Big   `json:"maxFeePerGas"`
	Tip        *hexutil.Big   `json:"maxPriorityFeePerGas"`
	Value      *hexutil.Big   `json:"value"`
	Nonce      hexutil.Uint64 `json:"nonce"`
	Input      hexutil.Bytes  `json:"input"`
	ChainID    *hexutil.Big   `json:"chainId"`
	BlobFee    *hexutil.Big   `json:"maxFeePerBlobGas,omitempty"`
	BlobHashes []common.Hash  `json:"blobVersionedHashes,omitempty"`
}

// Sign asks clef to sign. Its rules, or its operator, may refuse.
func (s *Clef) Sign(ctx context.Context, tx *types.Transaction, chainID uint64) (*types.Transaction, error) {
	args := clefArgs{
		From: common.Address(s.account).Hex(),
		Gas:  hexutil.Uint64(tx.Gas()), Fee: (*hexutil.Big)(tx.GasFeeCap()), Tip: (*hexutil.Big)(tx.GasTipCap()),
		Value: (*hexutil.Big)(tx.Value()), Nonce: hexutil.Uint64(tx.Nonce()), Input: tx.Data(),
		ChainID: (*hexutil.Big)(new(big.Int).SetUint64(chainID)),
	}
	if tx.To() != nil {
		args.To = new(tx.To().Hex())
	}
	if tx.Type() == types.BlobTxType {
		args.BlobFee, args.BlobHashes = (*hexutil.Big)(tx.BlobGasFeeCap()), tx.BlobHashes()
	}
	var answer struct {
		Raw hexutil.Bytes `json:"raw"`
	}
	if err := s.rpc.CallContext(ctx, &answer, "account_signTransaction", args); err != nil {
		return nil, fmt.Errorf("external signer %s: %w", s.host, distrust.WithoutURL(err))
	}
	var signed types.Transaction
	if err := signed.UnmarshalBinary(answer.Raw); err != nil {
		return nil, fmt.Errorf("external signer %s: %w: %w", s.host, ErrSignature, err)
	}
	return &signed, nil
}

// LogValue shows account and host, never the URL.
func (s *Web3) LogValue() slog.Value {
	return slog.StringValue(fmt.Sprintf("web3signer(%x at %s)", s.cfg.Account, s.host))
}

// String is LogValue's text.
func (s *Web3) String() string { return s.LogValue().String() }

// GoString is String.
func (s *Web3) GoString() string { return s.String() }

// LogValue shows account and host, never the URL.
func (s *Clef) LogValue() slog.Value {
	return slog.StringValue(fmt.Sprintf("clef(%x at %s)", s.account, s.host))
}

// String is LogValue's text.
func (s *Clef) String() string { return s.LogValue().String() }

// GoString is String.
func (s *Clef) GoString() string { return s.String() }
