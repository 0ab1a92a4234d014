package node

import "testing"

func TestHeapLeavesRoomForAnExecutor(t *testing.T) {
	for capMB, wantMB := range map[uint64]uint64{400: 300, 1500: 1125, 3000: 2488, 20480: 18432} {
		if got := (heapWithin(capMB<<20) - heapFloor) >> 20; got != wantMB {
			t.Errorf("within %d MB the heap may have %d resident, want %d", capMB, got, wantMB)
		}
	}
}
