package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A command either takes full effect, or is refused with a typed error in its result and changes nothing. An error that a
// method of the applier returns poisons the machine.

// applier executes commands. It takes no lock and calls no callback or subscriber: the Machine does that afterwards, from
// effects.
type applier struct {
	r *replica

	// The recent past of the markets, and counts of events. They are not replicated.
	journal Journal
	trades  *feed.Trades
	stats   counters

	// Working memory of the FSM goroutine.
	decoder batch.Decoder
	entry   command.Entry
	claims  []command.Claim
	keys    []command.Key
	memory  receiptMemory
	effects effects
}

// effects are the seals and events that a command publishes after the lock is released.
type effects struct {
	seals  []SealInfo
	events []Event
	orders []OrderChange // for the journal, once the command has its position
}

// applyFrame decodes one frame and executes its command.
func (a *applier) applyFrame(frame []byte, result *Result) error {
	kind, body, err := command.DecodeFrame(frame)
	if err != nil {
		return fmt.Errorf("decode committed frame: %w", err)
	}
	defer a.r.logAuditAfter(a.r.cursor.AuditCount())
	switch kind {
	case command.TypeEntry:
		return a.applyEntry(body, result)
	case command.TypeClaimedEntry:
		return a.applyClaimedEntry(body, result)
	case command.TypeKeyedEntry:
		return a.applyKeyedEntry(body, result)
	case command.TypeLead:
		return decoded(body, command.DecodeLead, func(c command.Lead) error { return a.applyLead(c, result) })
	case command.TypeLeaseChange:
		return decoded(body, command.DecodeLeaseChange, func(c command.LeaseChange) error {
			return a.applyLeaseChange(c, result)
		})
	case command.TypeTermMarker:
		return decoded(body, command.DecodeTermMarker, func(c command.TermMarker) error {
			a.r.clamp(c.TimeMs)
			return nil
		})
	case command.TypeGenesis:
		return decoded(body, command.DecodeGenesis, func(c command.Genesis) error { return a.applyGenesis(c, result) })
	case command.TypeSeal:
		return decoded(body, command.DecodeSeal, func(c command.Seal) error { return a.applySeal(c, result) })
	case command.TypeCut:
		return decoded(body, command.DecodeCut, func(c command.Cut) error { return a.applyCut(c, true, result) })
	case command.TypeCredit:
		return decoded(body, command.DecodeCredit, func(c command.Credit) error { return a.applyCredit(c, result) })
	case command.TypeAdopt:
		return decoded(body, command.DecodeAdopt, func(c command.Adopt) error { return a.applyAdopt(c, result) })
	case command.TypeSessionOpen:
		return a.applySessionOpen(body, result)
	case command.TypeSessionResume:
		return a.applySessionResume(body, result)
	case command.TypeSessionRollback:
		return decoded(body, command.DecodeSessionRollback, func(c command.SessionRollback) error {
			result.Err = a.r.applySessionRollback(c)
			return nil
		})
	case command.TypeSessionClose:
		return decoded(body, command.DecodeSessionClose, func(c command.SessionClose) error {
			a.r.clamp(c.TimeMs)
			result.Err = a.r.sessions.Close(c.Session, a.r.clockMs)
			return nil
		})
	case command.TypeCursor:
		return decoded(body, cursor.DecodeEvent, func(ev cursor.Event) error { return a.applyCursor(ev, result) })
	case command.TypeRollback:
		return decoded(body, command.DecodeRollback, func(c command.Rollback) error { return a.applyRollback(c, result) })
	case command.TypeRedo:
		return decoded(body, command.DecodeRedo, func(c command.Redo) error { return a.applyRedo(c, result) })
	case command.TypeHalt:
		return decoded(body, command.DecodeHalt, a.applyHalt)
	case command.TypeResume:
		return decoded(body, command.DecodeResume, func(c command.Resume) error { return a.applyResume(c, result) })
	case command.TypeQuarantine:
		return decoded(body, command.DecodeQuarantine, func(c command.Quarantine) error {
			a.r.clamp(c.TimeMs)
			result.Err = a.r.cursor.Quarantine(c.Node, c.Batch, c.Evidence, a.r.at())
			return nil
		})
	case command.TypeEpoch:
		return decoded(body, command.DecodeEpoch, func(c command.Epoch) error { return a.applyEpoch(c, result) })
	case command.TypeActivate:
		return decoded(body, command.DecodeActivate, func(c command.Activate) error { return a.applyActivate(c, result) })
	}
	return &command.TypeError{Got: kind}
}

// decoded decodes a body and passes it to then. A body that cannot be decoded
// is fatal.
func decoded[T any](body []byte, decode func([]byte) (T, error), then func(T) error) error {
	c, err := decode(body)
	if err != nil {
		return err
	}
	return then(c)
}

