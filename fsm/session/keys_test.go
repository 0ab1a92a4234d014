package session_test

import (
	"bytes"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

const dayMs = 24 * 60 * 60 * 1000

// once submits a transition of a size with a key, and executes it with these fills if the table lets it through.
func once(t *session.Table, caller, key string, size uint64, now int64, fills []state.Fill) session.Receipt {
	s := &command.Submission{Key: session.NewKey(caller, key), Transition: submission(0, size).Transition}
	r, execute := t.Check(s, now)
	if execute {
		r.Status, r.TimeMs, r.Order, r.Fills = session.Executed, now, size, fills
		t.RecordKeyed(r, s, now)
	}
	return r
}

// Within its stated time a key gets its first receipt, whatever other callers do, also in a table that was loaded from
// a capture. After the expiry it is a new key.
func TestKeysAgainstAModel(t *testing.T) {
	const longKept = 2
	limits := session.Limits{MaxInFlight: 1, MaxSessions: 2 * longKept, ExpiryMs: 3 * session.MinKeyMs, Owners: true}
	type use struct {
		key   string
		ms    int64
		first session.Receipt
	}
	rapid.Check(t, func(rt *rapid.T) {
		table, twin, now := session.New(limits), session.New(limits), int64(1)
		uses := map[string][]use{}  // of each caller, by last use
		atRisk := map[string]bool{} // callers' keys that were not among their newest after the shortest time
		for range 60 {
			now += rapid.SampledFrom([]int64{0, 0, 1, session.MinKeyMs / 2, session.MinKeyMs}).Draw(rt, "pause")
			caller, key := fmt.Sprint(rapid.IntRange(0, 1).Draw(rt, "caller")), fmt.Sprint(rapid.IntRange(0, 4).Draw(rt, "key"))
			size := rapid.Uint64Range(1, 2).Draw(rt, "size")
			for who, list := range uses {
				for _, u := range list {
					atRisk[who+u.key] = atRisk[who+u.key] || len(list) > longKept && now-u.ms > session.MinKeyMs
					list = list[1:]
				}
			}
			fills := []state.Fill{{Maker: size, MakerClientID: uint64(now)}}
			got := once(table, caller, key, size, now, fills)
			if other := once(twin, caller, key, size, now, fills); !reflect.DeepEqual(got, other) {
				rt.Fatalf("%+v, but after captures %+v", got, other)
			}
			i := slices.IndexFunc(uses[caller], func(u use) bool { return u.key == key })
			u := use{key, now, got}
			switch {
			case i < 0 || now-uses[caller][i].ms > limits.ExpiryMs:
				if got.Status != session.Executed {
					rt.Fatalf("a new key: %+v", got)
				}
			case got.Status != session.Executed || !atRisk[caller+key]:
				u.first = uses[caller][i].first
				want := u.first
				if want.Status = session.Duplicate; !reflect.DeepEqual(table.Receipt(want.Session, want.Sequence), want) {
					rt.Fatalf("the receipt of %+v is not found by its number", want)
				}
				if want.Order != size {
					want = session.Receipt{Session: want.Session, Status: session.Conflict}
				}
				if !reflect.DeepEqual(got, want) {
					rt.Fatalf("a kept key: %+v, want %+v", got, want)
				}
			}
			uses[caller] = append(slices.DeleteFunc(uses[caller], func(u use) bool { return u.key == key }), u)
			atRisk[caller+key] = false
			if rapid.Bool().Draw(rt, "seal") {
				table.Sweep(now)
				twin.Sweep(now)
			}
			var err error
			if twin, err = load(recordList(rt, twin.Capture())); err != nil {
				rt.Fatal(err)
			}
			if twin.SetLimits(limits); twin.Digest() != table.Digest() || twin.Keyed() != table.Keyed() {
				rt.Fatal("the loaded table differs")
			}
		}
	})
}

// A caller at its limit is refused, and neither loses a key nor costs another caller one. It is served again when its
// keys have had their shortest time, and the table shrinks.
func TestBusyCallerIsRefused(t *testing.T) {
	const each = 1 << 10 // a key and its fills
	table, fills := session.New(session.Limits{MaxSessions: 8, ExpiryMs: dayMs, Owners: true}), make([]state.Fill, each-1)
	expect := func(want session.Status, caller, key string, now int64) {
		t.Helper()
		if got := once(table, caller, key, 1, now, fills); got.Status != want {
			t.Fatalf("key %q of %s at %d: %s, want %s", key, caller, now, got.Status, want)
		}
	}
	expect(session.Executed, "slow", "0", 1)
	for i := range session.MaxKeyedOfCaller / each {
		expect(session.Executed, "busy", fmt.Sprint(i), 1)
	}
	now := int64(1 + session.MinKeyMs)
	expect(session.WindowFull, "busy", "more", now)
	expect(session.Duplicate, "busy", "0", now)
	expect(session.Executed, "busy", "", now) // needs no capacity
	expect(session.Executed, "slow", "1", now)
	expect(session.Executed, "busy", "more", now+1)
	if table.Sweep(now + 1); table.Keyed() != (2+4)*each {
		t.Errorf("%d keys are kept, want both of one caller and four of the other", table.Keyed()/each)
	}
	expect(session.Duplicate, "slow", "0", 1+dayMs)
	if table.Sweep(3 * dayMs); table.Keyed() != 0 {
		t.Errorf("%d are kept after the expiry", table.Keyed())
	}
}

// A capture keeps its moment while repetitions, which leave gaps behind the oldest key, reorder the table.
func TestCaptureOfKeysStays(t *testing.T) {
	table := session.New(session.Limits{MaxSessions: 8, ExpiryMs: dayMs})
	for _, key := range []string{"a", "b", "c"} {
		once(table, "x", key, 1, 1, nil)
	}
	capture := table.Capture()
	before := records(t, capture)
	for i := range int64(20) {
		if got := once(table, "x", []string{"b", "c"}[i%2], 1, 2+i, nil); got.Status != session.Duplicate {
			t.Fatalf("repetition %d: %s", i, got.Status)
		}
	}
	if !bytes.Equal(records(t, capture), before) {
		t.Error("the capture has changed")
	}
	if table.Sweep(dayMs + 21); table.Keyed() != 1 || once(table, "x", "c", 1, dayMs+21, nil).Status != session.Duplicate {
		t.Errorf("%d keys are kept, want the one that was used last", table.Keyed())
	}
}

func TestLoaderRefusesBadKeys(t *testing.T) {
	table := session.New(limits)
	once(table, "a", "1", 1, 1, nil)
	once(table, "a", "2", 1, 2, nil)
	list := recordList(t, table.Capture())
	own, head, first, second := list[0], list[1], list[2], list[3]
	for name, bad := range map[string][][]byte{
		"twice":            {own, head, first, first},
		"out of order":     {own, head, second, first},
		"without a head":   {own, first},
		"cut off":          {own, head, first[:len(first)-1]},
		"a number to come": {own, append(bytes.Clone(head[:len(head)-1]), 1), second},
	} {
		if _, err := load(bad); err == nil {
			t.Errorf("%s: loaded", name)
		}
	}
}

// BenchmarkKeys keeps keys at 1,000 a second of log time, and reports the table's size in the steady state.
func BenchmarkKeys(b *testing.B) {
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	before := heap()
	table, now := session.New(session.Limits{MaxSessions: 1 << 16, ExpiryMs: dayMs, Owners: true}), int64(1<<40)
	for b.Loop() {
		if now++; once(table, "a", fmt.Sprint(now), 1<<20, now, nil).Status != session.Executed {
			b.Fatal("refused")
		}
	}
	b.ReportMetric((heap()-before)/1e6, "heap-MB")
	began := time.Now()
	capture := table.Capture()
	b.ReportMetric(time.Since(began).Seconds()*1000, "capture-ms")
	b.ReportMetric(float64(len(records(b, capture)))/1e6, "snapshot-MB")
	b.ReportMetric(float64(table.Keyed()), "keys")
}
