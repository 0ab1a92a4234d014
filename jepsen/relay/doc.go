// Package relay is a TCP relay that misbehaves on request. It stands in front of a server and cuts,
// holds or delays the connections of chosen diallers. It runs in user space, so it needs no
// privileges.
//
//	r, err := relay.Listen(ctx, "127.0.0.1:0", serverAddr, nil) // without an Identify every dialler is ""
//	defer r.Close()
//	// clients dial r.Addr()
//	r.Set("", relay.Rule{Cut: true}) // a partition
//	r.Set("", relay.Rule{})          // healed
//
// The package's example runs this.
//
// A Relay forwards to one target. It learns the dialler's name from the first bytes of a connection
// (Identify). So one relay in front of each server of a group controls every ordered pair of them:
// the link from a to b is the rule for source a at b's relay. A connection carries bytes both ways.
// Its two directions have rules of their own, and cutting it cuts both.
//
// No byte is ever lost in the middle of a connection. Held bytes wait, in order, until the link
// heals or one end gives the connection up. A network that loses packets has the same effect on
// TCP. A cut resets the open connections and every new one.
//
// The relay can reset a new connection only after the dialler's TCP connect has succeeded, so a
// dialler never sees "connection refused".
//
// All methods may be called concurrently. Close ends all connections and waits
// for everything that the relay started.
package relay
