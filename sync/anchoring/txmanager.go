package anchoring

// The manager sends only transactions that the cursor holds: it records the
// intent, confirms leadership (the fence), and then sends. It reads the anchors in
// flight from the cursor alone. So the manager of any replica can finish the anchors
// that another one began, at the same nonces and with the same bytes. The outcome of
// a failed send is unknown until the chain shows it.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/big"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// Fence confirms leadership in the current term; it is called right before each
// send. An error keeps the transaction from being sent.
type Fence func(ctx context.Context) error

const (
	maxReplacements  = 32 // the cursor holds a bounded number of attempts
	maxCancellations = 8  // on top of maxReplacements, so that rolled-back content can always be cancelled
	defaultInFlight  = 16
	defaultReplaceAt = 5
	defaultSign      = 10 * time.Second
)

// TxConfig of a transaction manager.
type TxConfig struct {
	// Kind of the anchors; each kind has a manager and an account of its own.
	Kind cursor.Kind
	// Contract that the anchors go to.
	Contract [20]byte
	// MaxInFlight anchors may be unconfirmed at a time; 0 means 16.
	MaxInFlight int
	// ReplaceAfter is how many L1 blocks an anchor may wait with one set of
	// fees before it is replaced; 0 means 5.
	ReplaceAfter uint64
	// MaxFeePerGas is the hard cap in wei; nil means 500 gwei.
	MaxFeePerGas *big.Int
	// MaxTipPerGas is the hard cap of the tip in wei; nil means 50 gwei.
	MaxTipPerGas *big.Int
	// MaxBlobFeePerGas is the hard cap in wei per blob gas; nil means 100 gwei.
	MaxBlobFeePerGas *big.Int
	// Depth is how many blocks must follow a foreign use of the account before
	// the manager believes it. Give it the follower's depth.
	Depth uint64
	// SignTimeout bounds one signature; 0 means 10 s.
	SignTimeout time.Duration
	// Blobs returns the blobs of a recorded transaction that is to be sent
	// again. It may be nil if no anchor carries blobs.
	Blobs Blobs
	// Prover makes the sidecars; nil makes one.
	Prover *kzg.Prover
	// Counters are added to; nil makes some.
	Counters *Counters
	// Failpoint is called at each step; for tests.
	Failpoint Failpoint
	// Alarm is called with every condition that an operator must see; it must
	// not block. nil: logged only.
	Alarm func(error)
	// Logger; nil discards.
	Logger *slog.Logger
}

// Validate reports everything that is wrong with the configuration.
func (c *TxConfig) Validate() error {
	var errs []error
	if c.Kind != cursor.Commit && c.Kind != cursor.Verify {
		errs = append(errs, fmt.Errorf("unknown kind of anchor %d", c.Kind))
	}
	if c.Contract == ([20]byte{}) {
		errs = append(errs, errors.New("no contract address"))
	}
	if c.MaxInFlight < 0 {
		errs = append(errs, fmt.Errorf("%d anchors in flight", c.MaxInFlight))
	}
	if c.MaxFeePerGas != nil && c.MaxFeePerGas.Sign() <= 0 {
		errs = append(errs, errors.New("the fee cap must be positive"))
	}
	if c.MaxTipPerGas != nil && c.MaxTipPerGas.Sign() <= 0 {
		errs = append(errs, errors.New("the cap of the tip must be positive"))
	}
	if c.MaxBlobFeePerGas != nil && c.MaxBlobFeePerGas.Sign() <= 0 {
		errs = append(errs, errors.New("the blob fee cap must be positive"))
	}
	if c.SignTimeout < 0 {
		errs = append(errs, fmt.Errorf("%s for a signature", c.SignTimeout))
	}
	return errors.Join(errs...)
}

