package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// A replica starts while L1 or the archive is down, because writes need neither. A wrong chain, key file or archive
// ends the start.

// layers are the clients of the other layers.
type layers struct {
	executor manager.Executor // nil if this replica executes no batches
	da       *da.Set
	l1       *manager.L1Config     // nil without L1
	anchors  *anchorReader         // nil without L1
	proofs   *manager.ProofsConfig // nil under the execution policy
}

// openExecutor opens the runtime of the zkVM program, in this process or in processes of its own.
func (l *layers) openExecutor(ctx context.Context, o Options, log *slog.Logger) error {
	if o.Seams != nil {
		l.executor = o.Seams.Executor()
		return nil
	}
	config := zkvm.Config{CacheDir: o.Config.CompiledDir()}
	if len(o.ExecutorCommand) > 0 {
		processes, err := zkvm.OpenProcesses(o.ExecutorCommand, config, log)
		if err == nil {
			l.executor = processes
		}
		return err
	}
	inProcess, err := zkvm.Open(ctx, config)
	if err == nil {
		l.executor = inProcess
	}
	return err
}

// closeLimit bounds the time to close the executor.
const closeLimit = 5 * time.Second

func (l *layers) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeLimit)
	defer cancel()
	var errs []error
	if l.l1 != nil {
		l.l1.Client.Close()
	}
	if l.anchors != nil {
		l.anchors.reader.Close()
	}
	if x, ok := l.executor.(interface {
		Close(ctx context.Context) error
	}); ok {
		errs = append(errs, x.Close(ctx))
	}
	if l.da != nil {
		errs = append(errs, l.da.Close())
	}
	return errors.Join(errs...)
}

func openLayers(ctx context.Context, o Options, log *slog.Logger) (_ *layers, err error) {
	l, cfg := &layers{}, o.Config
	defer func() {
		if err != nil {
			err = errors.Join(err, l.close())
		}
	}()
	if cfg.ZKVM.Executor == config.ExecutorRun {
		if err = l.openExecutor(ctx, o, log); err != nil {
			return l, fmt.Errorf("open executor: %w", err)
		}
	}
	if !cfg.Anchoring() {
		log.Warn("no L1 is configured: batches are sealed, published and executed, not anchored", "key", "l1.endpoints")
	} else if err = l.openL1(cfg, o.Seams, log); err != nil {
		return l, err
	} else if err = checkChain(ctx, l.l1.Client, log); err != nil {
		return l, err
	}
	dac, err := DAConfig(cfg)
	if err != nil {
		return l, err
	}
	var chain da.Chain
	var hash da.BlobHasher
	if l.l1 != nil {
		contract := layer1.NewContract(l.l1.Client, l.l1.Contract)
		if err = CheckMode(ctx, cfg, contract); errors.Is(err, manager.ErrRollupMode) { // otherwise L1 may be down
			return l, err
		}
		chain, hash = contract, l.l1.Sidecars.Hash
	}
	dac.LazyArchive = true
	if l.da, err = da.Open(ctx, dac, chain, hash); err == nil {
		err = checkArchive(ctx, l.da.Archive(), cfg.Node.DataDir, log)
	}
	if err != nil {
		return l, fmt.Errorf("open the DA providers of da.archive and da.primary: %w", err)
	}
	if err = l.join(ctx, cfg, log); err != nil { // before anything in the data directory is opened
		return l, err
	}
	l.proofs, err = openProofs(ctx, cfg, l.l1, log)
	return l, err
}

// CheckMode returns an error that wraps [manager.ErrRollupMode] if the contract is in rollup mode and the configuration
// cannot put every batch on L1. Any other error says that the mode is unknown.
func CheckMode(ctx context.Context, cfg *config.Config, contract *layer1.Contract) error {
	dac, err := DAConfig(cfg)
	if err != nil {
		return err
	}
	unfit := manager.CheckRollupMode(dac.PayloadLimit(), batch.PayloadKind(Genesis(cfg).PayloadKind))
	if unfit == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	terms, err := contract.Terms(ctx, layer1.Latest)
	if err != nil || !terms.Rollup {
		return err
	}
	return unfit
}

// DAConfig converts the section da of the configuration, and resolves its endpoints.
func DAConfig(cfg *config.Config) (da.Config, error) {
	primary, err := da.ParseProvider(cfg.DA.Primary)
	if err != nil {
		return da.Config{}, fmt.Errorf("da.primary: %w", err)
	}
	codec, err := da.ParseCodec(cfg.DA.Codec)
	if err != nil {
		return da.Config{}, fmt.Errorf("da.codec: %w", err)
	}
	web := da.WebOptions{Retries: daRetries}
	out := da.Config{
		Primary: primary, Codec: codec, ArchiveURL: cfg.ArchiveURL(),
		MaxBlobs: cfg.DA.MaxBlobs, MaxCalldataBytes: cfg.DA.MaxCalldataBytes,
		Beacon: da.BeaconConfig{SlotIsBlock: cfg.DA.BeaconSlotIsBlock, ChainID: cfg.L1.ChainID, Web: web},
		AltDA:  da.AltDAConfig{Generic: cfg.DA.AltDAGeneric, Web: web},
	}
	for i, e := range cfg.DA.Beacon {
		u, uerr := e.Resolve()
		if uerr != nil {
			return da.Config{}, fmt.Errorf("da.beacon[%d]: %w", i, uerr)
		}
		out.Beacon.Endpoints = append(out.Beacon.Endpoints, u)
	}
	if cfg.DA.AltDA != "" {
		if out.AltDA.URL, err = cfg.DA.AltDA.Resolve(); err != nil {
			return da.Config{}, fmt.Errorf("da.altda: %w", err)
		}
	}
	return out, nil
}

