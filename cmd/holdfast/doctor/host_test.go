package doctor

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

func TestTheAuthorityNextToAReplicaIsAFault(t *testing.T) {
	top, cfg := t.TempDir(), config.Default()
	cfg.TLS.Directory = filepath.Join(top, "node1", "tls")
	cfg.Raft.Peers = []config.Peer{{Address: "a:1"}, {Address: "b:1"}, {Address: "c:1"}}
	x := &examination{cfg: &cfg}
	if found := x.foreignKeys(t.Context()); len(found) > 0 {
		t.Errorf("only the replica's directory: %v", found)
	}
	ca := filepath.Join(top, "ca")
	if err := errors.Join(os.Mkdir(ca, 0o700), os.WriteFile(filepath.Join(ca, "ca.key"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if found := x.foreignKeys(t.Context()); len(found) != 1 || found[0].State != Wrong {
		t.Errorf("with the authority: %v", found)
	}
	cfg.Raft.Peers = []config.Peer{{Address: "a:1"}, {Address: "a:2"}, {Address: "a:3"}}
	if found := x.foreignKeys(t.Context()); len(found) > 0 {
		t.Errorf("a trial on one machine: %v", found)
	}
}