// TxManager sends the anchors of one kind from one account. Its methods are for
// one goroutine at a time: the leader's duty.
type TxManager struct {
	cfg      TxConfig
	client   *layer1.Client
	contract *layer1.Contract
	signer   layer1.Signer
	cursors  Cursors
	record   Record
	fence    Fence
	log      *slog.Logger

	// oldest is the newest attempt at the lowest unconfirmed nonce, and the L1
	// block at which this manager first saw it there. A new leader begins without
	// it, and so waits for the whole ReplaceAfter again.
	oldest struct {
		tx    [32]byte
		block uint64
	}
	// gap is the lowest nonce that the chain waits for and no anchor has, with the
	// block at which it was first seen.
	gap struct {
		seen         bool
		nonce, block uint64
	}
	// foreign is the chain's next nonce at the last foreign use that was counted.
	foreign uint64
	// accepted has, by nonce, the hash of the newest transaction that an endpoint accepted. A new leader begins without it,
	// and learns it when Maintain sends again the transactions that the node does not show.
	accepted map[uint64][32]byte
	// underpriced is the same for the transactions that a pool has refused as replacements.
	underpriced map[uint64][32]byte
	// stretch is the gas limit in thousandths of the allowance, once an estimate has raised it; 0 before.
	stretch uint64
	// maintained is the head at which Maintain last had nothing left to do.
	maintained [32]byte
	// cappedAt is when a cap last prevented a bid; nil if none has.
	cappedAt atomic.Pointer[time.Time]
}

// NewTxManager makes a manager; it sends nothing yet.
func NewTxManager(cfg TxConfig, client *layer1.Client, signer layer1.Signer, cursors Cursors, record Record, fence Fence) (*TxManager, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("L1 transaction manager configuration: %w", err)
	}
	cfg.MaxInFlight = cmp.Or(cfg.MaxInFlight, defaultInFlight)
	cfg.ReplaceAfter = cmp.Or(cfg.ReplaceAfter, defaultReplaceAt)
	cfg.MaxFeePerGas = cmp.Or(cfg.MaxFeePerGas, big.NewInt(500*params.GWei))
	cfg.MaxTipPerGas = cmp.Or(cfg.MaxTipPerGas, big.NewInt(50*params.GWei))
	cfg.MaxBlobFeePerGas = cmp.Or(cfg.MaxBlobFeePerGas, big.NewInt(100*params.GWei))
	cfg.SignTimeout = cmp.Or(cfg.SignTimeout, defaultSign)
	cfg.Prover = cmp.Or(cfg.Prover, kzg.NewProver())
	cfg.Counters = cmp.Or(cfg.Counters, &Counters{})
	return &TxManager{
		cfg: cfg, client: client, contract: layer1.NewContract(client, cfg.Contract), signer: signer,
		cursors: cursors, record: record, fence: fence, log: cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)), accepted: map[uint64][32]byte{},
		underpriced: map[uint64][32]byte{},
	}, nil
}

// MaxFeePerGas is the hard cap of fees in wei per gas. Any goroutine may call it.
func (m *TxManager) MaxFeePerGas() *big.Int {
	return Cap(m.cursors(), cursor.SettingMaxFee, m.cfg.MaxFeePerGas)
}

// RoleError is a signer whose account does not have the role on the contract.
type RoleError struct {
	Kind      cursor.Kind
	Have, Got [20]byte // the signer's account, the contract's
}

func (e *RoleError) Error() string {
	role := "submitter"
	if e.Kind == cursor.Verify {
		role = "prover"
	}
	return fmt.Sprintf("L1 account %x is not the contract's %s, which is %x", e.Have, role, e.Got)
}

// ErrNoFunds means that the account cannot pay.
var ErrNoFunds = errors.New("L1: the account lacks funds")

// Check finds out whether this replica could anchor: it checks the chain id, the
// contract, the account's role and funds, and asks the signer for a signature that
// nobody can use.
func (m *TxManager) Check(ctx context.Context) error {
	if err := m.client.CheckChain(ctx); err != nil {
		return err
	}
	seen, err := m.contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return err
	}
	role := m.role(seen.State)
	if role != m.signer.Address() {
		return &RoleError{Kind: m.cfg.Kind, Have: m.signer.Address(), Got: role}
	}
	balance, err := m.client.Balance(ctx, role, layer1.Latest)
	if err != nil {
		return err
	}
	if balance.Sign() == 0 {
		return fmt.Errorf("account %x: %w", role, ErrNoFunds)
	}
	return m.probeSigner(ctx)
}

