package archive

// A notice is the archive's record of which lineage has a contract, for clusters that cannot read L1.
//
//	board := archive.Board{Archive: store, ChainID: chainID, Contract: contract}
//	err := board.Write(ctx, signer, lineage, block) // only after L1 has shown the lineage at that block
//	notices, err := board.Read(ctx)
//
// High-water marks cannot serve for this. A trial restore writes marks without ever having the contract, and a lineage
// can have the contract without ever running.
//
// The signature ties a notice to its contract and names its writer. It gives no authority: a successor may have only
// new keys, and a reader without L1 cannot check them. So a notice must never outweigh L1.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	noticeMagic = "HFLN"
	maxNotice   = 1 << 10 // of a signed notice
)

// Notice says that a lineage had the contract at a block of L1. Its signed statement is, with integers big-endian:
//
//	"HFLN" | lineage 16 | block u64 | time i64
type Notice struct {
	Lineage [16]byte
	Block   uint64
	TimeMs  int64 // of that block
	Signer  [20]byte
}

// Board is the place of one contract's notices. Each lineage has one object, so none overwrites its successor's.
type Board struct {
	Archive  *da.Archive
	ChainID  uint64
	Contract [20]byte
}

func (b Board) directory() string { return fmt.Sprintf("lineages/%d-%x/", b.ChainID, b.Contract) }

// Name returns the name of a lineage's notice in the archive.
func (b Board) Name(lineage [16]byte) string { return fmt.Sprintf("%s%x", b.directory(), lineage) }

// Write has a notice signed, and puts it in place of the lineage's last one.
func (b Board) Write(ctx context.Context, signer layer1.Signer, lineage [16]byte, at layer1.Block) error {
	var w command.Writer
	w.Fixed([]byte(noticeMagic))
	w.Fixed(lineage[:])
	w.U64(at.Number)
	w.I64(at.TimeMs)
	signed, err := layer1.SignStatement(ctx, signer, b.ChainID, b.Contract, w.Buf)
	if err != nil {
		return fmt.Errorf("sign the lineage notice: %w", err)
	}
	return b.Archive.Put(ctx, b.Name(lineage), signed)
}

// Read returns the valid notices, and ignores other objects. With an error, it returns those that it could read.
func (b Board) Read(ctx context.Context) (notices []Notice, _ error) {
	var unread error
	err := b.Archive.Entries(ctx, b.directory(), func(e da.Entry) error {
		raw, failed := b.Archive.Get(ctx, e.Name, maxNotice)
		if failed != nil && !errors.Is(failed, da.ErrAbsent) && !errors.Is(failed, da.ErrTooLarge) {
			unread = failed
		} else if n, valid := b.open(raw); valid && e.Name == b.Name(n.Lineage) {
			notices = append(notices, n)
		}
		return ctx.Err()
	})
	return notices, errors.Join(err, unread)
}

func (b Board) open(raw []byte) (n Notice, valid bool) {
	statement, signer, err := layer1.OpenStatement(raw, b.ChainID, b.Contract)
	r, kind := command.NewReader(statement), make([]byte, len(noticeMagic))
	r.Fixed(kind)
	r.Fixed(n.Lineage[:])
	n.Block, n.TimeMs, n.Signer = r.U64(), r.I64(), signer
	return n, err == nil && r.Done() == nil && string(kind) == noticeMagic
}
