package server

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// checkImport refuses imports on a real chain, where a balance that nobody deposited is paid with other people's money.
// The state itself would take them until its first deposit or order, unless the history began with a book.
func checkImport(g *command.Genesis, kind command.Kind) error {
	imports := kind == command.ImportAccount || kind == command.ImportBalance || kind == command.ImportOrder
	if imports && g.Contract != ([20]byte{}) && !layer1.IsDevelopmentChain(g.ChainID) {
		return fail(wire.ReasonRefused, "%s is refused on a real chain, where imports end at the genesis; "+
			"begin the cluster with `holdfast init --book`", kind)
	}
	return nil
}
