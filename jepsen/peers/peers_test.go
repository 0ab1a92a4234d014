package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The members of the peers' clusters are processes of the program, and here of the test.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		if os.Args[1] == "floor" {
			m, err := readMachine(context.Background(), ".")
			fmt.Println(m.fdatasync, m.roundTrip, err)
		} else if err := run(context.Background(), os.Args[1:], os.Stdout, os.Stderr); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// Each peer is three processes that replicate the clients' puts.
func TestPeersReplicate(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	values, err := rows(16)
	if err != nil {
		t.Fatal(err)
	}
	for name, dial := range map[string]dialer{"etcd": dialEtcd, "raft": dialStore, "echo": dialStore} {
		t.Run(name, func(t *testing.T) {
			p := peer(name, "", self, []string{"member", name}, dial, values)
			if err := p.open(t.Context()); err != nil {
				t.Fatal(err)
			}
			defer p.close()
			var got rates
			for _, measured := range []time.Duration{300 * time.Millisecond, 3 * time.Second, 30 * time.Second} { // on a busy disk
				if got, err = p.run(t.Context(), 4, span{measured: measured}); err == nil {
					break
				}
				t.Logf("in %v: %v", measured, err)
			}
			if err != nil || got.perSecond <= 0 || got.p50 <= 0 || got.p99 < got.p50 {
				t.Errorf("%+v, %v", got, err)
			}
		})
	}
}

// A delayed command cannot sync or make a round trip faster than the delays allow.
func TestDelayed(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	probe := exec.CommandContext(t.Context(), "sh", "-c", "ip link set lo up && : <>/dev/net/tun")
	probe.SysProcAttr = ownNetwork()
	if out, failed := probe.CombinedOutput(); failed != nil {
		t.Skipf("needs network namespaces, iproute2 and /dev/net/tun: %v: %s", failed, out)
	}
	var out, complaint strings.Builder
	err = run(t.Context(), []string{"delayed", "-sync", "20ms", "-round-trip", "10ms", self, "floor"}, &out, &complaint)
	if err != nil {
		t.Fatal(err, complaint.String())
	}
	var sync, roundTrip float64
	if _, err := fmt.Sscan(out.String(), &sync, &roundTrip); err != nil || sync < 19.9 || roundTrip < 9.9 {
		t.Errorf("milliseconds of a sync and a round trip: %s (%v)", out.String(), err)
	}
	if err := run(t.Context(), []string{"delayed", "false"}, io.Discard, io.Discard); err == nil {
		t.Error("the command's failure was lost")
	}
}

// A topic that takes too long has fewer rounds, but at least one.
func TestBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget(10 * time.Second)
		n := 0
		for ; b.left(); n++ {
			if err := b.round(func() error { time.Sleep(4 * time.Second); return nil }); err != nil {
				t.Fatal(err)
			}
		}
		if n != 2 {
			t.Errorf("%d rounds of 4 s in 10 s", n)
		}
	})
}

// A figure is the median of the rounds. The report names a missing contender, and computes no ratio with it.
func TestReport(t *testing.T) {
	x := &result{name: "etcd", levels: []*series{{clients: 1, rounds: []rates{{perSecond: 9}, {perSecond: 1}, {perSecond: 4}}}}}
	if got := x.at(1).perSecond; got != 4 {
		t.Errorf("the median of 9, 1 and 4 is %v", got)
	}
	if x.at(64) != (rates{}) {
		t.Error("a level that was not measured has a figure")
	}
	r := &report{replication: &comparison{
		results: []*result{x, {name: "Holdfast", levels: []*series{{clients: 1, rounds: []rates{{perSecond: 8}}}}}},
		missing: []string{"dragonboat cannot be built here"},
	}}
	r.finish()
	var b strings.Builder
	if err := r.write(&b); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"| Holdfast | 1 | 8 | 2.00 |", "| Holdfast | 64 | 0 | - |", "- dragonboat cannot be built here"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, b.String())
		}
	}
	if err := run(t.Context(), []string{"-only", "weather"}, io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), "weather") {
		t.Errorf("an unknown topic: %v", err)
	}
}