func (a *applier) applyEntry(body []byte, result *Result) error {
	if err := a.decodeEntry(body); err != nil {
		return err
	}
	return a.executeEntry(result)
}

func (a *applier) decodeEntry(body []byte) error {
	if err := a.decoder.Entry(body, &a.entry, batch.DefaultLimits()); err != nil {
		return fmt.Errorf("decode committed entry: %w", err)
	}
	return nil
}

// executeEntry executes the entry that was decoded last.
func (a *applier) executeEntry(result *Result) error {
	r := a.r
	a.stats.Entries.Add(1)
	if !r.hasGenesis() {
		result.Err = ErrNoLineage
		return nil
	}
	r.clamp(a.entry.TimeMs)
	for _, ack := range a.entry.Acks {
		r.sessions.Ack(ack.Session, ack.Low, r.clockMs)
	}
	awaited := r.config.Awaited == nil || r.config.Awaited()
	receipts := a.memory.begin(len(a.entry.Submissions), awaited)
	if awaited {
		result.Receipts = receipts
	}
	halted := r.cursor.Halted(cursor.ScopeIntake)
	takesCancels := halted && r.takesCancels()
	traded := 0
	r.beginRecording()
	for i := range a.entry.Submissions {
		s, receipt := &a.entry.Submissions[i], &receipts[i]
		if err := a.applySubmission(s, halted && (!takesCancels || !s.Transition.Kind.Protects()), receipt); err != nil {
			return err
		}
		if tookEffect(receipt) {
			traded += len(receipt.Fills)
		}
	}
	r.cursor.SetApplied(r.store.Counters().Sequence)
	if traded > 0 {
		a.recordFills(receipts, traded)
	}
	a.keepOrderChanges()
	return r.store.Err()
}

// takesCancels reports whether intake is halted only because the cluster is closed, and lets protective kinds pass.
// During a redo it takes none, so that the result is the one that the operator was shown.
func (r *replica) takesCancels() bool {
	return r.minVersion >= ClosedCancels && r.cursor.OnlyClosed() && r.redo.except == nil
}

// applySubmission fills in the receipt of one submission: a stored one for a
// repetition, or a new one.
func (a *applier) applySubmission(s *command.Submission, halted bool, receipt *session.Receipt) error {
	r := a.r
	if r.lease.heldBy(s.Session) {
		r.lease.Renewed = r.index
	}
	answer, execute := r.checkSession(s)
	if !execute {
		if answer.Status == session.Duplicate {
			a.stats.Duplicates.Add(1)
		} else {
			a.stats.Refused.Add(1)
		}
		*receipt = answer
		return nil
	}
	room := false
	if !halted && len(r.open.transitions) < MaxOpenTransitions {
		var err error
		if room, err = a.makeRoom(maxTransitionCost, r.submissionBytes(&s.Transition)); err != nil {
			return err
		}
	}
	if !room {
		a.stats.Refused.Add(1)
		answer.Status = session.Halted
		*receipt = answer
		return nil
	}
	before := r.undoPoint()
	receipt.Session, receipt.Sequence, receipt.Status = answer.Session, answer.Sequence, session.Executed
	receipt.Index, receipt.Batch = r.index, r.openNumber()
	if receipt.Receipt = answer.Receipt; receipt.Code == state.Accepted {
		receipt.Code = r.admit(s)
	}
	refusal := receipt.Code
	if refusal == state.Accepted {
		a.memory.lend(&receipt.Receipt)
		t := r.withKeptValues(&s.Transition)
		r.open.transitions = r.openRules().Apply(&r.recorder, t, &receipt.Receipt, r.open.transitions)
		a.memory.takeBack(&receipt.Receipt)
	}
	err := r.store.Err()
	if err == nil && r.lease.Checked() {
		err = r.enforceChecked(s, receipt, refusal, before)
	}
	if err != nil {
		return fmt.Errorf("apply session %d, sequence %d: %w", answer.Session, answer.Sequence, err)
	}
	if len(r.open.transitions) > before.transitions {
		a.stats.Accepted.Add(1)
		if before.transitions == 0 {
			r.open.firstTimeMs = r.clockMs
		}
		r.addresses.apply(r.open.transitions[before.transitions:])
		r.guardOutflow(&s.Transition)
		if s.Transition.Kind == command.UpdateMarket && len(r.redo.batches) > 0 {
			r.redo.noteStatus(&r.open.transitions[before.transitions])
		}
		r.noteAccepted(before.transitions, &s.Transition)
	} else {
		a.stats.Rejected.Add(1)
		r.noteRejected(&s.Transition, receipt.Code)
	}
	r.record(s, receipt)
	return nil
}

