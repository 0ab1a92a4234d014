package session_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// placer submits orders with client ids, each under the next number of its session.
type placer struct {
	t     *session.Table
	next  map[uint64]uint64
	order uint64
}

// place submits an order, which the state would answer with code.
func (p *placer) place(id, account, clientID uint64, code state.Code, now int64) session.Receipt {
	s := command.Submission{Session: id, Sequence: p.next[id] + 1, Transition: command.Transition{Kind: command.Place, Account: account, ClientID: clientID}}
	answer, execute := p.t.Check(&s, now)
	if !execute {
		return answer
	}
	p.next[id]++
	answer.Status = session.Executed
	if answer.Code == state.Accepted {
		if answer.Code = code; code == state.Accepted {
			p.order++
			answer.Order, answer.Receipt.Sequence = p.order, p.order
		}
	}
	p.t.Record(answer, &s.Transition)
	p.t.Ack(id, p.next[id], now)
	return answer
}

// reload returns the table that a snapshot of t gives.
func reload(tb interface{ Fatal(...any) }, t *session.Table, limits session.Limits) *session.Table {
	loader := session.NewLoader(limits)
	for _, b := range recordList(tb, t.Capture()) {
		if err := loader.Add(b); err != nil {
			tb.Fatal(err)
		}
	}
	loaded, err := loader.Finish()
	if err != nil || loaded.Digest() != t.Digest() {
		tb.Fatal("a loaded table differs", err)
	}
	return loaded
}

// A model that keeps every used id with its time agrees with the table, which is also loaded from its own snapshots, taken
// back by rollbacks, and compared by digest.
func TestUsedClientIDs(t *testing.T) {
	type used struct{ account, id uint64 }
	type until struct {
		ms    int64
		order uint64
	}
	all := session.Limits{MaxInFlight: 8, MaxSessions: 4, ExpiryMs: 1 << 40, Owners: true}
	rapid.Check(t, func(rt *rapid.T) {
		p := &placer{t: session.New(all), next: map[uint64]uint64{}}
		plain, short, long := open(t, p.t, 1, 0), open(t, p.t, 2, 0), open(t, p.t, 3, 0)
		p.t.RefuseUsed(short, 3000)
		p.t.RefuseUsed(long, 10_000)
		hold := map[uint64]int64{short: 3000, long: 10_000}
		model, now := map[used]until{}, int64(0)
		for range rapid.IntRange(1, 80).Draw(rt, "steps") {
			now += rapid.SampledFrom([]int64{0, 1, 500, 2500, 9000}).Draw(rt, "elapsed")
			switch rapid.IntRange(0, 9).Draw(rt, "step") {
			case 0:
				last := rapid.Uint64Range(0, p.order).Draw(rt, "last")
				for k, u := range model {
					if u.order > last {
						delete(model, k)
					}
				}
				p.t.ReleaseIDs(last)
				p.order = last
			case 1:
				loaded := reload(rt, p.t, all)
				if rapid.Bool().Draw(rt, "go on with it") {
					p.t = loaded
				}
			case 2:
				p.t.Sweep(now)
			default:
				id := rapid.SampledFrom([]uint64{plain, short, long}).Draw(rt, "session")
				k := used{rapid.Uint64Range(1, 2).Draw(rt, "account"), rapid.Uint64Range(0, 2).Draw(rt, "client id")}
				code := rapid.SampledFrom([]state.Code{state.Accepted, state.InsufficientBalance}).Draw(rt, "code")
				before, taken := model[k]
				taken = taken && before.ms > now && hold[id] > 0
				got := p.place(id, k.account, k.id, code, now)
				switch {
				case taken && (got.Code != state.DuplicateClientID || got.Order != before.order):
					rt.Fatalf("a used id got %+v, want order %d", got, before.order)
				case !taken && got.Code != code:
					rt.Fatalf("a free id got %+v, want code %v", got, code)
				case !taken && code == state.Accepted && k.id != 0 && hold[id] > 0:
					model[k] = until{(now + hold[id] + 999) / 1000 * 1000, got.Order}
				}
			}
		}
	})
}

// An account has a bounded number of used ids. The table forgets none of them early: at the bound, further orders of
// sessions that refuse used ids wait.
func TestUsedClientIDsAreBounded(t *testing.T) {
	two := session.Limits{MaxInFlight: 8, MaxSessions: 2, ExpiryMs: 1 << 40}
	p := &placer{t: session.New(two), next: map[uint64]uint64{}}
	id, plain := open(t, p.t, 1, 0), open(t, p.t, 2, 0)
	p.t.RefuseUsed(id, 1000)
	for n := range uint64(session.MaxUsedOfAccount) {
		if got := p.place(id, 1, n+1, state.Accepted, 0); got.Status != session.Executed || got.Code != state.Accepted {
			t.Fatalf("order %d: %+v", n, got)
		}
	}
	p.place(id, 3, 1, state.Accepted, 0) // one more than a record of a snapshot has
	p.t = reload(t, p.t, two)
	for _, c := range []struct {
		name                  string
		id, account, clientID uint64
		status                session.Status
		code                  state.Code
	}{
		{"another id", id, 1, 1 << 40, session.WindowFull, state.Accepted},
		{"a used id", id, 1, session.MaxUsedOfAccount, session.Executed, state.DuplicateClientID},
		{"no id", id, 1, 0, session.Executed, state.Accepted},
		{"a session without the option", plain, 1, 1 << 40, session.Executed, state.Accepted},
		{"another account", id, 2, 1 << 40, session.Executed, state.Accepted},
	} {
		if got := p.place(c.id, c.account, c.clientID, state.Accepted, 999); got.Status != c.status || got.Code != c.code {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
	if got := p.place(id, 1, 1, state.Accepted, 1000); got.Code != state.Accepted {
		t.Errorf("after its time an id is not free: %+v", got)
	}
}
