package main

// Stock Go builds the guest for SP1 as a program for Linux on RISC-V. A few places of Go's sources assume what SP1 lacks.
// The build edits them in temporary copies, which it lays over the installed ones (go build -overlay).

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

//go:embed sp1/runtime.s
var sp1Runtime []byte

// edit replaces a text in a file of Go's sources, wherever it stands. A text that is not there is an error: another version
// of Go needs another edit.
type edit struct{ file, old, new string }

var sp1Edits = []edit{
	// One thread is all there is, as on wasm.
	{"runtime/proc.go", `GOARCH == "wasm"`, `GOARCH == "riscv64"`},
	{"runtime/proc.go", `GOARCH != "wasm"`, `GOARCH != "riscv64"`},
	// SP1's executor has addresses of 40 bits. The runtime's index of its heap shrinks with them, by 32 MiB.
	{"runtime/malloc.go", `(1-goos.IsIos*goarch.IsArm64))*48 +`, `(1-goos.IsIos*goarch.IsArm64))*40 +`},
	// The heap grows by 4 MiB at a time. It is cleared span by span instead, as it comes into use (mmap in sp1/runtime.s).
	{"runtime/mheap.go", `needZero := h.allocNeedsZero(base, npages)`, `needZero := false; memclrNoHeapPointers(unsafe.Pointer(base), npages*pageSize)`},
	// The runtime takes memory for its own records in smaller pieces, which mmap has to clear.
	{"runtime/malloc.go", `persistentChunkSize = 256 << 10`, `persistentChunkSize = 80 << 10`},
	{"runtime/mheap.go", `n := 64 * 1024 / goarch.PtrSize`, `n := 4096 / goarch.PtrSize`},
	{"runtime/mheap.go", `gcBitsChunkBytes = uintptr(64 << 10)`, `gcBitsChunkBytes = uintptr(4096)`},
	// Nobody reads a profile of allocations, but its table would be 1.4 MiB to clear.
	{"runtime/mprof.go", `var MemProfileRate int = 512 * 1024`, `var MemProfileRate int`},
	// Each run would check the linker's table of functions, and clear 8 KiB to count one processor.
	{"runtime/proc.go", `moduledataverify()`, ``},
	{"runtime/os_linux.go", `numCPUStartup = getCPUCount()`, `numCPUStartup = 1`},
	// The collector never runs. It needs neither its goroutines nor its maps of the pointers in variables.
	{"runtime/proc.go", "\tgcenable()\n", "\n"},
	{"runtime/proc.go", `go forcegchelper()`, ``},
	{"runtime/symtab.go", `if md.gcdatamask == (bitvector{}) {`, `if false {`},
	// A stack that grows is copied, so the program begins with one that is large enough for most runs.
	{"runtime/proc.go", `newg = malg(stackMin)`, `newg = malg(16 << 10)`},
	// The compiler's soft float fails on max.
	{"runtime/cgroup_linux.go", `limit = max(limit, 2)`, `if limit < 2 { limit = 2 }`},
	// Nobody collects entropy, but its buffer would be 32 MiB of the program.
	{"crypto/internal/entropy/v1.0.0/entropy.go", `type ScratchBuffer [1 << 25]byte`, `type ScratchBuffer [1 << 10]byte`},
}

// writeOverlay writes the edited copies and the overlay's description into dir, and gives the name of the latter. goroot is
// the directory of the installed Go.
func writeOverlay(dir, goroot string) (string, error) {
	sources := map[string]string{"runtime/rt0_linux_riscv64.s": string(sp1Runtime)}
	for _, e := range sp1Edits {
		source, edited := sources[e.file]
		if !edited {
			b, err := os.ReadFile(filepath.Join(goroot, "src", e.file))
			if err != nil {
				return "", fmt.Errorf("read Go's sources: %w", err)
			}
			source = string(b)
		}
		if !strings.Contains(source, e.old) {
			return "", fmt.Errorf("%s of the installed Go has no %q; adapt sp1Edits to this version", e.file, e.old)
		}
		sources[e.file] = strings.ReplaceAll(source, e.old, e.new)
	}
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}
	for file, source := range sources {
		path := filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		if err := os.WriteFile(path, []byte(source), 0o644); err != nil {
			return "", fmt.Errorf("write an edited source: %w", err)
		}
		overlay.Replace[filepath.Join(goroot, "src", file)] = path
	}
	description, err := json.Marshal(overlay)
	if err != nil {
		return "", fmt.Errorf("encode the overlay: %w", err)
	}
	path := filepath.Join(dir, "overlay.json")
	if err = os.WriteFile(path, description, 0o644); err != nil {
		return "", fmt.Errorf("write the overlay: %w", err)
	}
	return path, nil
}
