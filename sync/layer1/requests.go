package layer1

// The plain eth_ requests: reads, and the one that sends a transaction. A null answer becomes ErrNotFound.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/bundle"
)

// Block has the fields of an L1 block that Holdfast reads. The client does not recompute the hash that the node states.
type Block struct {
	Number     uint64
	Hash       [32]byte
	ParentHash [32]byte
	TimeMs     int64 // milliseconds since the Unix epoch
	BaseFee    *big.Int
}

// Ref is the block as the cursor names it.
func (b Block) Ref() cursor.BlockRef {
	return cursor.BlockRef{Number: b.Number, Hash: b.Hash, TimeMs: b.TimeMs}
}

// readBlock asks for a block by means of ask. For a view, the error is ErrReorged if the endpoint has another block.
func readBlock(at Tag, ask requester) (Block, error) {
	var raw *struct {
		Number     *hexutil.Uint64 `json:"number"`
		Hash       *common.Hash    `json:"hash"`
		ParentHash *common.Hash    `json:"parentHash"`
		Timestamp  *hexutil.Uint64 `json:"timestamp"`
		BaseFee    *hexutil.Big    `json:"baseFeePerGas"`
	}
	err := ask(&raw, "eth_getBlockByNumber", at.plain(), false)
	marked := at == Safe || at == Finalized
	switch {
	case err != nil && marked && IsAnswer(err):
		return Block{}, fmt.Errorf("read block %s: %w: %w", at, ErrNoFinality, err)
	case err != nil:
		return Block{}, fmt.Errorf("read block %s: %w", at, err)
	case raw == nil && marked:
		return Block{}, fmt.Errorf("read block %s: %w", at, ErrNoFinality)
	case raw == nil:
		return Block{}, fmt.Errorf("read block %s: %w", at, ErrNotFound)
	case raw.Number == nil || raw.Hash == nil || raw.ParentHash == nil || raw.Timestamp == nil:
		return Block{}, fmt.Errorf("read block %s: %w", at, errMalformedAnswer)
	}
	b := Block{
		Number: uint64(*raw.Number), Hash: *raw.Hash, ParentHash: *raw.ParentHash,
		TimeMs: int64(*raw.Timestamp) * 1000, BaseFee: new(big.Int),
	}
	if raw.BaseFee != nil {
		b.BaseFee = raw.BaseFee.ToInt()
	}
	if n, failed := hexutil.DecodeUint64(at.plain()); failed == nil && n != b.Number {
		return Block{}, fmt.Errorf("read block %s: the answer is block %d: %w", at, b.Number, ErrNotFound)
	}
	if ref, view := at.viewed(); view && ref.Hash != b.Hash {
		return Block{}, fmt.Errorf("block %d: %w", b.Number, ErrReorged)
	}
	return b, nil
}

var errMalformedAnswer = errors.New("L1: the answer lacks required fields")

// Receipt of a mined transaction.
type Receipt struct {
	TxHash   [32]byte
	Success  bool
	Block    uint64
	Hash     [32]byte // of the block
	GasUsed  uint64
	Contract [20]byte // of a deployment
}

// Receipt reads a transaction's receipt. The error is ErrNotFound if no endpoint has the receipt, or, with a quorum, if too few
// have it.
func (c *Client) Receipt(ctx context.Context, tx [32]byte) (Receipt, error) {
	r, err := agreed(ctx, c.router, c.receiptOf(tx))
	if err == nil {
		c.receipts.Add(tx, r)
	}
	return r.Receipt, err
}

// paidReceipt is a receipt with the fees of its transaction.
type paidReceipt struct {
	Receipt
	from    [20]byte
	blobGas uint64
	wei     *big.Int
}

// paidReceipt is for counting fees, so the receipt that was read last will do.
func (c *Client) paidReceipt(ctx context.Context, tx [32]byte) (paidReceipt, error) {
	if r, known := c.receipts.Get(tx); known {
		return r, nil
	}
	q := c.receiptOf(tx)
	q.spare = true
	return agreed(ctx, c.router, q)
}

func (c *Client) receiptOf(tx [32]byte) question[paidReceipt] {
	return question[paidReceipt]{
		method: "eth_getTransactionReceipt", at: Latest, polled: true,
		ask: func(ctx context.Context, e *endpoint) (paidReceipt, error) {
			return readReceipt(tx, c.router.oneEndpoint(ctx, e))
		},
		key: func(r paidReceipt) string {
			return fmt.Sprintf("%t in block %d %x, %s wei of %x, %x", r.Success, r.Block, r.Hash, r.wei, r.from, r.Contract)
		},
	}
}