// daRetries is how often the client retries a request to an overloaded DA server. After that the duty waits for its
// own delay.
const daRetries = 1

// warmKZG reads the trusted setup of blobs in advance. This takes seconds, and the first commit with blobs would
// otherwise wait for it.
func (l *layers) warmKZG(log *slog.Logger) {
	if l.l1 == nil || l.da.PrimaryID() != da.ProviderBlob {
		return
	}
	if err := kzg.Warm(); err != nil {
		log.Error("the trusted setup of blobs cannot be read", "error", err)
	}
}

// checkLimit bounds each check of L1 and the archive at the start. Without an answer the replica starts all the same,
// and the duties wait.
const checkLimit = time.Second

// checkArchive returns an error if da.archive is unusable, but not if its store is down. A missing directory counts as
// down for a replica that has data, because its cluster can trade meanwhile.
func checkArchive(ctx context.Context, archive *da.Archive, dataDir string, log *slog.Logger) error {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	err := archive.Connect(ctx)
	if errors.Is(err, da.ErrNoDirectory) && storage.Vacant(dataDir) == nil {
		return err
	}
	if err != nil && (ctx.Err() != nil || errors.Is(err, da.ErrUnreachable)) {
		log.Warn("the archive does not answer: writes run, publishing waits for it", "error", err)
		return nil
	}
	if warning := archive.Warning(); warning != "" {
		log.Warn("the path in da.archive is ignored", "detail", warning)
	}
	return err
}

// checkChain returns an error if L1 serves another chain than l1.chain_id.
func checkChain(ctx context.Context, client *layer1.Client, log *slog.Logger) error {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	err := client.CheckChain(ctx)
	if _, wrong := errors.AsType[*layer1.WrongChainError](err); wrong {
		return fmt.Errorf("l1.endpoints: %w", err)
	}
	if err != nil {
		log.Warn("L1 does not answer: writes run, anchoring waits for it", "error", err)
	}
	return nil
}

func (l *layers) openL1(cfg *config.Config, seams Seams, log *slog.Logger) error {
	clientCfg, err := L1ClientConfig(cfg)
	if err != nil {
		return err
	}
	submitter, err := Signer(cfg.L1.SubmitterKey)
	if err != nil {
		return fmt.Errorf("l1.submitter_key: %w", err)
	}
	prover, err := Signer(cfg.L1.ProverKey)
	if err != nil {
		return fmt.Errorf("l1.prover_key: %w", err)
	}
	clientCfg.Logger = log
	if seams != nil {
		seams.L1(&clientCfg)
	}
	client, err := layer1.NewClient(clientCfg)
	if err != nil {
		return fmt.Errorf("l1: %w", err)
	}
	fee, tip, blobFee := cfg.L1.CapsInWei()
	l.l1 = &manager.L1Config{
		Client: client, Contract: cfg.ContractAddress(), Submitter: submitter, Prover: prover,
		PollInterval: cfg.L1.PollInterval, Depth: cfg.L1.Confirmations,
		MaxFeePerGas: fee, MaxTipPerGas: tip, MaxBlobFeePerGas: blobFee,
		AnchorsInFlight: cfg.L1.AnchorsInFlight, BatchesPerAnchor: cfg.L1.BatchesPerAnchor, CommitWait: cfg.L1.CommitWait,
		Wait: cost.Limits{
			Batches: cfg.L1.BlobWaitBatches, AgeMs: cfg.L1.BlobWait.Milliseconds(), Patience: cfg.L1.BlobPatience,
		},
		Sidecars: kzg.NewProver(),
	}
	if cfg.L1.DailyBudgetGwei > 0 {
		l.l1.DailyBudget = wei(cfg.L1.DailyBudgetGwei)
	}
	reader, err := anchor.Open(anchor.Config{
		Endpoints: clientCfg.Endpoints, ChainID: cfg.L1.ChainID, Contract: cfg.ContractAddress(), Timeout: cfg.L1.RequestTimeout,
		Quorum: cfg.L1.Quorum,
	})
	if err != nil {
		return fmt.Errorf("l1: %w", err)
	}
	l.anchors = &anchorReader{reader: reader}
	return nil
}

func wei(gwei uint64) *big.Int {
	return new(big.Int).Mul(new(big.Int).SetUint64(gwei), big.NewInt(1_000_000_000))
}

// L1ClientConfig converts the section l1 of the configuration, and reads the endpoints that are kept in files or in the
// environment.
func L1ClientConfig(cfg *config.Config) (layer1.ClientConfig, error) {
	out := layer1.ClientConfig{ChainID: cfg.L1.ChainID, Quorum: cfg.L1.Quorum, Timeout: cfg.L1.RequestTimeout}
	for i, e := range cfg.L1.Endpoints {
		u, err := e.Resolve()
		if err != nil {
			return layer1.ClientConfig{}, fmt.Errorf("l1.endpoints[%d]: %w", i, err)
		}
		out.Endpoints = append(out.Endpoints, u)
	}
	return out, nil
}
