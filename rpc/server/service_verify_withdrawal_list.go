package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Bounds of one list of withdrawals.
const (
	defaultWithdrawals = 100
	maxWithdrawals     = 1000
)

// listSearchTimeout bounds how long a list looks for the sources of its withdrawals. After that a list by account ends
// its page, and any other leaves the sources out.
const listSearchTimeout = time.Second

func (v *verifyService) ListWithdrawals(
	ctx context.Context, req *pb.ListWithdrawalsRequest,
) (*pb.ListWithdrawalsResponse, error) {
	if n := len(req.GetAddress()); n != 0 && n != len(command.Address{}) {
		return nil, &wire.FieldError{Field: "address", Problem: fmt.Sprintf("has %d bytes; must have 20, or be empty", n)}
	}
	if req.GetLimit() > maxWithdrawals {
		return nil, &wire.FieldError{Field: "limit", Problem: fmt.Sprintf("is %d; at most %d", req.GetLimit(), maxWithdrawals)}
	}
	l := &withdrawalList{
		verifyService: v, req: req, resp: &pb.ListWithdrawalsResponse{},
		limit: int(cmp.Or(req.GetLimit(), defaultWithdrawals)), rollbacks: v.cfg.Machine.Cursor().Rollbacks(),
	}
	fill := l.fill
	if req.Account != nil {
		fill = l.fillByAccount
	}
	if err := fill(ctx); err != nil {
		return nil, err
	}
	if req.GetAskL1() {
		v.markPaid(ctx, l.resp)
	}
	return l.resp, nil
}

// withdrawalList is one page that is being made.
type withdrawalList struct {
	*verifyService
	req       *pb.ListWithdrawalsRequest
	resp      *pb.ListWithdrawalsResponse
	limit     int
	rollbacks []cursor.RollbackRecord

	lastBatch uint64               // whose payload was read last
	last      []effects.Withdrawal // of that batch
}

// records reads withdrawals to the request's address from the newest sealed state.
func (l *withdrawalList) records(ctx context.Context, first uint64, limit int) (found []state.Withdrawal, _ error) {
	n, err := l.reader.batchOf(pb.Head_HEAD_SEALED, 0)
	if err != nil {
		return nil, err
	}
	err = l.reader.readBatch(ctx, n, true, func(src source) error {
		l.resp.Position = positionProto(src.position)
		return state.AscendWithdrawals(src.view, first, func(w state.Withdrawal) bool {
			if len(l.req.GetAddress()) == 0 || slices.Equal(l.req.GetAddress(), w.Address[:]) {
				found = append(found, w)
			}
			return len(found) < limit
		})
	})
	return found, err
}

func (l *withdrawalList) fill(ctx context.Context) error {
	records, err := l.records(ctx, l.req.GetFirst(), l.limit)
	search, cancel := context.WithTimeout(ctx, listSearchTimeout)
	defer cancel()
	for _, w := range records {
		s, _ := l.source(search, w) // a proof reports why it is unknown
		l.add(w, s)
	}
	return err
}

// fillByAccount needs the source of every withdrawal that it passes. It looks at one at least, even if that takes
// longer than listSearchTimeout, so that every page gets further.
func (l *withdrawalList) fillByAccount(ctx context.Context) error {
	due := time.Now().Add(listSearchTimeout)
	for first := l.req.GetFirst(); ; {
		records, err := l.records(ctx, first, maxWithdrawals)
		for _, w := range records {
			s, failed := l.source(ctx, w)
			if !s.whole {
				return cmp.Or(ctx.Err(), failed, fail(wire.ReasonVersionReleased,
					"the account of withdrawal %d is unknown: no archive has the transitions of its batch", w.Index))
			}
			if s.account != nil && *s.account == l.req.GetAccount() {
				l.add(w, s)
			}
			if first = w.Index + 1; len(l.resp.GetWithdrawals()) == l.limit || time.Now().After(due) {
				l.resp.Next = &first
				return nil
			}
		}
		if len(records) < maxWithdrawals {
			return err
		}
	}
}

func (l *withdrawalList) add(w state.Withdrawal, s withdrawalSource) {
	m := &pb.Withdrawal{
		Index: w.Index, Asset: w.Asset, Address: w.Address[:], Amount: w.Amount, Batch: s.batch, Account: s.account,
	}
	atMost := s.batch
	if atMost == 0 {
		_, atMost = l.retainedBatchOf(w.Index)
	}
	if atMost > 0 {
		m.Head = l.headOf(atMost)
	}
	l.resp.Withdrawals = append(l.resp.Withdrawals, m)
}

// source returns as much of a withdrawal's source as can be found. It notes what it had to read.
func (l *withdrawalList) source(ctx context.Context, w state.Withdrawal) (s withdrawalSource, err error) {
	if s = l.withdrawals.find(w, l.rollbacks); s.whole {
		return s, nil
	}
	if len(l.last) == 0 || w.Index-l.last[0].Index >= uint64(len(l.last)) {
		if s.batch, _ = l.retainedBatchOf(w.Index); ctx.Err() != nil {
			return s, ctx.Err()
		}
		err = l.reader.inTurn(ctx, func(ctx context.Context) (failed error) {
			if s.batch, failed = l.batchOfWithdrawal(ctx, w.Index); failed != nil {
				return failed
			}
			return l.readBatch(ctx, s.batch, w.Index)
		})
		if err != nil || len(l.last) == 0 {
			return s, err
		}
	}
	return sourceOf(l.lastBatch, &l.last[w.Index-l.last[0].Index]), nil
}

// readBatch makes batch n, which holds a withdrawal, the last one. The list of that stays empty without a payload.
func (l *withdrawalList) readBatch(ctx context.Context, n, index uint64) error {
	l.lastBatch, l.last = n, nil
	b, err := l.withdrawalsOf(ctx, index, n)
	if err != nil || b.payload == nil || len(b.list) == 0 || index-b.list[0].Index >= uint64(len(b.list)) {
		return err
	}
	if l.last, err = withdrawalsIn(b.payload, b.list[0].Index); err == nil {
		_ = l.withdrawals.note(n, len(l.rollbacks), l.last) // a cache, whose failures the next seal reports
	}
	return err
}