// guardOutflow updates the withdrawal limits for a submitted transition that was accepted.
func (r *replica) guardOutflow(t *command.Transition) {
	if t.Kind == command.Withdraw {
		r.cursor.CountOutflow(t.Asset, t.Amount, false, r.clockMs)
	}
	if t.Kind == command.Deposit && r.minVersion >= HolderParks {
		r.lockIfParked(t)
	}
}

// admit returns the code with which the machine rejects a submission before package state sees it, or state.Accepted.
func (r *replica) admit(s *command.Submission) state.Code {
	switch t := &s.Transition; {
	case !r.openRules().Allows(t.Kind): // first, so that the receipt is that of a replica that does not know the kind
		return state.Malformed
	case r.lease.declines(s):
		return state.Code(s.Claim.Code)
	case r.lease.excludes(s):
		return state.LeaseRequired
	case s.Claim.Stated() && !r.lease.checks(s.Session): // its sender would believe that it was compared
		return state.Malformed
	case s.Claim.Covers == command.Declined:
		return state.Malformed
	case t.Kind.FromInbox() && (t.Kind != command.Deposit || !r.maySubmitDeposit(s)):
		return state.NotSubmittable
	case t.Kind == command.Withdraw && r.swallowsPayment(t):
		return state.InvalidAddress
	case t.Kind == command.OpenAccount && t.Address == r.genesis.Contract:
		return state.InvalidAddress
	case t.Kind == command.Withdraw && !r.cursor.MayWithdraw(t.Asset, t.Amount, r.clockMs):
		return state.WithdrawalLimit
	case addsRecord(t) && r.fullFor(s.Session):
		return state.StateFull
	case r.minVersion >= BoundedAmends && !r.lease.checks(s.Session) && r.addsSizeUnasked(t):
		return session.AmendAddsSize
	}
	return state.Accepted
}

// swallowsPayment reports whether a withdrawal's destination is known to lose the money: the contract, or the token's
// own contract. Replicas below minimum version 3 accept the latter.
func (r *replica) swallowsPayment(t *command.Transition) bool {
	asset, registered := r.store.Asset(t.Asset)
	return t.Address == r.genesis.Contract || registered && t.Address == asset.Token && r.minVersion >= Cores
}

// withKeptValues returns the transition to execute: for one with command.KeepFees or command.KeepSize, a copy with the
// present values. Package state rejects an unknown market, and an order that is unknown or another account's.
func (r *replica) withKeptValues(t *command.Transition) *command.Transition {
	switch {
	case t.Kind == command.UpdateMarket && t.Status&command.KeepFees != 0 && r.minVersion >= Cores:
		m, _ := r.store.Market(t.Market)
		return &command.Transition{
			Kind: t.Kind, Market: t.Market, MakerFee: m.MakerFee, TakerFee: m.TakerFee,
			Status: t.Status &^ command.KeepFees,
		}
	case t.KeepsSize() && r.minVersion >= KeptSizes:
		moved := *t
		o, _ := r.amendedOrder(t)
		moved.Size, moved.STP = o.Remaining, t.STP&^command.KeepSize
		return &moved
	}
	return t
}

// tookEffect reports whether the present command has accepted a submission. The receipts of a retry and of a disputed
// transition have fills too, but these are no new trades.
func tookEffect(r *session.Receipt) bool {
	return r.Status == session.Executed && r.Code == state.Accepted
}

func (a *applier) applyGenesis(c command.Genesis, result *Result) error {
	r := a.r
	if r.hasGenesis() {
		result.Err = fmt.Errorf("lineage %x: %w", r.genesis.Lineage, ErrLineageExists)
		return nil
	}
	if result.Err = checkGenesis(&c); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	if c.MinVersion > Version {
		return fmt.Errorf("minimum %d, this binary %d: %w", c.MinVersion, Version, ErrMinVersion)
	}
	return r.begin(c)
}

func (a *applier) applyCursor(ev cursor.Event, result *Result) error {
	r := a.r
	a.stats.CursorEvents.Add(1)
	if result.Err = r.requireVersion(cursor.Since(ev)); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	before, halts := r.cursor.Heads(), r.cursor.Halts()
	switch ev := ev.(type) {
	case cursor.Attested:
		a.applyAttested(ev, result)
	case cursor.AttestedBy:
		a.applyAttested(cursor.Attested(ev), result)
	case cursor.Halting:
		r.clamp(ev.TimeMs)
		result.Err = r.cursor.Apply(ev, r.at())
	case cursor.Resuming:
		r.clamp(ev.TimeMs)
		result.Err = r.cursor.Apply(ev, r.at())
	case cursor.Released:
		r.clamp(ev.TimeMs)
		result.Err = r.cursor.Apply(ev, r.at())
	case cursor.Named:
		result.Err = r.applyNamed(ev)
	default:
		result.Err = r.cursor.Apply(ev, r.at())
	}
	if result.Err != nil {
		a.stats.IllegalEvents.Add(1)
		return nil //nolint:nilerr // the refusal stands in the result
	}
	a.effects.events = append(a.effects.events, Recorded{Fact: ev})
	if r.cursor.Heads() != before {
		r.retain()
	}
	if !slices.Equal(r.cursor.Halts(), halts) {
		a.effects.events = append(a.effects.events, Halted{Halts: r.cursor.Halts()})
	}
	switch ev := ev.(type) {
	case cursor.L1Reorg:
		return a.rollBackOrphanedDeposits(ev)
	case cursor.RevertedAcked:
		r.releaseReverted()
	case cursor.Configured:
		r.sessions.Sweep(r.clockMs) // a longer expiry must not bring an expired session back
		r.sessions.SetLimits(r.sessionLimits())
	}
	return nil
}

