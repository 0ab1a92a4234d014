package devnet

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// listenThree opens the sockets of three replicas, with base in the place of the default base port.
func listenThree(t *testing.T, o Options, base int) (*replicas, error) {
	t.Helper()
	r := &replicas{options: o, members: []*member{{}, {}, {}}}
	t.Cleanup(func() { _ = r.close() })
	return r, r.listen(base)
}

func TestDefaultPortsGoToOneDevnet(t *testing.T) {
	base, release, err := loopback.Block()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = release() }()
	watched := Options{Ready: func(*Opening) {}}
	expect := func(name string, o Options, wantDefault bool, displaced string) *replicas {
		t.Helper()
		r, failed := listenThree(t, o, base)
		if failed != nil {
			t.Fatalf("%s: %v", name, failed)
		}
		for i, m := range r.members {
			for s, l := range m.sockets {
				if (l.Addr().String() == localAddress(base+100*s+i+1)) != wantDefault {
					t.Errorf("%s: socket %d of replica %d is at %s, with base port %d", name, s, i+1, l.Addr(), base)
				}
			}
		}
		if got := fmt.Sprint(r.displaced); got != displaced {
			t.Errorf("%s: displaced by %q, want %q", name, got, displaced)
		}
		return r
	}
	expect("a drill", Options{}, false, "<nil>")
	expect("free ports", Options{Ready: watched.Ready, BasePort: FreePorts}, false, "<nil>")

	other, err := net.Listen("tcp", localAddress(base+203))
	if err != nil {
		t.Fatal(err)
	}
	expect("one busy port", watched, false, fmt.Sprintf("port %d is in use", base+203))
	_ = other.Close()

	first := expect("the first devnet", watched, true, "<nil>")
	for _, m := range first.members { // as if all its replicas were down
		for _, l := range m.sockets {
			_ = l.Close()
		}
	}
	inUse := fmt.Sprintf("port %d is in use", base+101)
	expect("the second devnet", watched, false, inUse)
	if _, err = listenThree(t, Options{BasePort: base}, 0); err == nil || !strings.Contains(err.Error(), inUse) {
		t.Errorf("a base port that was asked for and is busy: %v", err)
	}
}

func TestTheHighestBasePortFixesTheFirstReplica(t *testing.T) {
	r, err := listenThree(t, Options{BasePort: 65334}, DefaultBasePort)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.members[0].sockets[2].Addr().String(); got != localAddress(65535) {
		t.Errorf("its HTTP address is %s", got)
	}
}
