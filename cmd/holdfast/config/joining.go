package config

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
)

// Joining returns the configuration file of a replica that joins a cluster. It is made from the configuration that a
// member reports. The new replica's ports are as far apart as the member's, and it keeps its state beside the file.
// Values that the member masked stay masked, as ****.
func Joining(reported, name, address string, members []Peer) (string, error) {
	c := Default()
	d := newDecoder(&c, "", nil)
	if d.file("the member's configuration", reported); len(d.faults) > 0 {
		return "", &FaultsError{Faults: d.faults}
	}
	from := cmp.Or(c.Raft.Advertise, c.Raft.Bind)
	var err error
	members = slices.DeleteFunc(slices.Clone(members), func(p Peer) bool { return p.ID == name })
	for i := range members {
		if m := &members[i]; m.RPCAddress == "" && err == nil { // the member is silent, so no replica knows its address
			var bind, advertise string
			bind, advertise, err = shiftAddress(c.RPC.Bind, from, m.Address)
			m.RPCAddress = cmp.Or(advertise, bind)
		}
	}
	move := func(bind, advertise *string) {
		if *bind != "" && err == nil {
			*bind, *advertise, err = shiftAddress(*bind, from, address)
		}
	}
	var http string // HTTP has no advertised address
	move(&c.HTTP.Bind, &http)
	move(&c.RPC.Bind, &c.RPC.Advertise)
	move(&c.Raft.Bind, &c.Raft.Advertise)
	if err != nil {
		return "", err
	}
	if home := filepath.Dir(c.Node.DataDir); filepath.IsAbs(home) {
		c = c.Portable(home, home)
	}
	c.Node.ID, c.Raft.Join = name, true
	c.Raft.Peers = append(members, Peer{ID: name, Address: address, RPCAddress: cmp.Or(c.RPC.Advertise, c.RPC.Bind)})
	text, err := c.FileYAML()
	if c.TLS.Given() {
		text = fmt.Sprintf("# Make the replica's certificate, in this file's directory:\n"+
			"# `holdfast cluster tls issue --authority CA_DIR --cluster %s --node %s --out %s`\n%s",
			c.Node.Cluster, name, shell.Word(c.TLS.Directory), text)
	}
	if key := c.L1.PublisherKey.File; key != "" {
		text = fmt.Sprintf("# Copy another member's %s to this replica.\n%s", shell.Word(key), text)
	}
	if strings.Contains(text, "****") {
		text = "# Replace each **** by the value in another member's file: members do not show secrets.\n" + text
	}
	return text, err
}

// shiftAddress converts a listening address for another host. If a replica with the Raft address from listens on bind, a replica
// with the Raft address to listens on newBind. It advertises an address only if it listens on all addresses of its host.
func shiftAddress(bind, from, to string) (newBind, advertise string, err error) {
	host, port, err := hostPort(bind)
	if err != nil {
		return "", "", err
	}
	_, first, err := hostPort(from)
	if err != nil {
		return "", "", err
	}
	newHost, second, err := hostPort(to)
	if err != nil {
		return "", "", err
	}
	shifted := strconv.Itoa(port - first + second)
	address := net.JoinHostPort(newHost, shifted)
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		return net.JoinHostPort(host, shifted), address, nil
	}
	return address, "", nil
}

func hostPort(address string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(address)
	if err == nil {
		port, err = strconv.Atoi(text)
	}
	if err != nil {
		return "", 0, fmt.Errorf("read the address %q: %w", address, err)
	}
	return host, port, nil
}
