package devnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// The embedded chain's tags follow its head closely, so that a run sees finality soon. All values are in blocks.
const (
	safeDepth      = 3
	finalizedDepth = 6
	blobRetention  = 512 // blocks
	deployLimit    = 2 * time.Minute

	quickSafeDepth      = 1
	quickFinalizedDepth = 2
)

// publisherKey is the development key that pays for a rollup's checkpoints.
const publisherKey = embedded.DevKeys - 1

// quickPoll is l1.poll_interval with Options.quick. A batch waits for a poll several times on its way to finality.
const quickPoll = 200 * time.Millisecond

// l1 is the chain that a run anchors on.
type l1 struct {
	closers
	embedded  *embedded.Chain // nil for a chain that is given by its URL
	client    *layer1.Client
	url       string
	chainID   uint64
	contract  [20]byte
	deployed  uint64 // block of the deployment
	beacon    string // URL of the Beacon API that serves the chain's blobs
	altURL    string
	submitter string // key files
	prover    string
	publisher string // only for a rollup on the embedded chain

	poll time.Duration // the value of l1.poll_interval; 0 for the default
}

func startL1(ctx context.Context, o Options, dir string, log *slog.Logger) (_ *l1, err error) {
	x := &l1{
		url: o.L1, chainID: o.ChainID, submitter: o.SubmitterKey, prover: o.ProverKey,
		beacon: cmp.Or(o.Beacon, o.L1), altURL: o.AltDA,
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, x.close())
		}
	}()
	for _, key := range []*string{&x.submitter, &x.prover} { // relative paths would not fit a replica's configuration, which is in another directory
		if *key == "" {
			continue
		}
		if *key, err = filepath.Abs(*key); err != nil {
			return nil, fmt.Errorf("find the key: %w", err)
		}
	}
	if x.url == "" {
		if err = x.startEmbedded(ctx, o, dir, log); err != nil {
			return nil, err
		}
	}
	if o.DA == da.ProviderAltDA.String() && x.altURL == "" {
		if err = x.startAltDA(ctx); err != nil {
			return nil, err
		}
	}
	if x.client, err = layer1.NewClient(layer1.ClientConfig{Endpoints: []string{x.url}, ChainID: x.chainID, Logger: log}); err != nil {
		return nil, err
	}
	x.atClose(func() error { x.client.Close(); return nil })
	if err = x.client.CheckChain(ctx); err != nil {
		return nil, fmt.Errorf("ask the L1 for its chain: %w", err)
	}
	submitter, err := signer.LoadRawKey(x.submitter)
	if err != nil {
		return nil, err
	}
	prover, err := signer.LoadRawKey(x.prover)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, deployLimit)
	defer cancel()
	defer x.mineEagerly(ctx, submitter.Address())()
	params := layer1.DeployParams{
		Owner: submitter.Address(), Guardian: submitter.Address(),
		Submitter: submitter.Address(), Prover: prover.Address(), ProgramVersion: o.program(),
		ContractVersion: layer1.ContractVersionFor(o.program()), Rollup: o.Rollup, ExitDeadline: o.ExitDeadline,
		GenesisRoot: o.Beginning.root(),
	}
	if o.Proofs == config.ProofsDevelopment {
		if params.Verifier, err = developmentVerifier(ctx, x.client, submitter, o.program()); err != nil {
			return nil, err
		}
	}
	d, err := layer1.Deploy(ctx, x.client, submitter, params)
	if err != nil {
		return nil, err
	}
	x.contract, x.deployed = d.Contract, d.Block
	return x, nil
}

func (x *l1) startEmbedded(ctx context.Context, o Options, dir string, log *slog.Logger) error {
	c := embedded.Config{
		Interval: o.BlockTime, SafeDepth: safeDepth, FinalizedDepth: finalizedDepth, BlobRetention: blobRetention, Logger: log,
	}
	if o.quick {
		c.SafeDepth, c.FinalizedDepth, x.poll = quickSafeDepth, quickFinalizedDepth, quickPoll
	}
	if o.keepBlobs {
		c.BlobRetention = math.MaxUint64
	}
	if o.wantsDefaultPorts() {
		c.Port = defaultL1Port
	}
	chain, err := embedded.Start(ctx, c)
	if errors.Is(err, syscall.EADDRINUSE) {
		c.Port = 0
		chain, err = embedded.Start(ctx, c)
	}
	if err != nil {
		return fmt.Errorf("start the embedded L1: %w", err)
	}
	x.atClose(chain.Close)
	x.embedded, x.url, x.chainID, x.beacon = chain, chain.URL(), chain.ChainID(), chain.BeaconURL()
	x.submitter, x.prover = filepath.Join(dir, "submitter.key"), filepath.Join(dir, "prover.key")
	keys := map[string]int{x.submitter: 0, x.prover: 1}
	if o.Rollup {
		x.publisher = filepath.Join(dir, "publisher.key")
		keys[x.publisher] = publisherKey
	}
	for path, i := range keys {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("replace a development key: %w", err)
		}
		if err := signer.WriteRawKey(path, embedded.DevKey(i)); err != nil {
			return fmt.Errorf("write a development key: %w", err)
		}
	}
	return nil
}

// eagerPoll is how often mineEagerly looks for transactions.
const eagerPoll = 50 * time.Millisecond

// mineEagerly has the chain in this process mine an account's transactions without waiting for the block time, until
// stop is called. It is only for the setup: a block is at least a second younger than its parent, so each extra block
// puts the chain's clock ahead. Errors are ignored, because the next regular block takes the transactions.
func (x *l1) mineEagerly(ctx context.Context, account [20]byte) (stop func()) {
	if x.embedded == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var mining sync.WaitGroup
	mining.Go(func() {
		for harness.Sleep(ctx, eagerPoll) {
			sent, _ := x.client.Nonce(ctx, account, "pending")
			if mined, err := x.client.Nonce(ctx, account, "latest"); err == nil && sent > mined {
				_, _ = x.embedded.Mine(1)
			}
		}
	})
	return func() { cancel(); mining.Wait() }
}

// expired reports whether the blobs of a block may be gone. Every L1 removes blobs after some time.
func (x *l1) expired(block, head uint64) bool {
	return x.embedded != nil && block+blobRetention <= head
}

// altBytes bounds the envelopes that the server in this process keeps. A run needs less.
const altBytes = 1 << 30

// startAltDA starts an alt-DA server in this process.
func (x *l1) startAltDA(ctx context.Context) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("start an alt-DA server: %w", err)
	}
	x.altURL = "http://" + listener.Addr().String()
	handler := altserver.New(altserver.Options{MaxInputs: 1 << 20, MaxBytes: altBytes})
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // Serve returns only after Close
	x.atClose(func() error {
		defer serving.Wait()
		return server.Close()
	})
	return nil
}
