package layer1

// A history has, for each batch that the contract holds at one block, the commit that counts: the newest one of its number. Its
// last header hash must be the one that the contract stores. The headers bind all earlier batches to that one by their parent
// hashes.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// History is the commits of batches After+1 to State.LastCommitted at a block.
type History struct {
	Block Block
	State State
	// GenesisRoot is the root before batch 1: zero for the empty state, else a book's.
	GenesisRoot [32]byte
	Commits     []CommitEvent // of batch After+i+1 at i
	After       uint64        // 0 for the whole history
}

// Commit returns the commit of a batch that the history has.
func (h *History) Commit(n uint64) CommitEvent { return h.Commits[n-h.After-1] }

// History reads every batch that the contract holds at a block, by its events. ErrNoEvent says that the endpoint has
// pruned some.
func (c *Contract) History(ctx context.Context, at Tag) (History, error) {
	seen, err := c.Inspect(ctx, 0, at)
	if err != nil {
		return History{}, err
	}
	return c.HistoryAfter(ctx, seen, 0)
}

// HistoryAfter is History at an inspected block, for the batches above n, and at least for the last one. Its cost does not
// depend on the earlier batches.
func (c *Contract) HistoryAfter(ctx context.Context, seen Inspection, n uint64) (h History, err error) {
	last := seen.State.LastCommitted
	h = History{Block: seen.Block, State: seen.State, After: min(n, max(last, 1)-1)}
	if h.GenesisRoot, err = c.GenesisRoot(ctx, seen.Block); err != nil {
		return History{}, err
	}
	if h.Commits = make([]CommitEvent, last-h.After); last == 0 {
		return h, nil
	}
	q := query{to: seen.Block.Number}
	if q.from, err = c.blockBefore(ctx, seen.Block, h.After); err != nil {
		return History{}, err
	}
	err = c.client.explained(func() error {
		clear(h.Commits)
		w := historyScan{contract: c, commits: h.Commits, after: h.After}
		failed := w.read(ctx, q, seen.State.LastHash)
		if errors.Is(failed, ErrNoEvent) && w.skipped { // a hint may be wrong
			w = historyScan{contract: c.Hinted(nil), commits: h.Commits, after: h.After}
			failed = w.read(ctx, q, seen.State.LastHash)
		}
		return failed
	})
	if err != nil {
		return History{}, err
	}
	found := commitBlocks{after: h.After, blocks: make([]uint64, len(h.Commits))}
	for i, e := range h.Commits {
		found.blocks[i] = e.Block
	}
	c.found.Store(&found)
	return h, nil
}

// blockBefore returns a block that is not later than the commits of the batches above n.
func (c *Contract) blockBefore(ctx context.Context, at Block, n uint64) (uint64, error) {
	if n == 0 {
		return c.createdBlock(ctx, at)
	}
	next, err := c.Inspect(ctx, n+1, at.View())
	if err != nil {
		return 0, err
	}
	commit, err := c.CommitOf(ctx, next)
	return commit.Block, err
}

// commitBlocks has the block of the commit of batch after+i+1 at i.
type commitBlocks struct {
	after  uint64
	blocks []uint64
}

// CommitsAfter returns the end of the history at an inspected block: the commits of the batches above n. It searches
// backwards, and reads the blocks below recent only if the later ones lack a commit.
func (c *Contract) CommitsAfter(ctx context.Context, seen Inspection, n, recent uint64) ([]CommitEvent, error) {
	if n >= seen.State.LastCommitted {
		return nil, nil
	}
	commits := make([]CommitEvent, seen.State.LastCommitted-n)
	missing := 0
	visit := func(logs []types.Log) (bool, error) {
		events, err := c.commitsIn(logs)
		for _, e := range slices.Backward(events) {
			if e.Number > n && e.Number <= seen.State.LastCommitted && commits[e.Number-n-1].Number == 0 {
				commits[e.Number-n-1] = e
				missing--
			}
		}
		return missing == 0, err
	}
	created, err := c.createdBlock(ctx, seen.Block)
	if err != nil {
		return nil, err
	}
	recent = min(max(recent, created, 1), seen.Block.Number+1)
	err = c.client.explained(func() (failed error) {
		clear(commits)
		missing = len(commits)
		for _, q := range []query{{from: recent, to: seen.Block.Number}, {from: created, to: recent - 1}} {
			if q.newestFirst = true; failed == nil && missing > 0 {
				failed = c.search(ctx, q, markReader{of: lastCommit}, visit)
			}
		}
		if failed == nil && (missing > 0 || commits[len(commits)-1].HeaderHash != seen.State.LastHash) {
			return ErrNoEvent
		}
		return failed
	})
	if err != nil {
		return nil, fmt.Errorf("read the commits of batches %d to %d: %w", n+1, seen.State.LastCommitted, err)
	}
	return commits, nil
}

