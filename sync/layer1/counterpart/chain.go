package counterpart

// A chain returns ErrCannot for an operation that it does not support, and never does something similar instead.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// ErrCannot says that this make of L1 does not support the operation.
var ErrCannot = errors.New("this L1 cannot do that")

// Chain is an L1 that tests control. The methods are documented at [embedded.Chain].
type Chain interface {
	Kind() Kind
	URL() string
	BeaconURL() string
	ChainID() uint64
	Head() embedded.Block
	BlockAt(number uint64) (embedded.Block, error)
	Mine(n int) (embedded.Block, error)
	Stall(on bool)
	Fork(parent uint64, length int, fill bool) (embedded.Block, error)
	Adopt(tip [32]byte) error
	Reorg(depth uint64, length int) (embedded.Block, error)
	DropPending()
	SetFault(f embedded.Fault)
	SetBeaconFault(f embedded.Fault)
	Close() error
}

// Kind of L1.
type Kind string

// Kinds of L1.
const (
	Embedded Kind = "embedded" // go-ethereum in this process
	Osaka    Kind = "osaka"    // the same without the Amsterdam fork
	Geth     Kind = "geth"
	Anvil    Kind = "anvil"
	Ethrex   Kind = "ethrex" // the program in the directory ethrex
)

// Environment variables: the kind of L1, and the programs' paths if they are not on
// the PATH.
const (
	KindEnv   = "HOLDFAST_L1"
	GethEnv   = "HOLDFAST_GETH"
	AnvilEnv  = "HOLDFAST_ANVIL"
	EthrexEnv = "HOLDFAST_ETHREX"
)

// Chosen returns the kind that the environment names; Embedded if it names none.
func Chosen() (Kind, error) {
	switch k := Kind(os.Getenv(KindEnv)); k {
	case "":
		return Embedded, nil
	case Embedded, Osaka, Geth, Anvil, Ethrex:
		return k, nil
	default:
		return "", fmt.Errorf("%s=%q: want %s, %s, %s, %s or %s", KindEnv, k, Embedded, Osaka, Geth, Anvil, Ethrex)
	}
}

// SlotIsBlock says whether the Beacon API of this kind takes block numbers for
// slots.
func (k Kind) SlotIsBlock() bool { return k == Anvil }

// HasAmsterdam reports whether this kind runs the Amsterdam fork. The others stay at Osaka.
func (k Kind) HasAmsterdam() bool { return k == Embedded || k == Geth }

// Start starts a chain. The context bounds the start only; Close ends it. A kind without the Amsterdam fork returns
// [ErrCannot] if the configuration schedules that fork for a later block.
func Start(ctx context.Context, kind Kind, cfg embedded.Config) (Chain, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("counterpart configuration: %w", err)
	}
	cfg.ChainID = cmp.Or(cfg.ChainID, embedded.DefaultChainID)
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	if !kind.HasAmsterdam() {
		if cfg.AmsterdamBlock != 0 && cfg.AmsterdamBlock != embedded.Never {
			return nil, fmt.Errorf("counterpart: %s lacks the Amsterdam fork: %w", kind, ErrCannot)
		}
		cfg.AmsterdamBlock = embedded.Never
	}
	switch kind {
	case Geth:
		return startGeth(ctx, cfg)
	case Ethrex:
		return startEthrex(ctx, cfg)
	case Anvil:
		return startAnvil(ctx, cfg)
	default:
		c, err := embedded.Start(ctx, cfg)
		if err != nil {
			return nil, err
		}
		return inProcess{c, kind}, nil
	}
}

type inProcess struct {
	*embedded.Chain
	kind Kind
}

func (c inProcess) Kind() Kind { return c.kind }
