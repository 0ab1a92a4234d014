package memnet

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"runtime"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// rig is a listener and one connection to it.
type rig struct {
	t              *testing.T
	listen         func(address string) (net.Listener, error)
	dial           func(address string) (net.Conn, error)
	listener       net.Listener
	client, server net.Conn
}

func (r *rig) want(got, want error) {
	r.t.Helper()
	if !errors.Is(got, want) {
		r.t.Fatalf("got the error %v, want %v", got, want)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func readByte(c net.Conn) error { return errorOf(c.Read(make([]byte, 1))) }

// fill writes until that fails.
func fill(c net.Conn) (err error) {
	for err == nil {
		_, err = c.Write(make([]byte, 1<<16))
	}
	return err
}

func (r *rig) run(behaviour func(*rig)) {
	var err error
	r.listener, err = r.listen("127.0.0.1:0")
	r.want(err, nil)
	r.client, err = r.dial(r.listener.Addr().String())
	r.want(err, nil)
	r.server, err = r.listener.Accept()
	r.want(err, nil)
	defer func() { _ = errors.Join(r.client.Close(), r.server.Close(), r.listener.Close()) }()
	behaviour(r)
}

var behaviours = map[string]func(*rig){
	"data arrives in order, and before the end": func(r *rig) {
		sent := make([]byte, 3*window)
		_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
		go func() {
			_, _ = r.client.Write(sent[:10])
			_, _ = r.client.Write(sent[10:])
			_ = r.client.Close()
		}()
		if got, err := io.ReadAll(r.server); err != nil || !bytes.Equal(got, sent) {
			r.t.Errorf("got %d of %d bytes, or other ones: %v", len(got), len(sent), err)
		}
	},
	"a port has one listener": func(r *rig) {
		r.want(errorOf(r.listen(r.listener.Addr().String())), syscall.EADDRINUSE)
	},
	"a closed listener refuses, and resets whom it did not accept": func(r *rig) {
		waiting, err := r.dial(r.listener.Addr().String())
		r.want(err, nil)
		r.want(r.listener.Close(), nil)
		r.want(readByte(waiting), syscall.ECONNRESET)
		r.want(waiting.Close(), nil)
		r.want(errorOf(r.listener.Accept()), net.ErrClosed)
		r.want(errorOf(r.dial(r.listener.Addr().String())), syscall.ECONNREFUSED)
	},
	"a close with unread data resets": func(r *rig) {
		r.want(errorOf(r.client.Write([]byte("ab"))), nil)
		r.want(readByte(r.server), nil)
		r.want(r.server.Close(), nil)
		r.want(readByte(r.client), syscall.ECONNRESET)
	},
	"only the first write to a closed peer succeeds": func(r *rig) {
		r.want(r.server.Close(), nil)
		r.want(readByte(r.client), io.EOF)
		r.want(errorOf(r.client.Write([]byte("a"))), nil)
		r.want(fill(r.client), syscall.EPIPE)
	},
	"a close ends a read": func(r *rig) {
		time.AfterFunc(time.Millisecond, func() { _ = r.client.Close() })
		r.want(readByte(r.client), net.ErrClosed)
		r.want(r.client.Close(), net.ErrClosed)
	},
	"a new deadline ends a read, and can be lifted": func(r *rig) {
		time.AfterFunc(time.Millisecond, func() { _ = r.client.SetReadDeadline(time.Now().Add(time.Millisecond)) })
		r.want(readByte(r.client), os.ErrDeadlineExceeded)
		r.want(r.client.SetDeadline(time.Time{}), nil)
		r.want(errorOf(r.server.Write([]byte("a"))), nil)
		r.want(readByte(r.client), nil)
	},
	"a writer waits for the reader": func(r *rig) {
		r.want(r.client.SetWriteDeadline(time.Now().Add(10*time.Millisecond)), nil)
		r.want(fill(r.client), os.ErrDeadlineExceeded)
	},
}

func TestBehavesLikeTCP(t *testing.T) {
	for name, behaviour := range behaviours {
		t.Run("memory/"+name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := New()
				r := rig{t: t, listen: n.Listen, dial: func(a string) (net.Conn, error) { return n.Dial(t.Context(), a) }}
				r.run(behaviour)
			})
		})
		t.Run("kernel/"+name, func(t *testing.T) {
			if runtime.GOOS != "linux" {
				t.Skip("the network imitates Linux")
			}
			r := rig{t: t}
			r.listen = func(a string) (net.Listener, error) { return net.Listen("tcp", a) }
			r.dial = func(a string) (net.Conn, error) { return net.Dial("tcp", a) }
			r.run(behaviour)
		})
	}
}

// In TCP one segment, the reset, makes both fail.
func TestAWriteFailsNoSoonerThanARead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := connect(netip.AddrPort{}, netip.AddrPort{})
		if err := errors.Join(server.Close(), fill(client)); !errors.Is(err, syscall.EPIPE) {
			t.Fatal(err)
		}
		failed := time.Now()
		if err := readByte(client); err == nil || time.Since(failed) > 0 {
			t.Errorf("a read returns %v, %s later", err, time.Since(failed))
		}
	})
}
