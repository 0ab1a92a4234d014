// Package floor measures the two parts of a commit: a synced write to a disk, and a round trip over TCP on loopback. A
// leader that writes its log before it replicates cannot acknowledge in less than two fdatasyncs and one round trip.
//
//	fdatasync, err := floor.FdatasyncOf("", 5) // five tries, in the directory for temporary files
//	roundTrip, err := floor.RoundTrip()
//	fastestCommit := 2*fdatasync + roundTrip
//
// Both figures are medians, by default of up to 301 tries, in milliseconds, on the machine under its present load.
// [Stream] measures the disk's sequential rate, which bounds the speed of a snapshot.
package floor

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// A median is of probes tries. On a slow disk, fewProbes are enough once they have taken probeTime.
const (
	probes, fewProbes = 301, 21
	probeTime         = 100 * time.Millisecond
)

func medianOf(n int, probe func() error) (ms float64, err error) {
	var took []time.Duration
	for began := time.Now(); len(took) < n && (len(took) < fewProbes || time.Since(began) < probeTime); {
		start := time.Now()
		if err := probe(); err != nil {
			return 0, err
		}
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	return float64(took[len(took)/2].Nanoseconds()) / 1e6, nil
}

// Fdatasync measures synced appends of 4 KiB to a new file in dir, or in the directory for temporary files if dir is
// empty.
func Fdatasync(dir string) (ms float64, err error) { return FdatasyncOf(dir, probes) }

// FdatasyncOf is Fdatasync with at most the given number of tries.
func FdatasyncOf(dir string, tries int) (ms float64, err error) {
	file, err := os.CreateTemp(dir, "holdfast-probe-*"+durable.Suffix) // after a crash a replica removes files with this suffix
	if err != nil {
		return 0, fmt.Errorf("measure fdatasync: %w", err)
	}
	defer func() { _, _ = file.Close(), os.Remove(file.Name()) }()
	block := make([]byte, 4096)
	return medianOf(tries, func() error {
		if _, err := file.Write(block); err != nil {
			return err
		}
		return datasync(file)
	})
}

// RoundTrip sends one byte over TCP on loopback and back.
func RoundTrip() (ms float64, err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // on loopback Listen returns at once
	if err != nil {
		return 0, fmt.Errorf("measure a round trip: %w", err)
	}
	defer func() { err = errors.Join(err, listener.Close()) }()
	go func() {
		peer, failed := listener.Accept()
		if failed != nil {
			return
		}
		_, _ = io.Copy(peer, peer)
		_ = peer.Close()
	}()
	conn, err := net.Dial("tcp", listener.Addr().String()) //nolint:noctx // as above
	if err != nil {
		return 0, fmt.Errorf("measure a round trip: %w", err)
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	b := make([]byte, 1)
	return medianOf(probes, func() error {
		if _, err := conn.Write(b); err != nil {
			return err
		}
		_, err := io.ReadFull(conn, b)
		return err
	})
}
