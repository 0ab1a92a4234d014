package published_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
)

const magic = "HFCP\x00\x01"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func sealed(t *tree.Tree) *tree.View {
	version, _ := t.Seal()
	return must(t.View(version))
}

// exchange returns a state with so many accounts of one random balance each, and the transitions of more.
func exchange(accounts uint64, more ...command.Transition) *tree.View {
	t, random := tree.New(tree.Options{}), rand.NewChaCha8([32]byte{})
	store := state.NewTreeStore(t, state.NewMapIndex())
	apply := func(ts ...command.Transition) {
		for i := range ts {
			var r state.Receipt
			if state.Version2.Apply(store, &ts[i], &r, nil); r.Code != state.Accepted {
				panic(r.Code)
			}
		}
	}
	apply(command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: 9})
	for id := uint64(1); id <= accounts; id++ {
		var address command.Address
		must(random.Read(address[:]))
		apply(command.Transition{Kind: command.ImportAccount, Account: id, Address: address},
			command.Transition{Kind: command.ImportBalance, Account: id, Asset: 1, Amount: 100 + random.Uint64()>>28})
	}
	apply(more...)
	return sealed(t)
}

// specimen returns a state with four withdrawals, of which batch 2 has the middle two.
func specimen() (published.Head, *tree.View) {
	var ts []command.Transition
	var ws []batch.Withdrawal
	for i := range uint64(4) {
		to := command.Address{9}
		ts = append(ts, command.Transition{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 1 + i, Address: to})
		ws = append(ws, batch.Withdrawal{Index: i, Asset: 1, Amount: 1 + i, Address: to})
	}
	view := exchange(3, ts...)
	header := func(n uint64) batch.Header {
		return batch.Header{
			Lineage: [16]byte{1}, Number: n, ParentHash: [32]byte{1}, PostRoot: view.Root(), ProgramVersion: 2,
			PayloadKind: batch.PayloadTransitions, Transitions: 2, FirstSequence: 1, LastSequence: 2,
			WithdrawalsRoot: batch.WithdrawalsRoot(ws[1:3]),
		}
	}
	return published.Head{Header: header(3), Spans: []published.Span{{Header: header(2), First: 1, Count: 2}}}, view
}

// forge packs a checkpoint without the checks of Pack.
func forge(head published.Head, records []byte) []byte {
	content := append(head.Header.Append(published.AppendSpans(nil, head.Spans)), records...)
	return must(zstd.NewWriter(nil, zstd.WithWindowSize(1<<20))).EncodeAll(content, []byte(magic))
}

func recordsOf(view *tree.View) []byte {
	var out bytes.Buffer
	must(view.WriteTo(&out))
	return out.Bytes()
}

func check(in io.Reader, n uint64, root [32]byte) (uint64, error) {
	r, err := published.Open(in, n)
	if err != nil {
		return 0, err
	}
	return r.Check(root)
}

func TestRootIsTheTrees(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		records := tree.New(tree.Options{})
		few := rapid.SampledFrom([]byte{0, 1, 0x80, 0xFF}) // so that keys share long prefixes
		for range rapid.IntRange(0, 60).Draw(t, "records") {
			key := append([]byte{0xF0}, rapid.SliceOfN(few, 0, 30).Draw(t, "key")...)
			_ = records.Put(key, rapid.SliceOfN(rapid.Byte(), 0, 30).Draw(t, "value")) // it refuses a prefix of a key
		}
		view := sealed(records)
		packed, err := published.Pack(published.Head{}, view) // compares the two roots
		if err != nil {
			t.Fatal(err)
		}
		if _, err = check(bytes.NewReader(packed), 0, [32]byte{1}); !errors.Is(err, published.ErrFalse) {
			t.Fatalf("under another root: %v", err)
		}
	})
}

