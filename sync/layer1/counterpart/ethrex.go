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
	err = e.start(ctx, cfg, Ethrex, e, func(dir, plain, auth string) (*program, error) {
		if cfg.AllStates {
			if failed := os.WriteFile(filepath.Join(dir, "all-states"), nil, 0o600); failed != nil {
				return nil, failed
			}
		}
		return launch(dir, path, plain, auth)
	})
	if err != nil {
		return nil, err
	}
	return e, nil
}

func (*ethrex) settle() error { return nil }

func (e *ethrex) takeBack(abandoned [][]byte) error {
	for _, raw := range abandoned {
		if err := e.sendAgain(raw); err != nil {
			return err
		}
	}
	return nil
}

// DropPending empties the pool: the program does so for each connection to its socket, and then closes the connection.
func (e *ethrex) DropPending() {
	e.mu.Lock()
	defer e.mu.Unlock()
	conn, err := net.Dial("unix", filepath.Join(e.dir, "forget"))
	if err == nil {
		if err = conn.SetDeadline(time.Now().Add(callTimeout)); err == nil {
			_, err = io.Copy(io.Discard, conn)
		}
		err = errors.Join(err, conn.Close())
	}
	if err != nil && e.cfg.Logger != nil {
		e.cfg.Logger.Error("counterpart cannot clear ethrex's pool", "error", err)
	}
}
