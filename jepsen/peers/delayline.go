package main

// The loop makes its system calls without Go's scheduler and timers, which cost more CPU time than the calls do, and
// round a short wait up to a millisecond.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// line takes events from a file descriptor and returns each of them after a fixed delay.
type line struct {
	fd    int
	delay time.Duration
	// take returns the next event, or nil if there is none; more says whether another call may follow at once.
	take    func() (event []byte, more bool, err error)
	release func(event []byte)
	held    []heldEvent // oldest first
}

type heldEvent struct {
	event []byte
	due   time.Time
}

// slack is how early an event may be released, so that it shares a wake-up with another.
const slack = 25 * time.Microsecond

// delay serves the lines until one fails.
func delay(lines ...*line) error {
	polled := make([]unix.PollFd, len(lines))
	for i, l := range lines {
		polled[i] = unix.PollFd{Fd: int32(l.fd), Events: unix.POLLIN}
	}
	for {
		wait := time.Second
		for _, l := range lines {
			for len(l.held) > 0 && time.Until(l.held[0].due) <= slack {
				l.release(l.held[0].event)
				l.held = l.held[1:]
			}
			if len(l.held) > 0 {
				wait = min(wait, time.Until(l.held[0].due))
			}
		}
		timeout := unix.NsecToTimespec(max(wait, 0).Nanoseconds())
		_, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&polled[0])), uintptr(len(polled)),
			uintptr(unsafe.Pointer(&timeout)), 0, 0, 0)
		if errno == unix.EINTR {
			continue
		} else if errno != 0 {
			return fmt.Errorf("wait for packets and syncs: %w", errno)
		}
		for i, l := range lines {
			if polled[i].Revents&unix.POLLIN == 0 {
				continue
			}
			if err := l.hold(); err != nil {
				return err
			}
		}
	}
}

// hold takes the events that are waiting.
func (l *line) hold() error {
	for {
		event, more, err := l.take()
		if event != nil {
			l.held = append(l.held, heldEvent{event, time.Now().Add(l.delay)})
		}
		if !more {
			return err
		}
	}
}

// withBuffer makes a system call whose arguments are a file descriptor, a buffer and its length.
func withBuffer(call uintptr, fd int, b []byte) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall(call, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	return int(n), errno
}

// routes sends everything that this namespace sends to the TUN device, and delivers what comes back from it.
const routes = `
[ -z "$(ip link show up)" ] || { echo "this network namespace is in use"; exit 1; }
ip link set lo up
ip link set delay mtu 65000 txqueuelen 10000 up
for setting in accept_local=1 route_localnet=1 rp_filter=0; do
	for device in all delay; do echo ${setting#*=} >/proc/sys/net/ipv4/conf/$device/${setting%=*}; done
done
ip route add 127.0.0.0/8 dev delay src 127.0.0.1 table 100
ip rule add priority 10 iif lo lookup 100
ip rule add priority 20 lookup local
ip rule delete priority 0
`

// divertPackets returns the line of this network namespace's IPv4 loopback packets.
func divertPackets(ctx context.Context, oneWay time.Duration) (*line, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	request, err := unix.NewIfreq("delay")
	if err != nil {
		return nil, err
	}
	// With the virtio header and this offload, nobody computes checksums, as on loopback.
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	err = errors.Join(unix.IoctlIfreq(fd, unix.TUNSETIFF, request),
		unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, unix.TUN_F_CSUM))
	if err != nil {
		return nil, fmt.Errorf("make a TUN device: %w", err)
	}
	if out, err := exec.CommandContext(ctx, "sh", "-ec", routes).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("route loopback through the TUN device (needs iproute2): %w: %s", err, out)
	}
	buffer := make([]byte, 1<<16)
	return &line{
		fd: fd, delay: oneWay,
		take: func() ([]byte, bool, error) {
			n, errno := withBuffer(unix.SYS_READ, fd, buffer)
			if errno == unix.EAGAIN {
				return nil, false, nil
			} else if errno != 0 {
				return nil, false, fmt.Errorf("read a packet: %w", errno)
			}
			return slices.Clone(buffer[:n]), true, nil
		},
		release: func(packet []byte) { _, _ = withBuffer(unix.SYS_WRITE, fd, packet) }, // TCP repeats a lost one
	}, nil
}

// divertSyncs returns the line of the fsync and fdatasync calls of this process and its future descendants. A released
// call continues into the kernel and syncs the real disk. No other system call leaves the kernel.
func divertSyncs(added time.Duration) (*line, error) {
	const jumpIfEqual, result = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the call's number
		{Code: jumpIfEqual, K: unix.SYS_FSYNC, Jt: 2},
		{Code: jumpIfEqual, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: result, K: unix.SECCOMP_RET_ALLOW},
		{Code: result, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	// Without WAIT_KILLABLE_RECV a signal, such as Go's preemption, would start the delay again.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV |
		unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return nil, fmt.Errorf("install the seccomp filter (needs Linux 5.19): %w", errno)
	}
	ioctl := func(request uintptr, b []byte) unix.Errno {
		_, _, failed := unix.RawSyscall(unix.SYS_IOCTL, fd, request, uintptr(unsafe.Pointer(&b[0])))
		return failed
	}
	// The sizes of struct seccomp_notif and seccomp_notif_resp. Both begin with the call's id; the latter ends with flags.
	const notification, response, id = 80, 24, 8
	return &line{
		fd: int(fd), delay: added,
		take: func() ([]byte, bool, error) { // one at a time, because the ioctl blocks
			b := make([]byte, notification)
			failed := ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, b)
			if failed == unix.ENOENT || failed == unix.EINTR { // the caller or this process got a signal
				return nil, false, nil
			} else if failed != 0 {
				return nil, false, fmt.Errorf("receive a sync: %w", failed)
			}
			return binary.NativeEndian.AppendUint32(append(b[:id], make([]byte, response-id-4)...),
				unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE), false, nil
		},
		release: func(answer []byte) {
			for ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, answer) == unix.EINTR { // after any other error the caller is dead
			}
		},
	}, nil
}
