package node

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

func TestAReplicaRefusesALocallyGeneratedKey(t *testing.T) {
	c := config.Default()
	c.ZKVM.Proofs, c.ZKVM.Keys = "sp1", []string{"../../../sync/zkvm/proof/testdata/range/local.vk"}
	if _, _, err := OpenRegistry(&c); err == nil || !strings.Contains(err.Error(), "which nobody published") {
		t.Errorf("got %v", err)
	}
}