// lastCommit is the mark that commits and reverts change.
func lastCommit(s contract.InspectOutput) mark { return mark{s.State.LastCommitted, s.State.LastHash} }

// historyScan collects the commits of a history in the chain's order.
type historyScan struct {
	contract *Contract
	after    uint64
	commits  []CommitEvent // of batch after+i+1 at i
	newest   uint64        // how many of them reach up to the commit that was read last
	awaited  mark          // the batch that the last hint was for, until its commit is read
	skipped  bool          // a hint left blocks out
}

// read fills in the commits from the blocks of q. last is the header hash of the last batch.
func (w *historyScan) read(ctx context.Context, q query, last [32]byte) error {
	m := markReader{withoutState: w.scanByHints, of: lastCommit}
	err := w.contract.search(ctx, q, m, func(logs []types.Log) (bool, error) {
		events, failed := w.contract.commitsIn(logs)
		for _, e := range events {
			if n := e.Number - w.after; e.Number > w.after && n <= uint64(len(w.commits)) {
				w.commits[n-1], w.newest = e, n // the newest commit of a number counts
			}
			if w.awaited == (mark{e.Number, e.HeaderHash}) {
				w.awaited = mark{}
			}
		}
		return false, failed
	})
	if err != nil {
		return fmt.Errorf("read the commits of blocks %d to %d: %w", q.from, q.to, err)
	}
	for i, e := range w.commits {
		if n := w.after + uint64(i) + 1; e.Number != n || w.skipped && n == w.awaited.number {
			return fmt.Errorf("batch %d of %d: %w", n, w.after+uint64(len(w.commits)), ErrNoEvent)
		}
	}
	if e := w.commits[len(w.commits)-1]; e.HeaderHash != last {
		return fmt.Errorf("batch %d: newest event has header %x, the contract %x: %w", e.Number, e.HeaderHash, last, ErrNoEvent)
	}
	return nil
}

// Headers reads the batch headers in a commit transaction's call data, for batches that neither the archive nor a replica has.
// The contract checks only some fields of a header, so a submitter may commit bytes that do not decode as one. Headers leaves
// those out and returns the others.
func (c *Contract) Headers(ctx context.Context, txHash [32]byte) ([]batch.Header, error) {
	return c.HeadersOf(ctx, CommitEvent{TxHash: txHash})
}

// HeadersOf is Headers for a commit whose block is known, so that the endpoints need no index of transactions.
func (c *Contract) HeadersOf(ctx context.Context, commit CommitEvent) ([]batch.Header, error) {
	tx, err := c.client.transaction(ctx, commit.TxHash, commit.Block)
	if err != nil {
		return nil, err
	}
	headers, err := headersIn(tx)
	if err != nil {
		return nil, fmt.Errorf("transaction %x: %w", commit.TxHash, err)
	}
	return headers, nil
}

// headersIn returns the headers in a commit transaction; errOtherCall if the transaction is no commit.
func headersIn(tx minedTx) ([]batch.Header, error) {
	raw, err := argumentOf[[][]byte](&contract.HoldfastMetaData, "commitBatches", 1, tx.input)
	if err != nil {
		return nil, err
	}
	headers := make([]batch.Header, 0, len(raw))
	for i := range raw {
		if h, malformed := batch.DecodeHeader(raw[i]); malformed == nil {
			headers = append(headers, h)
		}
	}
	return headers, nil
}

// argumentOf decodes one argument from the call data of one of the contract's methods.
func argumentOf[T any](version *bind.MetaData, method string, argument int, data []byte) (value T, err error) {
	abi, err := version.ParseABI()
	if err != nil {
		return value, fmt.Errorf("contract's ABI: %w", err)
	}
	m := abi.Methods[method]
	if len(data) < len(m.ID) || string(data[:len(m.ID)]) != string(m.ID) {
		return value, fmt.Errorf("%s: %w", method, errOtherCall)
	}
	args, err := m.Inputs.Unpack(data[len(m.ID):])
	if err != nil {
		return value, fmt.Errorf("%s: %w: %w", method, errOtherCall, err)
	}
	value, ok := args[argument].(T)
	if !ok {
		return value, fmt.Errorf("%s: %w", method, errOtherCall)
	}
	return value, nil
}

var errOtherCall = errors.New("L1: the transaction is no such call by this contract's interface")
