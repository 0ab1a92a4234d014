//go:build linux

package process_test

import (
	"bytes"
	"context"
	endian "encoding/binary"
	"fmt"
	"os"
	"strings"
	"testing"

	"google.golang.org/grpc"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Invariant 1. The memory of the leader and of one follower goes wrong, each in its own way, so no root has a majority and the
// cluster halts. By runbooks/disputed-roots.md it goes on from the third replica, with every acknowledged transition.
func TestDisputedRoots(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "disputed-roots.md", 4)
	x := openExchange(rehearse(t, options{}))
	c := x.cluster
	x.lock(1) // the saver's first balance is now a number that nothing else has
	x.awaitProgress()
	x.operate("batch synchronize --until sealed")
	if c.awaitLeader() == c.replicas[0] {
		c.operate("cluster leader transfer --member node2")
	}
	for i, r := range c.replicas[1:] {
		r.flipInMemory(t, c.firstBalance(r, saver), 2<<i)
	}
	x.lock(2)
	await(t, "the halt", func(ctx context.Context) error {
		s, err := c.status(ctx, c.replicas[0])
		if halts := strings.Join(s.GetHalts(), "\n"); err == nil && !strings.Contains(halts, "disputed-roots.md") {
			err = fmt.Errorf("the halts are %q", halts)
		}
		return err
	})
	c.runBlock(page[0])
	for _, r := range c.replicas {
		c.stop(r)
	}
	c.runBlock(page[1])
	c.runBlock(page[2])
	// The zkVM may have found the wrong root too; without that halt, the command changes nothing.
	c.operate("cluster resume --scope anchoring --cause execution --reason recovered")
	c.runBlock(page[3])
	x.conclude()
}

// firstBalance returns how much of its first asset an account has available at a replica.
func (c *cluster) firstBalance(r *replica, account uint64) uint64 {
	got, _ := askUntilAnswered(c, r, func(ctx context.Context, conn grpc.ClientConnInterface) (*pb.ListBalancesResponse, error) {
		return pb.NewStateServiceClient(conn).ListBalances(ctx, &pb.ListBalancesRequest{
			Account: account, Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LINEARIZABLE},
		})
	})
	return got.GetBalances()[0].GetAvailable()
}

// flipInMemory changes bits of a number, wherever the replica has that number in its memory.
func (r *replica) flipInMemory(t *testing.T, number, bits uint64) {
	t.Helper()
	proc := fmt.Sprintf("/proc/%d/", r.process.Pid())
	regions, err := os.ReadFile(proc + "maps")
	must(t, err)
	memory, err := os.OpenFile(proc+"mem", os.O_RDWR, 0)
	must(t, err)
	defer memory.Close() //nolint:errcheck // a view of memory
	marked, chunk := endian.NativeEndian.AppendUint64(nil, number), make([]byte, 1<<20)
	for line := range strings.Lines(string(regions)) {
		var from, to int64
		if _, err = fmt.Sscanf(line, "%x-%x rw-p 00000000 00:00", &from, &to); err != nil {
			continue // not the heap
		}
		for ; from < to; from += int64(len(chunk)) {
			n, _ := memory.ReadAt(chunk[:min(int64(len(chunk)), to-from)], from) // the region may be gone
			for i := 0; i+len(marked) <= n; i += len(marked) {
				if bytes.Equal(chunk[i:i+len(marked)], marked) {
					_, err = memory.WriteAt(endian.NativeEndian.AppendUint64(nil, number^bits), from+int64(i))
					must(t, err)
				}
			}
		}
	}
}
