package node

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen"
)

func TestOnlyARehearsalHasADefaultKey(t *testing.T) {
	own, err := zkvm.SP1Key(2)
	if err != nil {
		t.Fatal(err)
	}
	given, none := "0x"+strings.Repeat("01", 32), "0x"+strings.Repeat("00", 32)
	for _, c := range []struct {
		rehearsal bool
		version   uint32
		want      string
	}{{true, 1, own}, {true, 2, given}, {false, 1, none}} {
		_, keys, err := OpenRegistry(&config.Config{ZKVM: config.ZKVM{
			Proofs: "sp1", Rehearsal: c.rehearsal, GenesisVersion: 2,
			Keys:    []string{filepath.Join(specimen.Directory(t), "sp1_v6.1.0_groth16_vk.hex")},
			Program: []config.Program{{Version: c.version, Key: given}},
		}})
		if got := fmt.Sprintf("0x%x", keys[2]); err != nil || got != c.want {
			t.Errorf("%+v: version 2 has the key %s, %v", c, got, err)
		}
	}
}

func TestAReplicaRefusesALocallyGeneratedKey(t *testing.T) {
	c := config.Default()
	c.ZKVM.Proofs, c.ZKVM.Keys = "sp1", []string{"../../../sync/zkvm/proof/testdata/range/local.vk"}
	if _, _, err := OpenRegistry(&c); err == nil || !strings.Contains(err.Error(), "which nobody published") {
		t.Errorf("got %v", err)
	}
}
