// Package loopback gives ports to servers that stop and start again on the same address, in tests and in the devnet. It also has
// [Conn], a gRPC connection over a simulated network.
//
//	l, err := loopback.Listen()
//	l.Close()                                      // the server is down, and its port stays reserved
//	l, err = net.Listen("tcp", l.Addr().String())  // it is back
//
// The package's example runs this. A cluster of processes takes a whole [Block] of ports instead.
//
// # Why not port 0
//
// The kernel chooses from the range that it also gives to outgoing connections. While the server is down, any connection on the
// machine may take its port, and the server cannot start again. The ports here lie below that range, which begins at 32768 on
// Linux and at 49152 elsewhere.
package loopback
