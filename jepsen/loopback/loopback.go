package loopback

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync/atomic"
	"time"
)

const (
	lowest, highest = 20_000, 32_000
	attempts        = 200
	// reservation is how long a port is given to no other caller. It outlasts a test.
	reservation = 5 * time.Minute

	// The blocks end below 17,000. The clusters that were recorded of the releases can only start on their own ports, from
	// there to 19,000, and their checks run next to other tests.
	firstBlock, blocks = 10_000, 115
)

// blockOffsets are the places of ports in a block: those that `holdfast init --base-port` gives to Raft, RPC and HTTP, and one
// more for a relay in front of a replica.
var blockOffsets = [...]int{0, 50, 100, 200}

// Listen takes a free port of 127.0.0.1, chosen at random. For five minutes no other caller on the machine gets that port,
// also while the listener is closed: the UDP port of the same number stands for it. Listen may be called concurrently.
func Listen() (l net.Listener, err error) {
	for range attempts {
		addr := local(lowest + rand.IntN(highest-lowest))
		var reserved net.PacketConn
		if reserved, err = net.ListenPacket("udp", addr); err != nil {
			continue
		}
		if l, err = net.Listen("tcp", addr); err == nil {
			time.AfterFunc(reservation, func() { _ = reserved.Close() })
			return l, nil
		}
		_ = reserved.Close()
	}
	return nil, fmt.Errorf("take a free port: %w", err)
}

// Block reserves ports for a cluster of up to nine processes: base+1 to base+9, and as many from base+50, base+100 and
// base+200 on. Until release, no other caller on the machine gets one of them from this package, so the processes may be
// killed and started again while other tests run.
func Block() (base int, release func() error, err error) {
	for _, n := range rand.Perm(blocks) {
		base = firstBlock + 300*(n/5) + 10*(n%5)
		reserved, taken := net.Listen("tcp", local(base))
		if taken != nil {
			continue
		}
		if blockIsFree(base) {
			return base, reserved.Close, nil
		}
		_ = reserved.Close()
	}
	return 0, nil, fmt.Errorf("reserve ports for a cluster: other programs listen in each of the %d blocks from %d on", blocks, firstBlock)
}

var hosts atomic.Uint32 // that OwnHost has given out

// OwnHost returns a loopback address that no other caller has, if the system has several, and otherwise 127.0.0.1. Outgoing
// connections do not come from it, so any of its ports stays free for as long as its server is down.
func OwnHost() string {
	pid, n := os.Getpid(), hosts.Add(1)
	host := net.IPv4(127, byte(1+pid>>8%128), byte(pid), byte(1+n%254)).String()
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return "127.0.0.1"
	}
	_ = l.Close() // it only showed that the address exists
	return host
}

func blockIsFree(base int) bool {
	for _, offset := range blockOffsets {
		for i := 1; i <= 9; i++ {
			l, err := net.Listen("tcp", local(base+offset+i))
			if err != nil {
				return false
			}
			_ = l.Close()
		}
	}
	return true
}

func local(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
