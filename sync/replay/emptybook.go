package replay

import (
	"strings"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm"
)

// EmptyBook imports the book without records. A history that begins with it has no imports. Every build knows this book,
// so such a history is recovered from L1 alone, like one that begins with the empty state.
func EmptyBook(config fsm.Config) (*fsm.Replayer, fsm.Imported, error) {
	return fsm.ImportBook(config, strings.NewReader("holdfast book 1\nend,0\n"))
}

var emptyBookRoot = sync.OnceValue(func() [32]byte {
	_, imported, err := EmptyBook(fsm.Config{})
	if err != nil {
		panic(err) // the text is a constant
	}
	return imported.Root
})

// NeedsBook reports whether only a book's file or checkpoint has the state with this genesis root.
func NeedsBook(genesis [32]byte) bool { return genesis != [32]byte{} && genesis != emptyBookRoot() }

// StartsAtGenesis reports whether a history of so many batches can be replayed without any checkpoint. Without a batch,
// only the book's checkpoint says with which program the history began.
func StartsAtGenesis(genesis [32]byte, batches uint64) bool {
	return genesis == [32]byte{} || !NeedsBook(genesis) && batches > 0
}

// GenesisState returns the state at batch 0 of a history that needs no book.
func GenesisState(config fsm.Config, genesis [32]byte) (*fsm.Replayer, error) {
	if genesis == [32]byte{} {
		return fsm.NewReplayer(config), nil
	}
	state, _, err := EmptyBook(config)
	return state, err
}
