package setup

import (
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// Init puts all replicas on one host with different ports, or each on its own host with the same ports.

// validateHosts accepts one host, or one for each replica together with an archive that all of them reach.
func (f *Options) validateHosts() error {
	hosts, seen := f.hosts(), map[string]bool{}
	for _, host := range hosts {
		if host == "" || seen[host] {
			return exitcode.Usagef("--host is %q; it must name each host once", f.Host)
		}
		seen[host] = true
	}
	switch {
	case len(hosts) != 1 && len(hosts) != f.Replicas:
		return exitcode.Usagef("--host names %d hosts for %d replicas; give one, or one for each",
			len(hosts), f.Replicas)
	case len(hosts) > 1 && f.Archive == "":
		return exitcode.Usagef("replicas on several hosts share an archive: name with --archive a bucket's URL, or a directory that all of them mount")
	}
	return nil
}

// sharedArchive returns the value of da.archive. It is empty for the default, which only a single replica may have.
func (f *Options) sharedArchive(dir string) (string, error) {
	switch {
	case strings.Contains(f.Archive, ":"): // a URL
		return f.Archive, nil
	case f.Archive != "":
		return filepath.Abs(f.Archive)
	case f.Replicas > 1 || f.L1 != "" || f.Book != "":
		return filepath.Join(dir, "archive"), nil
	}
	return "", nil
}

func (f *Options) hosts() []string { return strings.Split(f.Host, ",") }

// hostOf returns the host of replica i.
func (f *Options) hostOf(i int) string {
	hosts := f.hosts()
	return hosts[min(i, len(hosts)-1)]
}

// OffLoopback reports whether other machines may reach one of the replicas.
func (f *Options) OffLoopback() bool { return slices.ContainsFunc(f.hosts(), offLoopback) }

func offLoopback(host string) bool { return !cluster.IsLoopback(net.JoinHostPort(host, "0")) }

// addr returns the address at which the others reach replica i.
func (f *Options) addr(offset, i int) string {
	port := f.BasePort + offset + i + 1
	if len(f.hosts()) > 1 {
		port = f.BasePort + offset + 1
	}
	return net.JoinHostPort(f.hostOf(i), strconv.Itoa(port))
}

// bind makes replica i listen at its address. If the host is given by name, the replica listens on all its addresses,
// because the name may resolve to another address on the host itself than elsewhere.
func (f *Options) bind(c *config.Config, i int) {
	c.Raft.Bind, c.RPC.Bind, c.HTTP.Bind = f.addr(0, i), f.addr(100, i), f.addr(200, i)
	if host := f.hostOf(i); host == "localhost" || net.ParseIP(host) != nil {
		return
	}
	c.Raft.Advertise, c.RPC.Advertise = c.Raft.Bind, c.RPC.Bind
	for _, address := range []*string{&c.Raft.Bind, &c.RPC.Bind, &c.HTTP.Bind} {
		_, port, _ := net.SplitHostPort(*address) // joined by addr
		*address = net.JoinHostPort("", port)
	}
}

func (f *Options) peers() (peers []config.Peer) {
	for i := range f.Replicas {
		peers = append(peers, config.Peer{ID: nodeName(i), Address: f.addr(0, i), RPCAddress: f.addr(100, i)})
	}
	return peers
}