func readReceipt(tx [32]byte, ask requester) (paidReceipt, error) {
	var raw *struct {
		Status      *hexutil.Uint64 `json:"status"`
		BlockNumber *hexutil.Uint64 `json:"blockNumber"`
		BlockHash   *common.Hash    `json:"blockHash"`
		GasUsed     hexutil.Uint64  `json:"gasUsed"`
		Contract    *common.Address `json:"contractAddress"`
		From        common.Address  `json:"from"`
		GasPrice    *hexutil.Big    `json:"effectiveGasPrice"`
		BlobGas     *hexutil.Big    `json:"blobGasUsed"`
		BlobPrice   *hexutil.Big    `json:"blobGasPrice"`
	}
	if err := ask(&raw, "eth_getTransactionReceipt", common.Hash(tx)); err != nil {
		return paidReceipt{}, fmt.Errorf("read receipt %x: %w", tx, err)
	}
	if raw == nil || raw.BlockNumber == nil || raw.BlockHash == nil {
		return paidReceipt{}, fmt.Errorf("read receipt %x: %w", tx, ErrNotFound)
	}
	if raw.Status == nil {
		return paidReceipt{}, fmt.Errorf("read receipt %x: %w", tx, errMalformedAnswer)
	}
	r := Receipt{
		TxHash: tx, Success: *raw.Status == 1, Block: uint64(*raw.BlockNumber), Hash: *raw.BlockHash,
		GasUsed: uint64(raw.GasUsed),
	}
	if raw.Contract != nil {
		r.Contract = *raw.Contract
	}
	wei, blobGas := new(big.Int), uint64(0)
	if raw.GasPrice != nil {
		wei.Mul(raw.GasPrice.ToInt(), new(big.Int).SetUint64(r.GasUsed))
	}
	if raw.BlobGas != nil && raw.BlobPrice != nil {
		blobGas = raw.BlobGas.ToInt().Uint64()
		wei.Add(wei, new(big.Int).Mul(raw.BlobGas.ToInt(), raw.BlobPrice.ToInt()))
	}
	return paidReceipt{r, raw.From, blobGas, wei}, nil
}

// Nonce is the account's next nonce as of a block.
func (c *Client) Nonce(ctx context.Context, account [20]byte, at Tag) (uint64, error) {
	if _, view := at.viewed(); view {
		n, err := stated[hexutil.Uint64](ctx, c, "eth_getTransactionCount", common.Address(account), at)
		return uint64(n), err
	}
	return readNonce(account, at, c.router.anyEndpoint(ctx))
}

func readNonce(account [20]byte, at Tag, ask requester) (uint64, error) {
	var n hexutil.Uint64
	if err := ask(&n, "eth_getTransactionCount", common.Address(account), at.plain()); err != nil {
		return 0, fmt.Errorf("read nonce of %x: %w", account, err)
	}
	return uint64(n), nil
}

// Balance of an account in wei.
func (c *Client) Balance(ctx context.Context, account [20]byte, at Tag) (*big.Int, error) {
	// For a block whose state it lacks, ethrex answers eth_getBalance with 0 or with another block's balance. A call fails.
	if out, _ := c.bundled(ctx, bundle.Call{Kind: bundle.Balance, To: account}, at); len(out) > 0 {
		return new(big.Int).SetBytes(out), nil
	}
	b, err := stated[hexutil.Big](ctx, c, "eth_getBalance", common.Address(account), at)
	if err != nil {
		return nil, fmt.Errorf("read balance of %x: %w", account, err)
	}
	return b.ToInt(), nil
}

// Known reports whether the node has the transaction, mined or pending.
func (c *Client) Known(ctx context.Context, tx [32]byte) (bool, error) {
	var raw *struct {
		Hash common.Hash `json:"hash"`
	}
	if err := c.router.call(ctx, &raw, "eth_getTransactionByHash", common.Hash(tx)); err != nil {
		return false, fmt.Errorf("look up transaction %x: %w", tx, err)
	}
	return raw != nil, nil
}

// SendRaw sends a signed transaction to every endpoint. It succeeds if one accepts
// it. An *AnswerError is the refusal of one endpoint. After a *TransportError an
// endpoint may have accepted the transaction.
func (c *Client) SendRaw(ctx context.Context, raw []byte) error {
	if err := c.router.withBackoff(ctx, func() error { return c.router.broadcast(ctx, raw) }); err != nil {
		return fmt.Errorf("send transaction: %w", err)
	}
	return nil
}

type callArgs struct {
	From *common.Address `json:"from,omitempty"`
	To   *common.Address `json:"to,omitempty"`
	Data hexutil.Bytes   `json:"input"`
	// Value in wei that the transaction would transfer.
	Value *hexutil.Big `json:"value,omitempty"`
	// Gas is the most that the call may use; 0 leaves it to the node.
	Gas hexutil.Uint64 `json:"gas,omitempty"`
	// BlobHashes are the results of the BLOBHASH opcode in the call.
	BlobHashes []common.Hash `json:"blobVersionedHashes,omitempty"`

	needsCode bool // an empty result is ErrNoContract
}

// Call executes a call at a block without a transaction. With a quorum, the result is one that a quorum of
// endpoints states, or the error is a [*QuorumError].
func (c *Client) Call(ctx context.Context, to [20]byte, data []byte, at Tag) ([]byte, error) {
	address := common.Address(to)
	out, err := c.execute(ctx, callArgs{To: &address, Data: data}, at)
	if err != nil {
		return nil, fmt.Errorf("call %x: %w", to, err)
	}
	return out, nil
}

