//go:build linux

// Hosts runs a cluster of the real program on hosts of its own. It breaks the hosts from outside while clients submit and
// read, and checks the answers that the clients got.
//
//	make jepsen SEED=7 FAULTS=kill,one-way
//
// It needs root. jepsen/README.md lists the faults, the checks and the files that a run leaves. To learn the code, begin with
// play in run.go.
//
// # The hosts
//
// The program starts itself again as the first process of new PID, mount and network namespaces (namespaces.go). Everything
// else happens in there, so the kernel removes every process, mount, loop device and interface when that process ends,
// however it ends. No packet leaves: the namespace has no route to the outside.
//
// A host is a network namespace with one interface, a disk (an ext4 file system in a file in memory) and a clock. The
// interfaces are taps, and this program is the switch between them (network.go): each ordered pair of hosts has a rule that
// drops, loses or delays its packets. The program is a host itself, the one of the clients and of L1 (l1.go).
// The archive is a directory that every host has mounted.
//
// # Adding a fault
//
// Add it to the list of its family, which allFaults names, and give it a row in jepsen/README.md. Every deck then has
// it.
package main
