package counterpart

// Ethrex's pool has a transaction ready when it answers, and does not take back those of an abandoned branch.

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

type ethrex struct{ consensus }

func startEthrex(ctx context.Context, cfg embedded.Config) (Chain, error) {
	path, err := find(EthrexEnv, "ethrex-node")
	if err != nil {
		return nil, err
	}
	e := &ethrex{}
	err = e.start(ctx, cfg, Ethrex, e, func() error {
		if cfg.AllStates {
			if failed := os.WriteFile(filepath.Join(e.dir, "all-states"), nil, 0o600); failed != nil {
				return failed
			}
		}
		return e.launch(path, e.plain, e.auth)
	})
	if err != nil {
		return nil, err
	}
	return e, nil
}

// settle removes the transactions whose nonce is used. ethrex removes only those that a block has, and behind any other one it
// builds no block with that account's transactions. On a network with builders of other makes, these would include them.
func (e *ethrex) settle() error { return e.remove("used") }

func (e *ethrex) follow(abandoned [][]byte) error {
	for _, raw := range abandoned {
		if err := e.sendAgain(raw); err != nil {
			return err
		}
	}
	return nil
}

// DropPending empties the pool.
func (e *ethrex) DropPending() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.remove("all"); err != nil {
		e.cfg.Logger.Error("counterpart cannot clear ethrex's pool", "error", err)
	}
}

// remove removes transactions from the pool: the program does so for each connection to one of its sockets, and then closes the
// connection.
func (e *ethrex) remove(socket string) error {
	conn, err := net.Dial("unix", filepath.Join(e.dir, socket))
	if err != nil {
		return err
	}
	if err = conn.SetDeadline(time.Now().Add(callTimeout)); err == nil {
		_, err = io.Copy(io.Discard, conn)
	}
	return errors.Join(err, conn.Close())
}
