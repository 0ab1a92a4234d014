package devnet

import (
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"syscall"

	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

const (
	// DefaultBasePort gives the replicas the ports that a default configuration and the manual's examples have.
	DefaultBasePort = 7000
	// FreePorts is the value of Options.BasePort that leaves the default ports to others.
	FreePorts = -1

	maxBasePort   = 65000
	defaultL1Port = 8545
	// socketStride is the distance between a replica's ports for Raft, RPC and HTTP, as in `holdfast init`.
	socketStride = 100
)

// wantsDefaultPorts reports whether the run takes the default ports if they are free.
func (o *Options) wantsDefaultPorts() bool {
	return o.BasePort == DefaultBasePort || o.BasePort == 0 && o.Ready != nil
}

// listen opens the sockets of all members: at the base port that the options name, or else at the default ports, or
// else at free ones.
func (r *replicas) listen(defaultBase int) error {
	if base := r.options.BasePort; base > 0 {
		if err := r.listenAt(base); err != nil {
			return fmt.Errorf("--base-port %d: %w; choose another one, or 0 for free ports", base, err)
		}
		return nil
	}
	if r.options.wantsDefaultPorts() {
		if r.displaced = r.listenAt(defaultBase); r.displaced == nil {
			return nil
		}
	}
	base, release, err := loopback.Block()
	if err != nil {
		return err
	}
	r.held.atClose(release)
	return r.listenAt(base)
}

// listenAt opens all sockets or none, because a list of endpoints must never mix two clusters.
//
// The TCP ports of a replica are free while its process is down. So that no other devnet takes them meanwhile, a devnet
// first takes the UDP port with the number of its first RPC port, and holds it until it ends.
func (r *replicas) listenAt(base int) error {
	first := base + socketStride + 1
	reserved, err := net.ListenPacket("udp", localAddress(first))
	if err != nil {
		return portError(first, err)
	}
	opened := closers{reserved.Close}
	sockets := make([][3]net.Listener, len(r.members))
	for i := range sockets {
		for s := range sockets[i] {
			port := base + socketStride*s + i + 1
			if port > math.MaxUint16 { // the conformance kit takes any base port with room for its first replica
				port = 0
			}
			if sockets[i][s], err = net.Listen("tcp", localAddress(port)); err != nil {
				return errors.Join(portError(port, err), opened.close())
			}
			opened.atClose(sockets[i][s].Close)
		}
	}
	for i, m := range r.members {
		m.sockets = sockets[i]
	}
	r.held.atClose(reserved.Close)
	return nil
}

func localAddress(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func portError(port int, err error) error {
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("port %d is in use", port)
	}
	return err
}
