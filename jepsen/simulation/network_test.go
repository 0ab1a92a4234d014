package simulation

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Whenever its sender loses power, a connection delivers a prefix of what was written, as TCP does.
func TestAConnectionHasNoGaps(t *testing.T) {
	const sent = "abcd"
	lengths := map[int]bool{}
	for healed := time.Duration(0); healed < 3*retransmission; healed += retransmission / 8 {
		synctest.Test(t, func(t *testing.T) {
			s := &simulation{trace: &trace{}, net: newNetwork(newRandom(1)), outside: &process{}}
			power, powerOff := context.WithCancel(t.Context())
			from, to := &process{sim: s, replica: &replica{}, off: power.Done()}, &process{sim: s, replica: &replica{}}
			sender, in := net.Pipe()
			out, receiver := net.Pipe()
			s.net.isolate(from.replica)
			time.AfterFunc(healed, func() { s.net.rejoin(from.replica) })
			go link{s.net, from, to, time.Now()}.relay(in, out, from, to)
			go func() {
				for i := range sent {
					_, _ = sender.Write([]byte{sent[i]})
					time.Sleep(retransmission / 5)
				}
				powerOff()
				_ = sender.Close()
			}()
			got, err := io.ReadAll(receiver)
			if lengths[len(got)] = true; err != nil || !strings.HasPrefix(sent, string(got)) {
				t.Errorf("the link heals after %v, and delivers %q of %q: %v", healed, got, sent, err)
			}
		})
	}
	if !lengths[0] || !lengths[len(sent)] {
		t.Errorf("the lengths delivered are %v; want nothing and everything among them", lengths)
	}
}
