package main

import (
	"fmt"
	"runtime"
	"strings"
)

// edit changes one declaration. No edit adds a line, so stack traces still fit the source.
type edit struct {
	file   string // below GOROOT/src, or with "./" in this module
	in     string // how the declaration begins
	anchor string // stands once in its body; empty for the start of the body
	to     string // replaces the anchor, for which @ stands
}

// seedEdits read the seed, and hide what differs between machines and processes.
var seedEdits = []edit{
	{"runtime/runtime1.go", "var dbgvars ", "", `{name: "simseed", value: &simSeed},`},
	{"runtime/proc.go", "func schedinit(", "randinit()", "simBoot(); @"},
	{"runtime/proc.go", "func procresize(", "", "if simSeed != 0 { nprocs, sched.customGOMAXPROCS = 1, true };"},
	{"runtime/debug.go", "func GOMAXPROCS(", "", "if simSeed != 0 { return 1 };"},
	{"runtime/debug.go", "func NumCPU(", "", "if simSeed != 0 { return 1 };"},
	{"runtime/stack.go", "func gcComputeStartingStackSize(", "", "if simSeed != 0 { return };"}, // simBoot has set it
	{"os/exec.go", "func Getpid(", "", "if runtime.Simulated() { return 1 << 30 };"},            // no real process has that id
}

// turnEdits let one goroutine run at a time, and mark the points at which its turn may end.
var turnEdits = []edit{
	{"runtime/synctest.go", "type synctestBubble ", "", "sim simBubble;"},
	{"runtime/synctest.go", "func synctestRun(", "", "outer := simLeave();"},
	{"runtime/synctest.go", "func synctestRun(", "gp.bubble = bubble", "simBegin(bubble, outer); @"},
	{"runtime/synctest.go", "func synctestRun(", "gp.bubble = nil", "gp.bubble = outer"},
	{"runtime/proc.go", "func runqput(", "", "if simWaits(gp) { return };"},
	{"runtime/proc.go", "func park_m(", "\tschedule()", "simParked(gp); @"},
	{"runtime/proc.go", "func goexit0(", "", "simPass(gp.bubble);"},
	{"runtime/proc.go", "func Gosched(", "", "if simHolds() { mcall(simYield); return };"},
	{ // GC yields as often as its sweep happens to need
		"runtime/mgc.go", "func GC(", "",
		"if gp := getg(); simHolds() { b := gp.bubble; gp.bubble = nil; defer func() { gp.bubble = b }() };",
	},
	{
		"runtime/coro.go", "func coroswitch_m(", "gogo(&gnext",
		"if simSeed != 0 && bubble != nil { bubble.sim.holder.set(gnext) }; @",
	},
	{"runtime/chan.go", "func chansend(", "", "SimPoint();"},
	{"runtime/chan.go", "func chanrecv(", "", "SimPoint();"},
	{"runtime/chan.go", "func closechan(", "", "SimPoint();"},
	{"runtime/select.go", "func selectgo(", "", "SimPoint();"},
	{"sync/mutex.go", "func (m *Mutex) Lock(", "", "simPoint();"},
	{"sync/rwmutex.go", "func (rw *RWMutex) RLock(", "", "simPoint();"},
	// A low-priority thread would keep the turn while a busy machine does not run it.
	{"./sync/aside/aside.go", "func Run(", "", "if runtime.Simulated() { return work() };"},
}

// chanceEdits draw from the seed, or remove, whatever depends on chance, addresses, the real clock or the collector.
var chanceEdits = []edit{
	{"runtime/select.go", "func selectgo(", "cheaprandn(", "simTie("},
	{"runtime/select.go", "func selectgo(", "\tblockTimerChan(c)", "if simSeed == 0 { @ }"},
	{"runtime/select.go", "func selectgo(", "nextp = &gp.waiting", "simArm(scases, pollorder); @"},
	{"runtime/time.go", "func (t *timer) maybeAdd(", "cheaprand()", "simTie(1<<32 - 1)"},
	{"runtime/rand.go", "func rand(", "", "if s := simValues(); s != nil { return s.next() };"},
	{"runtime/proc.go", "func schedinit(", "maps.AlgInit()", "if !simHashes() { @ }"},
	{"internal/runtime/maps/runtime_hash64.go", "func memHash64Fallback(", "", "if simIsAddress(k) { return seed };"},
	{ // keys with one hash cannot be split, and the table would try until memory is full
		"internal/runtime/maps/table.go", "func (t *table) split(", "",
		`if t.localDepth > 20 { fatal("simtime: a map has too many pointers as keys") };`,
	},
	{ // a mutex hands itself to a waiter that has starved for a millisecond
		"runtime/sema.go", "func internal_sync_nanotime(", "",
		"if b := getg().bubble; b != nil && simSeed != 0 { return b.now };",
	},
	{"runtime/mgc.go", "func clearpools(", "", "if simSeed != 0 { return };"},
	{ // the cache loses a certificate when the collector runs, and parsing one draws a seed for a map
		"crypto/tls/cache.go", "func (wcc *weakCertCache) newCert(", "",
		"if runtime.Simulated() { return x509.ParseCertificate(der) };",
	},
}

const syscalls = "syscall/zsyscall_linux_" + runtime.GOARCH + ".go"

// deviceEdits replace the network, and the waits for a disk.
var deviceEdits = []edit{
	{"net/dial.go", "func (d *Dialer) DialContext(", "", "if Simulated != nil { return Simulated.Dial(ctx, address) };"},
	{"net/dial.go", "func (lc *ListenConfig) Listen(", "", "if Simulated != nil { return Simulated.Listen(address) };"},
	{
		"net/dial.go", "func (lc *ListenConfig) ListenPacket(", "",
		"if Simulated != nil { return Simulated.ListenPacket(address) };",
	},
	{syscalls, "func Fsync(", "", "if simSync(fd) { return nil };"},
	{syscalls, "func Fdatasync(", "", "if simSync(fd) { return nil };"},
}

// apply returns the text of the edit's file with the edit.
func (e edit) apply(text string) (string, error) {
	start := strings.Index(text, "\n"+e.in)
	if start < 0 {
		return "", fmt.Errorf("%s has no %q", e.file, e.in)
	}
	start += strings.Index(text[start:], "{") + 1
	body, _, _ := strings.Cut(text[start:], "\n}\n")
	if n := strings.Count(body, e.anchor); e.anchor != "" && n != 1 {
		return "", fmt.Errorf("%q of %s has %q %d times, want once", e.in, e.file, e.anchor, n)
	}
	return text[:start] + strings.Replace(text[start:], e.anchor, strings.ReplaceAll(e.to, "@", e.anchor), 1), nil
}
