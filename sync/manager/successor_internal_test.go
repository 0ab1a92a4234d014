package manager

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

func TestTheFenceWithAnL1ThatHangs(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	endpoint := quirk.Before(t, "")
	endpoint.With(quirk.Silent)
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{endpoint.URL}, ChainID: 1337, Timeout: time.Hour,
	})
	check(err)
	t.Cleanup(client.Close)
	signer, err := signer.NewKey(embedded.DevKey(0))
	check(err)
	_, m := newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"})
	m.l1 = &l1Reader{config: L1Config{Client: client}, contract: layer1.NewContract(client, [20]byte{})}
	f := newSuccessorFence(m.replica)
	check(f.board().Write(t.Context(), signer, [16]byte{1}, layer1.Block{Number: 10}))
	if why := f.refusal(); why != "" {
		t.Fatalf("without a successor: %s", why)
	}

	check(f.board().Write(t.Context(), signer, [16]byte{2}, layer1.Block{Number: 11}))
	f.fromArchive.Load().asked = time.Now().Add(-maxLookAge)
	if f.refusal() == "" {
		t.Fatal("a process that was suspended does not look again")
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if f.readArchive(ended, time.Hour); f.fromArchive.Load().err == nil || f.refusal() == "" {
		t.Fatalf("after a failed reading: %+v", f.fromArchive.Load())
	}
	check(f.board().Archive.Remove(t.Context(), f.board().Name([16]byte{2})))
	if f.readArchive(t.Context(), time.Hour); f.refusal() != "" {
		t.Error("a notice counts after an operator has removed it")
	}
}

// After a power cut L1 may come up a moment after the replica, which takes orders until it has an answer.
func TestTheFenceAsksOftenUntilL1Answers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refuse := func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
		client, err := layer1.NewClient(layer1.ClientConfig{
			Endpoints: []string{"http://127.0.0.1"}, ChainID: 1337, Transport: &http.Transport{DialContext: refuse},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		_, m := newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"})
		m.l1 = &l1Reader{
			config:   L1Config{Client: client, PollInterval: time.Minute},
			contract: layer1.NewContract(client, [20]byte{}),
		}
		f, began := newSuccessorFence(m.replica), time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), maxLookInterval/2)
		defer cancel()
		if f.watch(ctx); !f.fromL1.Load().asked.After(began) {
			t.Error("L1 was asked only once")
		}
	})
}

func TestAnotherHaltDoesNotEndTheRefusal(t *testing.T) {
	l, m := newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"})
	f, look := newSuccessorFence(m.replica), &l1Look{}
	look.seen.State.Lineage, look.seen.Block.Number = [16]byte{2}, 10
	f.fromL1.Store(look)
	l.apply(command.TypeCursor, cursor.Append(nil, halting(cursor.ScopeAnchoring, cursor.HaltSuperseded, "why")))
	for _, kind := range []cursor.HaltKind{cursor.HaltOperator, cursor.HaltSuperseded} {
		l.apply(command.TypeCursor, cursor.Append(nil, halting(bothScopes, kind, "why")))
		if why := f.evidence(); why == "" != (kind == cursor.HaltSuperseded) {
			t.Errorf("with the halts %+v, the refusal is %q", l.m.Cursor().Halts(), why)
		}
	}
}