func (a *applier) applyHalt(c command.Halt) error {
	a.r.clamp(c.TimeMs)
	a.r.cursor.Halt(c.Scope, c.Reason, c.Exit, a.r.at())
	a.effects.events = append(a.effects.events, Halted{Halts: a.r.cursor.Halts()})
	return nil
}

func (a *applier) applyResume(c command.Resume, result *Result) error {
	a.r.clamp(c.TimeMs)
	result.Err = a.r.cursor.Resume(c.Scope, c.Reason, a.r.at())
	if result.Err == nil {
		a.effects.events = append(a.effects.events, Halted{Halts: a.r.cursor.Halts()})
	}
	return nil
}

// applyEpoch chooses the next anchor epoch. If the proposer expected a certain
// counter and another leader has taken it, the command is refused.
func (a *applier) applyEpoch(c command.Epoch, result *Result) error {
	r := a.r
	if !r.hasGenesis() {
		result.Err = ErrNoLineage
		return nil
	}
	next := max(r.cursor.Epoch().Counter, c.ContractCounter) + 1
	if c.Counter != 0 && c.Counter != next {
		result.Err = fmt.Errorf("asked for %d, next is %d: %w", c.Counter, next, ErrStaleEpoch)
		return nil
	}
	r.clamp(c.TimeMs)
	result.Epoch, result.Err = r.cursor.NewEpoch(c.ContractCounter, c.L1Block, c.L1Hash, r.at())
	return nil
}

// applyActivate schedules a program version, and raises the minimum version. It
// replaces versions that are scheduled for the same batch or a later one. No
// batch is executed under two versions. A replica that is older than the new
// minimum cannot continue (invariant 13).
func (a *applier) applyActivate(c command.Activate, result *Result) error {
	r := a.r
	first := r.firstEmptyBatch()
	if !r.hasGenesis() || c.MinVersion < r.minVersion || c.AtBatch < first || c.ProgramVersion < r.programVersion(c.AtBatch-1) {
		result.Err = fmt.Errorf("minimum %d, program %d at batch %d: %w", c.MinVersion, c.ProgramVersion, c.AtBatch, ErrActivation)
		return nil
	}
	r.clamp(c.TimeMs)
	r.raiseMinVersion(c.MinVersion)
	r.activations = append(r.activationsBefore(c.AtBatch), c)
	r.cursor.Activation(c.AtBatch, fmt.Sprintf("minimum version %d, program version %d", c.MinVersion, c.ProgramVersion), r.at())
	if c.MinVersion > Version {
		return fmt.Errorf("minimum %d, this binary %d: %w", c.MinVersion, Version, ErrMinVersion)
	}
	return nil
}

// firstEmptyBatch returns the first batch that an activation may name.
func (r *replica) firstEmptyBatch() uint64 {
	if len(r.open.transitions) > 0 {
		return r.openNumber() + 1
	}
	return r.openNumber()
}

// activationsBefore returns a copy of the activations for the batches below n.
func (r *replica) activationsBefore(n uint64) []command.Activate {
	return slices.DeleteFunc(slices.Clone(r.activations), func(a command.Activate) bool { return a.AtBatch >= n })
}

func (r *replica) raiseMinVersion(to uint32) {
	if r.minVersion < Cores && to >= Cores {
		r.sealed = r.sealed.withoutOlderChecksums()
	}
	if r.minVersion < StoppingSessions && to >= StoppingSessions {
		r.sessions.StopAllOnRollback()
	}
	if r.minVersion < cursor.Consents && to >= cursor.Consents {
		r.cursor.StoreReverts()
	}
	recordsHolders := r.minVersion < cursor.Holders && to >= cursor.Holders
	if r.minVersion = max(r.minVersion, to); recordsHolders {
		r.recordHolder()
	}
	if r.minVersion >= SessionOwners {
		r.sessions.Own(MaxReceipts)
	}
}
