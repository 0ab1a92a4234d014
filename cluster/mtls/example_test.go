package mtls_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
)

// A replica and a client with certificates of one authority learn each other's identity.
func Example() {
	ctx, now := context.Background(), time.Now()
	ca, err := mtls.NewAuthority("holdfast", now, time.Hour)
	check(err)
	storeOf := func(kind mtls.Kind, name string) *mtls.Store {
		dir, failed := os.MkdirTemp("", "example")
		check(failed)
		defer func() { check(os.RemoveAll(dir)) }()
		id := mtls.Identity{Cluster: "holdfast", Kind: kind, Name: name}
		cert, key, failed := ca.Issue(mtls.Request{Identity: id, NotBefore: now.Add(-time.Minute), NotAfter: now.Add(time.Hour)})
		check(failed)
		check(mtls.WriteCredentials(dir, cert, key, ca.Certificate()))
		store, failed := mtls.Open(dir)
		check(failed)
		return store
	}
	node1, alice := storeOf(mtls.Node, "node1"), storeOf(mtls.Client, "alice")

	serverEnd, clientEnd := net.Pipe()
	defer func() { check(clientEnd.Close()) }()
	caller := make(chan mtls.Peer)
	go func() {
		_, peer, failed := node1.Accept(ctx, serverEnd, "example/1", func(mtls.Peer) error { return nil })
		check(failed)
		caller <- peer
	}()
	_, server, err := alice.Dial(ctx, clientEnd, "example/1", mtls.IsNode("node1"))
	check(err)
	fmt.Println((<-caller).Identity, "calls", server.Identity)
	// Output: client/alice calls node/node1
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
