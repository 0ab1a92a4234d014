package tree

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"testing"

	"pgregory.net/rapid"
)

// records is a Tree or a Partial.
type records interface {
	Get(key []byte) ([]byte, bool, error)
	First(prefix []byte) ([]byte, []byte, bool, error)
	Next(prefix, after []byte) ([]byte, []byte, bool, error)
	Ascend(prefix, from []byte, fn func(key, value []byte) bool) error
	Put(key, value []byte) error
	Delete(key []byte) (bool, error)
	Root() Hash
}

// genCall draws a read or a change, which returns its answer as text. Often it is about a record of m, which it may restore.
func genCall(r *rapid.T, m twin) func(x records) (string, error) {
	k, v, p := genKey(r), genValue(r), genKey(r)
	p = p[:rapid.IntRange(0, len(p)).Draw(r, "prefix")]
	if known := rapid.IntRange(0, 2).Draw(r, "known"); known > 0 && len(m) > 0 {
		if k = []byte(rapid.SampledFrom(m.keys()).Draw(r, "record")); known == 2 {
			v = []byte(m[string(k)])
		}
	}
	show := func(k, v []byte, ok bool, err error) (string, error) { return fmt.Sprintf("%x %x %v", k, v, ok), err }
	return rapid.SampledFrom([]func(x records) (string, error){
		func(x records) (string, error) { return "", x.Put(k, v) },
		func(x records) (string, error) { ok, err := x.Delete(k); return show(nil, nil, ok, err) },
		func(x records) (string, error) { got, ok, err := x.Get(k); return show(nil, got, ok, err) },
		func(x records) (string, error) { return show(x.First(p)) },
		func(x records) (string, error) { return show(x.Next(p, k)) },
		func(x records) (out string, err error) {
			err = x.Ascend(p, k, func(k, v []byte) bool { out += fmt.Sprintf("%x=%x ", k, v); return len(out) < 100 })
			return out, err
		},
		func(x records) (string, error) { return fmt.Sprintf("%x", x.Root()), nil },
	}).Draw(r, "call")
}

// A guest with the recorded witness gets every answer, the root and the diff that the fork got.
// Beyond the witness it gets ErrPruned or the right answer, never a wrong one.
func TestForkAndWitness(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		x, m := randomTree(r)
		view := sealed(r, x)
		defer view.Close()
		fork := view.Fork(Options{})
		calls := make([]func(records) (string, error), rapid.IntRange(0, 30).Draw(r, "calls"))
		want := make([]string, len(calls))
		for i := range calls {
			calls[i] = genCall(r, m)
			want[i], _ = calls[i](x) // the writer goes on, which the fork must not see
			if got, err := calls[i](fork); err != nil || got != want[i] {
				r.Fatalf("fork, call %d: %q %v, want %q", i, got, err, want[i])
			}
		}
		witness := fork.Witness()
		if fork.Root() != x.Root() || !bytes.Equal(fork.Witness(), witness) {
			r.Fatal("the fork has another root, or hashing resolved something")
		}
		checkSlots(r, fork)
		guest, root, err := FromWitness(witness, nil)
		if err != nil || root != view.Root() {
			r.Fatalf("witness: %v", err)
		}
		for i, call := range calls {
			if got, err := call(guest); err != nil || got != want[i] {
				r.Fatalf("guest, call %d: %q %v, want %q", i, got, err, want[i])
			}
		}
		for range 10 {
			call := genCall(r, m)
			if got, err := call(guest); !errors.Is(err, ErrPruned) {
				if want, _ := call(x); err != nil || got != want {
					r.Fatalf("beyond the witness: %q %v, want %q", got, err, want)
				}
			}
		}
		checkChanges(r, guest, view, sealed(r, x))
	})
}

func checkChanges(r *rapid.T, p *Partial, from, to *View) {
	var want []Change
	err := Diff(from, to, func(key, _, after []byte) error {
		want = append(want, Change{Key: key, Value: after, Delete: after == nil})
		return nil
	})
	if got := p.Changes(); err != nil || fmt.Sprint(got) != fmt.Sprint(want) || p.Root() != to.Root() {
		r.Fatalf("changes %v to root %x, want %v to %x (%v)", got, p.Root(), want, to.Root(), err)
	}
}

// A fork can roll back to its pre-version, and the diff it made is the diff.
func TestForkRollbackAndDiff(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		x, m := randomTree(r)
		view := sealed(r, x)
		fork := view.Fork(Options{})
		after := maps.Clone(m)
		for range 5 {
			k, v := genKey(r), genValue(r)
			if err := fork.Put(k, v); err != nil {
				r.Fatal(err)
			}
			after[string(k)] = string(v)
		}
		v := sealed(r, fork)
		base, err := fork.View(baseVersion)
		if err != nil {
			r.Fatal(err)
		}
		checkDiff(r, base, v, m, after)
		checkDiff(r, view, v, m, after)
		v.Close()
		base.Close()
		if err := fork.Rollback(baseVersion); err != nil {
			r.Fatal(err)
		}
		checkAgainst(r, fork, m, nil, nil)
		checkSlots(r, fork)
	})
}

func TestWitnessOfNothing(t *testing.T) {
	x := New(Options{})
	empty := sealed(t, x)
	if w := empty.Fork(Options{}).Witness(); w == nil || len(w) != 0 {
		t.Fatalf("witness of the empty tree: %x", w)
	}
	guest, root, err := FromWitness(nil, nil)
	if err != nil || root != (Hash{}) {
		t.Fatal(root, err)
	}
	if err = guest.Put([]byte("k"), nil); err != nil || guest.Root() == (Hash{}) {
		t.Fatal(err)
	}
	if err = x.Put([]byte("k"), nil); err != nil {
		t.Fatal(err)
	}
	full := sealed(t, x)
	w := full.Fork(Options{}).Witness()
	if want := full.Root(); !bytes.Equal(w, want[:]) {
		t.Fatalf("untouched fork: %x", w)
	}
	guest, root, err = FromWitness(w, nil)
	if err != nil || root != full.Root() {
		t.Fatal(root, err)
	}
	for name, f := range map[string]func() error{
		"Get":    func() error { _, _, err := guest.Get([]byte("k")); return err },
		"Put":    func() error { return guest.Put([]byte("k"), nil) },
		"Delete": func() error { _, err := guest.Delete([]byte("k")); return err },
		"First":  func() error { _, _, _, err := guest.First(nil); return err },
		"Next":   func() error { _, _, _, err := guest.Next(nil, []byte("a")); return err },
		"Ascend": func() error { return guest.Ascend(nil, nil, func(_, _ []byte) bool { return true }) },
	} {
		if err := f(); !errors.Is(err, ErrPruned) {
			t.Errorf("%s of an unknown subtree: %v", name, err)
		}
	}
	if guest.Root() != full.Root() {
		t.Error("a refused change has changed the root")
	}
}