func TestFalseCheckpoints(t *testing.T) {
	head, view := specimen()
	good, records := must(published.Pack(head, view)), recordsOf(view)
	if n, err := check(bytes.NewReader(good), 3, view.Root()); n != 4 || err != nil {
		t.Fatalf("%d withdrawals, %v", n, err)
	}
	with := func(edit func(*published.Span)) []byte {
		span := head.Spans[0]
		edit(&span)
		return forge(published.Head{Header: head.Header, Spans: []published.Span{span}}, records)
	}
	earlier := head
	earlier.Header.Number = 2
	for says, packed := range map[string][]byte{
		"begins with":          append([]byte("HFCP\x00\x02"), good[6:]...),
		"unexpected EOF":       good[:len(good)/2],
		"have the root":        forge(published.Head{Header: head.Header}, recordsOf(exchange(4))),
		"is of batch 2":        forge(earlier, records),
		"later batch 4":        with(func(s *published.Span) { s.Header.Number = 4 }),
		"not those of":         with(func(s *published.Span) { s.First = 0 }),
		"other withdrawals":    with(func(s *published.Span) { s.First = 3 }),
		"has 3 withdrawals":    with(func(s *published.Span) { s.Count = 3 }),
		"has 0 withdrawals":    with(func(s *published.Span) { s.Count = 0 }),
		"span 1 has":           forge(published.Head{Header: head.Header, Spans: append(head.Spans, head.Spans...)}, records),
		"and the limit is":     must(zstd.NewWriter(nil)).EncodeAll([]byte{0xFF, 0, 0, 0}, []byte(magic)),
		"it begins with \"\\x": nil,
	} {
		_, err := check(bytes.NewReader(packed), 3, view.Root())
		if !errors.Is(err, published.ErrFalse) || !strings.Contains(err.Error(), says) {
			t.Errorf("%v; want %q", err, says)
		}
	}
}

func TestContentMayNotOutgrowItsPrice(t *testing.T) {
	head, _ := specimen()
	r := must(published.Open(bytes.NewReader(forge(head, make([]byte, 64<<20))), 3))
	if n, err := io.Copy(io.Discard, r.Records); n > 5<<20 || err == nil {
		t.Errorf("%d bytes were unpacked: %v", n, err)
	}
}

// A checkpoint must not count as false because an endpoint has failed.
func TestErrorOfTheSourceIsNoVerdict(t *testing.T) {
	head, view := specimen()
	good, down := must(published.Pack(head, view)), errors.New("down")
	for _, n := range []int{0, 8, len(good) / 2} {
		_, err := check(io.MultiReader(bytes.NewReader(good[:n]), iotest.ErrReader(down)), 3, view.Root())
		if !errors.Is(err, down) || errors.Is(err, published.ErrFalse) {
			t.Errorf("after %d bytes: %v", n, err)
		}
	}
}

// The fuzzer changes the content, because nearly every change of packed bytes would stop at their checksum.
func FuzzCheck(f *testing.F) {
	head, view := specimen()
	f.Add(append(head.Header.Append(published.AppendSpans(nil, head.Spans)), recordsOf(view)...))
	z := must(zstd.NewWriter(nil, zstd.WithWindowSize(1<<20)))
	f.Fuzz(func(t *testing.T, content []byte) {
		packed := z.EncodeAll(content, []byte(magic))
		if _, err := check(bytes.NewReader(packed), 3, view.Root()); errors.Is(err, published.ErrFalse) {
			return
		}
		loaded := tree.New(tree.Options{})
		if err := loaded.Load(must(published.Open(bytes.NewReader(packed), 3)).Records); err != nil ||
			loaded.Root() != view.Root() {
			t.Fatalf("records pass that do not give the state: %v", err)
		}
	})
}

// BenchmarkMillion checks a checkpoint of a million records: accounts with random addresses, each with one balance.
func BenchmarkMillion(b *testing.B) {
	view := exchange(500_000)
	packed := must(published.Pack(published.Head{}, view))
	b.ReportAllocs()
	for b.Loop() {
		must(check(bytes.NewReader(packed), 0, view.Root()))
	}
	b.ReportMetric(float64(view.Len()), "records")
	b.ReportMetric(float64(len(packed)), "packed-bytes")
}
