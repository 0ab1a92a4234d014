package devnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/web"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// Options of a run.
type Options struct {
	Replicas int
	Dir      string // directory for all files of the run; empty for a temporary one that is removed unless the run fails
	LogStore string // "boltdb" or "wal"
	// TLS turns on mutual TLS, with an authority of this run's own, for a Cluster.
	TLS     bool
	Version string
	// BasePort gives replica N the ports BasePort+N for Raft, +100+N for RPC and +200+N for HTTP. With 0 a run that has
	// Ready takes those of DefaultBasePort if they are free. Other runs take free ports, as with FreePorts.
	BasePort int

	L1           string // URL of a development chain; empty for one in this process
	ChainID      uint64 // of the chain at L1
	SubmitterKey string // files of funded development keys on that chain
	ProverKey    string
	BlockTime    time.Duration // of the chain in this process

	DA     string // provider of payloads beside the archive: "archive" for none, "blob", "calldata" or "altda"
	Beacon string // with L1 and blobs: URL of the Beacon API; empty for the L1's own

	// Proofs names the proofs that finality needs: "execution" (or empty) for none, or "development", with a prover beside
	// the replicas.
	Proofs string

	// Program is the program version to begin with; 0 for the default. From version 2 on the contract is of version 2.
	Program      uint32
	Rollup       bool          // with Program 2: the contract refuses data that is not on L1, so DA must be blob or calldata
	ExitDeadline time.Duration // with Program 2; 0 for layer1.DevelopmentExitDeadline

	// ProductionRate turns on the production settings, in compressed time: the run stands for a cluster that gets so many
	// transitions a second. It needs development proofs, program 2, and a Speed that is no lower. 0 for the defaults.
	ProductionRate int

	AltDA string // with altda: URL of a server; empty for one in this process

	Flow     string // as for workload.Open
	Seed     uint64
	Accounts int
	Markets  int
	Speed    int           // transitions a second; 0 for as many as the cluster takes
	Duration time.Duration // of the flow; 0 to run until the flow or the context ends
	Stay     bool          // after the flow, keep L1 and replicas running until the context ends
	Drain    time.Duration // how long to wait after the flow until everything is final
	BookOut  string        // CSV file for the final book of a recorded flow

	Processes       bool          // replicas as processes
	KillLeaderEvery time.Duration // with Processes; 0 for never
	Executable      string        // with Processes: the holdfast binary
	Executor        string        // for a Cluster: the value of zkvm.executor; empty for the default
	Profiles        bool          // replicas serve Go's profiles over HTTP
	Origins         []string      // the value of http.allow_origins

	// Engine is a matching engine to run as the trading core, as for `holdfast cluster core run --engine`. It is empty
	// for the devnet's own.
	Engine string

	Logger *slog.Logger
	// Ready is called once, before the flow begins; nil for none.
	Ready func(*Opening)
	// PublishIn is the directory in which a run with Ready and the default ports makes its context the default of
	// commands; empty for none.
	PublishIn string
	View      func(Sample) // called twice a second; nil for none

	// Beginning is the order book that the history begins with. The flow then trades on this book and does no setup. It is
	// nil for the empty state.
	Beginning *Beginning

	quick  bool        // make the chain in this process final soon, which leaves no time for a reorganization
	relays bool        // put relays between the replicas, so that links can be cut
	budget bool        // give the replicas a budget for their disks
	core   config.Core // the settings with which the cluster begins

	calm bool // elect no other leader only because the machine is busy

	noProver  bool // the drill starts and stops the prover itself
	keepBlobs bool // the chain in this process lets no blob expire by itself
}

// Beginning is an existing order book.
type Beginning struct {
	// Root is the genesis root for the contract.
	Root [32]byte
	// Write puts the book into the archive of a configuration, and makes each data directory from it.
	Write func(ctx context.Context, c *config.Config, dataDirs []string) error
}

// root returns the root before batch 1, which is zero for the empty state.
func (b *Beginning) root() [32]byte {
	if b == nil {
		return [32]byte{}
	}
	return b.Root
}

// Validate reports all faults at once.
func (o *Options) Validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if o.Replicas != 1 && o.Replicas != 3 && o.Replicas != 5 {
		bad("%d replicas: want 1, 3 or 5", o.Replicas)
	}
	if o.BasePort < FreePorts || o.BasePort > maxBasePort {
		bad("base port %d: want at most %d", o.BasePort, maxBasePort)
	}
	if o.LogStore != "boltdb" && o.LogStore != "wal" {
		bad("log store %q: want boltdb or wal", o.LogStore)
	}
	if err := workload.ValidFlow(o.Flow); err != nil {
		errs = append(errs, err)
	}
	if o.Speed < 0 || o.Duration < 0 || o.BlockTime <= 0 && o.L1 == "" || o.Drain <= 0 {
		bad("speed and duration must not be negative; block time and drain must be positive")
	}
	if _, err := da.ParseProvider(o.DA); err != nil {
		errs = append(errs, err)
	}
	if o.Proofs != "" && o.Proofs != config.ProofsExecution && o.Proofs != config.ProofsDevelopment {
		bad("proofs %q: want %s or %s", o.Proofs, config.ProofsExecution, config.ProofsDevelopment)
	}
	if o.Beacon != "" && (o.L1 == "" || o.DA != da.ProviderBlob.String()) {
		bad("--beacon is only for blobs on your own L1: use it with --l1 and --da blob")
	}
	if o.AltDA != "" && o.DA != da.ProviderAltDA.String() {
		bad("--altda is only for --da altda")
	}
	if o.L1 != "" && (o.SubmitterKey == "" || o.ProverKey == "") {
		bad("your own L1 needs two funded development keys: --submitter-key and --prover-key")
	}
	if o.L1 != "" {
		errs = append(errs, checkDevelopmentChain(o.ChainID))
	}
	if o.L1 == "" && o.SubmitterKey+o.ProverKey != "" {
		bad("--submitter-key and --prover-key are only for --l1")
	}
	if o.KillLeaderEvery > 0 && (!o.Processes || o.Replicas == 1) {
		bad("--kill-leader-every needs --processes and more than one replica")
	}
	errs = append(errs, checkEngine(o.Engine))
	for _, origin := range o.Origins {
		errs = append(errs, web.CheckOrigin(origin))
	}
	if o.BookOut != "" && o.Flow == workload.FlowMarket {
		bad("--book-out is only for a recorded flow (--flow bitstamp:FILE)")
	}
	return errors.Join(append(errs, o.validateTerms(), o.validateProduction())...)
}

func (o *Options) program() uint32 { return cmp.Or(o.Program, zkvm.ProgramVersion) }

func (o *Options) validateTerms() error {
	switch {
	case !slices.Contains(zkvm.Versions(), o.program()):
		return fmt.Errorf("program version %d: want one of %d", o.Program, zkvm.Versions())
	case layer1.ContractVersionFor(o.program()) == layer1.ContractVersion1:
		return errors.New("--program 1 needs contract 1, and contract 1 has no exits: use program 2")
	case o.Rollup && o.DA != da.ProviderBlob.String() && o.DA != da.ProviderCalldata.String():
		return errors.New("--rollup needs --da blob or --da calldata")
	case o.ExitDeadline < 0 || o.ExitDeadline%time.Second != 0:
		return errors.New("--exit-deadline must be a positive number of whole seconds")
	}
	return nil
}
