package node

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// machineAtGenesis returns a machine that has applied the genesis of cfg.
func machineAtGenesis(t *testing.T, cfg *config.Config) *fsm.Machine {
	t.Helper()
	m := fsm.New(fsm.Config{})
	applyGenesis(t, m, cfg)
	return m
}

func applyGenesis(t *testing.T, m *fsm.Machine, cfg *config.Config) {
	t.Helper()
	g := Genesis(cfg)
	g.Lineage = [16]byte{1}
	frame := command.EncodeFrame(nil, command.TypeGenesis, g.Append(nil))
	if r := m.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: frame}).(*fsm.Result); r.Err != nil {
		t.Fatal(r.Err)
	}
}

// A replica that would anchor on another contract or chain than its cluster does not run.
func TestOtherContractIsRefused(t *testing.T) {
	cfg := config.Default()
	cfg.L1.Endpoints = []config.Endpoint{"http://127.0.0.1:8545"}
	cfg.L1.Contract = "0x" + strings.Repeat("11", 20)
	m := machineAtGenesis(t, &cfg)
	if err := compareGenesis(t.Context(), m, &cfg); err != nil {
		t.Errorf("the same contract: %v", err)
	}
	other := cfg
	other.L1.Contract = "0x" + strings.Repeat("22", 20)
	if err := compareGenesis(t.Context(), m, &other); !errors.Is(err, ErrOtherAnchor) {
		t.Errorf("another contract: %v", err)
	}
	other = cfg
	other.L1.ChainID = 31337
	if err := compareGenesis(t.Context(), m, &other); !errors.Is(err, ErrOtherAnchor) {
		t.Errorf("another chain: %v", err)
	}
	other.L1.Endpoints = nil // anchors nothing, so does no harm
	if err := compareGenesis(t.Context(), m, &other); err != nil {
		t.Errorf("without L1: %v", err)
	}
}

// The comparison waits for the genesis. A replica that stops before it exits cleanly.
func TestNoGenesisYet(t *testing.T) {
	cfg := config.Default()
	cfg.L1.Endpoints = []config.Endpoint{"http://127.0.0.1:8545"}
	cfg.L1.Contract = "0x" + strings.Repeat("11", 20)
	other := cfg
	other.L1.Contract = "0x" + strings.Repeat("22", 20)
	for _, want := range []error{nil, ErrOtherAnchor} {
		synctest.Test(t, func(t *testing.T) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			m, result := fsm.New(fsm.Config{}), make(chan error, 1)
			go func() { result <- compareGenesis(ctx, m, &cfg) }()
			if synctest.Wait(); len(result) > 0 {
				t.Fatalf("returned %v before the genesis", <-result)
			}
			if want == nil {
				stop()
			} else {
				applyGenesis(t, m, &other)
			}
			if err := <-result; !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

// A key has the tag "replicated" exactly if the genesis holds it. deploy/manual/reference/configuration.md shows that
// tag.
func TestReplicatedKeys(t *testing.T) {
	standard := config.Default()
	standard.Core.Name = "engine" // without a name, the genesis does not hold core.required
	want := Genesis(&standard)
	var walk func(path string, at func(*config.Config) reflect.Value)
	walk = func(path string, at func(*config.Config) reflect.Value) {
		probe := config.Default()
		for i := range at(&probe).NumField() {
			f := at(&probe).Type().Field(i)
			field := func(c *config.Config) reflect.Value { return at(c).Field(i) }
			changed := standard
			switch v := field(&changed); {
			case v.Kind() == reflect.Struct:
				walk(path+f.Name+".", field)
				continue
			case v.Kind() == reflect.String:
				v.SetString("0x0101010101010101010101010101010101010101")
			case v.Kind() == reflect.Bool:
				v.SetBool(!v.Bool())
			case v.CanInt():
				v.SetInt(v.Int() + int64(time.Second))
			case v.CanUint():
				v.SetUint(v.Uint() + 1)
			}
			if replicated := Genesis(&changed) != want; replicated != (f.Tag.Get("replicated") != "") {
				t.Errorf("%s%s: in the genesis %v, tag %q", path, f.Name, replicated, f.Tag)
			}
		}
	}
	walk("", func(c *config.Config) reflect.Value { return reflect.ValueOf(c).Elem() })
}
