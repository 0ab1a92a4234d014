package node

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// startSigner starts a Web3Signer that demands a client certificate of an authority.
func startSigner(t *testing.T, clients *mtls.Authority) (server *httptest.Server, account string) {
	t.Helper()
	key, err := crypto.GenerateKey()
	if err != nil {
		t.Fatal(err)
	}
	server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Data hexutil.Bytes }
		if json.NewDecoder(r.Body).Decode(&request) != nil {
			_, _ = fmt.Fprintf(w, `["%#x"]`, crypto.FromECDSAPub(&key.PublicKey))
		} else if signature, signErr := crypto.Sign(crypto.Keccak256(request.Data), key); signErr == nil {
			_, _ = fmt.Fprintf(w, "%#x", signature)
		}
	}))
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.TLS = &tls.Config{MinVersion: tls.VersionTLS12, ClientAuth: tls.RequireAndVerifyClientCert}
	server.TLS.ClientCAs = x509.NewCertPool()
	server.TLS.ClientCAs.AppendCertsFromPEM(clients.Certificate())
	server.StartTLS()
	t.Cleanup(server.Close)
	return server, crypto.PubkeyToAddress(key.PublicKey).Hex()
}

func TestExternalSignerWithAClientCertificate(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, now := t.TempDir(), time.Now()
	ours, err := mtls.NewAuthority("signer", now, time.Hour)
	check(err)
	other, err := mtls.NewAuthority("signer", now, time.Hour)
	check(err)
	server, account := startSigner(t, ours)
	serverCert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for _, c := range []struct {
		name, url string
		issuer    *mtls.Authority
		trusted   []byte
		want      string // in the error; empty for none
	}{
		{"accepted", server.URL, ours, serverCert, ""},
		{"unknown-client", server.URL, other, serverCert, "external signer"},
		{"unknown-server", server.URL, ours, other.Certificate(), "unknown authority"},
		{"no-authority", server.URL, ours, []byte("text"), "ca.crt"},
		{"plaintext", strings.Replace(server.URL, "https", "http", 1), ours, serverCert, "https"},
	} {
		cert, key, issueErr := c.issuer.Issue(mtls.Request{
			Identity:  mtls.Identity{Cluster: "signer", Kind: mtls.Client, Name: "submitter"},
			NotBefore: now, NotAfter: now.Add(time.Hour),
		})
		check(issueErr)
		check(mtls.WriteCredentials(filepath.Join(dir, c.name), cert, key, c.trusted))
		file := filepath.Join(dir, "holdfast.yaml")
		check(os.WriteFile(file, fmt.Appendf(nil, "l1:\n  submitter_key: {web3signer: %q, account: %q, tls: %s}\n",
			c.url, account, c.name), 0o600))
		if err = signWith(t, file); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
	_, err = Signer(config.Key{File: "key", TLS: dir})
	if err == nil || !strings.Contains(err.Error(), "only for") {
		t.Errorf("credentials for a key file: %v", err)
	}
}

// signWith signs a transaction with the submitter's key of a configuration.
func signWith(t *testing.T, file string) error {
	t.Helper()
	cfg, err := config.Load(config.Sources{File: file})
	if err != nil {
		return err
	}
	signer, err := Signer(cfg.L1.SubmitterKey)
	if err != nil {
		return err
	}
	tx, err := signer.Sign(t.Context(), types.NewTx(&types.DynamicFeeTx{ChainID: big.NewInt(1337)}), 1337)
	if err != nil {
		return err
	}
	if from, _ := types.Sender(types.LatestSignerForChainID(tx.ChainId()), tx); from != signer.Address() {
		t.Errorf("signed by %s", from)
	}
	return nil
}