func (c *Client) execute(ctx context.Context, args callArgs, at Tag) ([]byte, error) {
	return stated[hexutil.Bytes](ctx, c, "eth_call", args, at)
}

// callWith tries a transaction at a block, and returns its error.
func (c *Client) callWith(ctx context.Context, args callArgs, at Tag) error {
	var out hexutil.Bytes
	if err := c.router.call(ctx, &out, "eth_call", args, at.plain()); err != nil {
		return fmt.Errorf("call %x: %w", *args.To, err)
	}
	return nil
}

// estimateGas asks how much gas a transaction would use on the latest block.
func (c *Client) estimateGas(ctx context.Context, from [20]byte, to *common.Address, value *big.Int, data []byte) (uint64, error) {
	sender := common.Address(from)
	return c.estimateCall(ctx, callArgs{From: &sender, To: to, Value: (*hexutil.Big)(value), Data: data})
}

func (c *Client) estimateCall(ctx context.Context, args callArgs) (uint64, error) {
	var gas hexutil.Uint64
	if err := c.router.call(ctx, &gas, "eth_estimateGas", args); err != nil {
		return 0, fmt.Errorf("estimate gas: %w", err)
	}
	return uint64(gas), nil
}

// Market returns the base fee of the latest block and a tip that gets a transaction into the next ones, both in wei per gas. If
// the endpoint suggests a tip above trustedTip and above twice the tip that recent blocks paid, market returns the paid one, and
// doubt names both.
func (c *Client) Market(ctx context.Context) (baseFee, tip *big.Int, doubt *TipError, err error) {
	b, err := c.LatestBlock(ctx)
	if err != nil {
		return nil, nil, nil, err
	}
	if tip, err = c.suggestedTip(ctx); err != nil {
		return nil, nil, nil, fmt.Errorf("read the market's tip: %w", err)
	}
	if tip.Cmp(trustedTip) <= 0 {
		return b.BaseFee, tip, nil, nil
	}
	paid, err := c.paidTip(ctx)
	if err != nil {
		return nil, nil, nil, err
	}
	if paid != nil && tip.Cmp(new(big.Int).Lsh(paid, 1)) > 0 {
		doubt = &TipError{Suggested: tip, Paid: paid}
		c.router.log.Warn("L1 endpoint suggests an implausible tip", "suggested_wei", tip.String(), "paid_wei", paid.String())
		tip = paid
	}
	return b.BaseFee, tip, doubt, nil
}

// BlobBaseFee returns the price of a unit of blob gas, in wei. Nodes state that of the newest block or of the next.
func (c *Client) BlobBaseFee(ctx context.Context) (*big.Int, error) {
	var fee hexutil.Big
	if err := c.router.call(ctx, &fee, "eth_blobBaseFee"); err != nil {
		return nil, fmt.Errorf("read the blob base fee: %w", err)
	}
	return fee.ToInt(), nil
}

// NonceRange returns the lowest and the highest next nonce that the endpoints
// state for an account. So a caller can detect a use of a nonce that a single
// endpoint invents or hides.
func (c *Client) NonceRange(ctx context.Context, account [20]byte, at Tag) (least, most uint64, err error) {
	all, err := c.nonces(ctx, account, at)
	if err != nil {
		return 0, 0, err
	}
	return all[0], all[len(all)-1], nil
}

// nonces returns what each endpoint states as an account's next nonce, the lowest first.
func (c *Client) nonces(ctx context.Context, account [20]byte, at Tag) ([]uint64, error) {
	all, err := fromEach(ctx, c.router, "eth_getTransactionCount", func(ask requester) (uint64, error) {
		return readNonce(account, at, ask)
	})
	if err != nil {
		return nil, fmt.Errorf("read nonce of %x: %w", account, err)
	}
	slices.Sort(all)
	return all, nil
}

// freeNonce returns the nonce after an account's pending transactions. Honest pools differ, so it takes the highest one
// that a quorum has reached. A transaction at an invented nonce would wait, and be mined when nobody expects it any more.
func (c *Client) freeNonce(ctx context.Context, account [20]byte) (uint64, error) {
	if c.router.quorum == 1 {
		return c.Nonce(ctx, account, "pending")
	}
	all, err := c.nonces(ctx, account, "pending")
	if err != nil {
		return 0, err
	}
	reached := all[len(all)-c.router.quorum]
	if reached == all[len(all)-1] {
		return reached, nil
	}
	// The lower answer may be the false one. The endpoints must agree that its nonce is not used.
	mined, err := stated[hexutil.Uint64](ctx, c, "eth_getTransactionCount", common.Address(account), Latest)
	return max(reached, uint64(mined)), err
}

// minedNonce returns an account's next nonce at a head. Unlike Nonce at a tag, it needs the quorum.
func (c *Client) minedNonce(ctx context.Context, account [20]byte, head Block) (uint64, error) {
	if c.router.quorum == 1 {
		return c.Nonce(ctx, account, AtNumber(head.Number))
	}
	return c.Nonce(ctx, account, head.View())
}