// role is the account from which the contract takes this kind of anchors.
func (m *TxManager) role(s layer1.State) [20]byte {
	if m.cfg.Kind == cursor.Verify {
		return s.Prover
	}
	return s.Submitter
}

// Free is how many more anchors may be sent now.
func (m *TxManager) Free() int {
	cur := m.cursors()
	pending := m.pending(cur)
	if m.draining(cur, pending) {
		return 0
	}
	return max(0, m.cfg.MaxInFlight-len(pending))
}

// draining says whether new anchors must wait until those in flight have landed. The next one is rehearsed then. There are two
// reasons. When an anchor has failed, those behind it fail too, and new ones sent behind them would keep failing as long as
// batches come. When the contract refused the newest anchor that landed, each further one in the pipeline could cost gas for a
// refusal.
func (m *TxManager) draining(cur *cursor.Cursor, pending []cursor.Anchor) bool {
	if len(pending) == 0 {
		return false
	}
	if _, limit := cur.NextAnchor(m.cfg.Kind); limit != math.MaxUint64 {
		return true
	}
	refused := false
	for _, a := range cur.Anchors(m.cfg.Kind) {
		if a.Status != cursor.StatusPending && a.Account == m.signer.Address() {
			refused = a.Status == cursor.StatusFailed && a.TxHash != cursor.Hash{} && a.First != 0 && a.Reason != cursor.ReasonCancelled
		}
	}
	return refused
}

// Commit anchors consecutive batches, with one DA reference of the cargo for each,
// and the blobs or call data that the cargo carries. A nil error means that the
// intent is recorded. The cursor shows later whether the transaction landed, and
// Maintain sends it again until then. After any error nothing was sent, but the
// intent may be recorded.
func (m *TxManager) Commit(ctx context.Context, epoch uint64, headers []batch.Header, cargo da.Cargo) error {
	if m.cfg.Kind != cursor.Commit {
		return errors.New("L1: this transaction manager does not commit")
	}
	c, err := m.contract.CommitCall(epoch, headers, cargo)
	if err != nil {
		return err
	}
	return m.anchor(ctx, epoch, headers, c, cargo.Blobs)
}

// Verify anchors the verification of consecutive batches, with one proof for each
// (empty ones for the execution-only adapter). See Commit about errors.
func (m *TxManager) Verify(ctx context.Context, epoch uint64, headers []batch.Header, proofs [][]byte) error {
	c, err := m.contract.VerifyCall(headers, proofs)
	if err != nil {
		return err
	}
	return m.verify(ctx, epoch, headers, c)
}

// VerifyRange anchors the verification of consecutive batches by one proof of their range. The first must follow the
// last verified batch. It needs contract version 2. See Commit about errors.
func (m *TxManager) VerifyRange(ctx context.Context, epoch uint64, headers []batch.Header, proof []byte) error {
	c, err := m.contract.VerifyRangeCall(headers, proof)
	if err != nil {
		return err
	}
	return m.verify(ctx, epoch, headers, c)
}

func (m *TxManager) verify(ctx context.Context, epoch uint64, headers []batch.Header, c layer1.Content) error {
	if m.cfg.Kind != cursor.Verify {
		return errors.New("L1: this transaction manager does not verify")
	}
	return m.anchor(ctx, epoch, headers, c, nil)
}

