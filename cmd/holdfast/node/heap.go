package node

import (
	"math"
	"os"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// heapFloor keeps the garbage collector from running many times a second while the state is small and tens of thousands
// of transitions arrive each second. The collector runs when the heap has doubled, and heapFloor counts as heap from
// the start.
const heapFloor = 256 << 20

// reserveHeap allocates memory that is never touched, once for all replicas of a process. The collector counts it as
// live, but it never becomes resident.
var reserveHeap = sync.OnceValue(func() []byte { return make([]byte, heapFloor) })

// executorMemory is the memory that the executor of a bounded batch may take.
const executorMemory = 512 << 20

// LimitHeap tells the garbage collector the memory limit of the container or unit, or else the machine's memory, unless
// GOMEMLIMIT is set. Otherwise the garbage of clients' requests could double a heap that fits, and the kernel would end the
// replica. It is for a process that runs one replica.
func LimitHeap() {
	if most, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)(); err == nil && os.Getenv("GOMEMLIMIT") == "" { // an error means that no limit is known
		debug.SetMemoryLimit(int64(min(heapWithin(most), math.MaxInt64)))
	}
}

// heapWithin leaves a tenth to a quarter of a limit to executors and the kernel.
func heapWithin(most uint64) uint64 {
	return most - min(most/4, max(most/10, executorMemory)) + heapFloor
}

// leastMemory is assumed if GOMEMLIMIT leaves less.
const leastMemory = 16 << 20

// stateMemory returns how large the heap may become, without heapFloor; 0 if the collector has no limit.
func stateMemory() uint64 {
	limit := debug.SetMemoryLimit(-1) // which only reads it
	if limit == math.MaxInt64 {
		return 0
	}
	return uint64(max(limit-heapFloor, leastMemory))
}

// liveMemory returns the heap that the last garbage collection could not free, without heapFloor. The resident size
// says less: garbage may fill it up to the limit at any time.
func liveMemory() uint64 {
	live := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}}
	runtimemetrics.Read(live)
	return max(live[0].Value.Uint64(), heapFloor) - heapFloor
}
