package tables

import (
	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// place is the beginning of every row about an accepted transition.
type place struct {
	sequence, batch uint64
	timeMs          int64
}

const placeColumns = "sequence:serial step:serial batch:serial time:time? "

func (t *table) at(p *place, step int) *table {
	return t.number(p.sequence).number(uint64(step)).number(p.batch).time(p.timeMs)
}

// Transition writes the effects of an accepted transition. timeMs is 0 if it is unknown.
func (w *Writer) Transition(h *batch.Header, timeMs int64, t *command.Transition, r *state.Receipt, after Store) {
	if w.lines != nil && w.err == nil {
		w.line, w.err = w.export.AppendLine(w.line[:0], h, timeMs, t, r)
		w.line = append(w.line, '\n')
		w.lines.write(w.line)
	}
	if len(w.orders.sinks) == 0 {
		return
	}
	w.names.state = after
	w.effects.Compute(t, r, after)
	p := place{sequence: r.Sequence, batch: h.Number, timeMs: timeMs}
	w.writeOrders(&p, t)
	w.writeFills(&p)
	w.writePostings(&p)
	w.writeDeposits(&p)
	w.writeWithdrawals(&p)
}

var ordersLayout = layout{"orders", placeColumns + `account:number order_id:serial client_id:number? market:serial
	symbol:word? side:word event:word price:amount? size:amount remaining:amount time_in_force:word? replaces:number?`}

func (w *Writer) writeOrders(p *place, t *command.Transition) {
	for i := range w.effects.Orders {
		o := &w.effects.Orders[i]
		if !w.export.shows(o.Account) {
			continue
		}
		m := w.names.market(o.Market)
		row := w.orders.at(p, i).number(o.Account).number(o.Order).id(o.ClientID).market(m)
		if row.text(o.Side.String()).text(string(o.Event)); o.Price == 0 {
			row.null()
		} else {
			row.amount(o.Price, m.quote)
		}
		timeInForce := ""
		if o.Event == effects.Placed && t.Kind == command.Place {
			timeInForce = t.TIF.String()
		}
		row.amount(o.Size, m.base).amount(o.Remaining, m.base).text(timeInForce).id(o.Replaces).end()
	}
}

var fillsLayout = layout{"fills", placeColumns + `market:serial symbol:word? taker_side:word price:amount size:amount
	quote:amount maker_account:number? maker_order_id:serial? maker_client_id:number? maker_fee:amount?
	taker_account:number? taker_order_id:serial? taker_client_id:number? taker_fee:amount?`}

func (w *Writer) writeFills(p *place) {
	for i := range w.effects.Fills {
		f := &w.effects.Fills[i]
		if !w.export.shows(f.MakerAccount) && !w.export.shows(f.TakerAccount) {
			continue
		}
		m := w.names.market(f.Market)
		row := w.fills.at(p, i).market(m).text(f.TakerSide.String())
		row.amount(f.Price, m.quote).amount(f.Size, m.base).amount(f.Quote, m.quote)
		side := func(account, order, clientID, fee uint64) {
			if w.export.shows(account) {
				row.number(account).number(order).id(clientID).amount(fee, m.quote)
			} else { // a statement goes to a customer
				row.null().null().null().null()
			}
		}
		side(f.MakerAccount, f.Maker, f.MakerClientID, f.MakerFee)
		side(f.TakerAccount, f.Taker, f.TakerClientID, f.TakerFee)
		row.end()
	}
}

var postingsLayout = layout{"postings", placeColumns + `account:number asset:serial symbol:word? amount:amount
	reason:word order_id:serial?`}

func (w *Writer) writePostings(p *place) {
	for i := range w.effects.Postings {
		if x := &w.effects.Postings[i]; w.export.shows(x.Account) {
			a := w.names.asset(x.Asset)
			row := w.postings.at(p, i).number(x.Account).asset(a).signed(x.Amount, a, x.Debit)
			row.text(string(x.Reason)).id(x.Order).end()
		}
	}
}

var depositsLayout = layout{"deposits", placeColumns + `queue_index:serial account:number asset:serial symbol:word?
	amount:amount address:hex`}

func (w *Writer) writeDeposits(p *place) {
	for i := range w.effects.Deposits {
		if d := &w.effects.Deposits[i]; w.export.shows(d.Account) {
			a := w.names.asset(d.Asset)
			w.deposits.at(p, i).number(d.Index).number(d.Account).asset(a).amount(d.Amount, a).hex(d.Address[:]).end()
		}
	}
}

var withdrawalsLayout = layout{"withdrawals", placeColumns + `withdrawal:serial reason:word account:number?
	asset:serial symbol:word? amount:amount? units:number address:hex`}

func (w *Writer) writeWithdrawals(p *place) {
	for i := range w.effects.Withdrawals {
		x := &w.effects.Withdrawals[i]
		returned := x.Reason == effects.ReasonReturn
		if returned && len(w.export.Accounts) > 0 || !w.export.shows(x.Account) {
			continue
		}
		row, a := w.withdrawals.at(p, i).number(x.Index).text(string(x.Reason)), w.names.asset(x.Asset)
		if returned { // the asset id is L1's, under which the rollup has another token or none
			row.null().asset(&asset{id: a.id}).null()
		} else {
			row.number(x.Account).asset(a).amount(x.Amount, a)
		}
		row.number(x.Amount).hex(x.Address[:]).end()
	}
}

// A rejected submission may name a market or an asset that does not exist, so its numbers stay as they were sent.
var rejectionsLayout = layout{"rejections", `after_sequence:serial batch:serial time:time account:number kind:word
	code:word client_id:number? order_id:serial? market:serial? asset:serial? side:word? time_in_force:word?
	price_units:number? size_units:number? amount_units:number?`}

// Rejection writes a rejected submission of a batch.
func (w *Writer) Rejection(h *batch.Header, x *annex.Rejection) {
	t := &x.Transition
	if !w.export.shows(t.Account) {
		return
	}
	row := w.rejections.number(h.FirstSequence - 1 + uint64(x.After)).number(h.Number).time(x.TimeMs).number(t.Account)
	row.text(t.Kind.String()).text(session.CodeName(x.Code))
	if row.id(t.ClientID).id(t.Order).id(uint64(t.Market)).id(uint64(t.Asset)); t.Kind == command.Place {
		row.text(t.Side.String()).text(t.TIF.String())
	} else {
		row.null().null()
	}
	row.id(t.Price).id(t.Size).id(t.Amount).end()
}