// anchor signs, records, fences and sends.
func (m *TxManager) anchor(ctx context.Context, epoch uint64, headers []batch.Header, c layer1.Content, blobs []da.Blob) error {
	cur := m.cursors()
	pending := m.pending(cur)
	if len(pending) >= m.cfg.MaxInFlight {
		return ErrPipelineFull
	}
	if m.draining(cur, pending) {
		return fmt.Errorf("the contract refused the anchor before: %w", ErrPipelineFull)
	}
	if err := m.checkSamePool(pending, c.HasBlobs()); err != nil {
		return err
	}
	nonce, outbid, err := m.chooseNonce(ctx, cur)
	if err != nil {
		return err
	}
	in := cursor.Intent{
		Epoch: epoch, Kind: m.cfg.Kind, First: headers[0].Number, Last: headers[len(headers)-1].Number,
		Account: m.signer.Address(), Nonce: nonce,
	}
	for i := range headers {
		in.HeaderHashes = append(in.HeaderHashes, headers[i].Hash())
	}
	if err = cur.NonceFree(in); err != nil {
		return fmt.Errorf("batches %d to %d: %w", in.First, in.Last, explainNonce(cur, in.Kind, err))
	}
	if c.Gas, err = m.gasLimit(ctx, c, len(pending) == 0); err != nil {
		return err
	}
	f, err := m.fees(ctx, outbid, c)
	if err != nil {
		return err
	}
	if err = m.cfg.Failpoint.at(StepChosen); err != nil {
		return err
	}
	if in.TxHash, in.RawTx, err = m.sign(ctx, c.Transaction(m.chainID(), nonce, f)); err != nil {
		return err
	}
	if len(in.RawTx) > da.MaxTransaction { // if it were recorded, it would block its nonce for good
		return fmt.Errorf("batches %d to %d: a transaction of %d bytes, %d are possible: %w", in.First, in.Last, len(in.RawTx), da.MaxTransaction, ErrTooLarge)
	}
	if err = m.cfg.Failpoint.at(StepSigned); err != nil {
		return err
	}
	if err = m.record(ctx, in); err != nil {
		return fmt.Errorf("record intent for batches %d to %d: %w", in.First, in.Last, err)
	}
	if err = m.cfg.Failpoint.at(StepRecorded); err != nil {
		return err
	}
	a := cursor.Anchor{Kind: in.Kind, First: in.First, Last: in.Last, Account: in.Account, Nonce: in.Nonce}
	return m.send(ctx, a, cursor.Attempt{TxHash: in.TxHash, RawTx: in.RawTx}, blobs)
}

// AccountError is an anchor that another account sent: only that account can
// replace it.
type AccountError struct {
	Nonce      uint64
	Have, Want [20]byte
}

func (e *AccountError) Error() string {
	return fmt.Sprintf("L1 nonce %d belongs to account %x, this signer is %x", e.Nonce, e.Want, e.Have)
}

// pending returns this kind's anchors that are in no known block, lowest nonce first.
func (m *TxManager) pending(cur *cursor.Cursor) []cursor.Anchor {
	return m.anchorsWhere(cur, func(a *cursor.Anchor) bool { return a.Status == cursor.StatusPending })
}

// anchorsWhere returns the anchors of this kind for which want is true.
func (m *TxManager) anchorsWhere(cur *cursor.Cursor, want func(*cursor.Anchor) bool) (out []cursor.Anchor) {
	for _, a := range cur.Anchors(m.cfg.Kind) {
		if want(a) {
			out = append(out, *a)
		}
	}
	return out
}

func (m *TxManager) alarm(err error) {
	m.log.Error("L1 alarm", "error", err)
	if m.cfg.Alarm != nil {
		m.cfg.Alarm(err)
	}
}

// CommitWork returns the work of the transaction that [TxManager.Commit] would send for the same arguments.
func (m *TxManager) CommitWork(epoch uint64, headers []batch.Header, cargo da.Cargo) (cost.Work, error) {
	c, err := m.contract.CommitCall(epoch, headers, cargo)
	if err != nil {
		return cost.Work{}, err
	}
	work := cost.CommitWork(c.Data, len(headers), len(cargo.Hashes))
	if headers[0].Number == 1 {
		work = work.FirstCommit(headers[0].PreRoot != [32]byte{})
	}
	return work, nil
}
