package zkvm

// When a container runs out of memory, Kubernetes on cgroup v2 has the kernel kill all its processes, the replica too.
// Elsewhere the kernel picks one, and may pick a large replica. So an executor must fail before that happens.

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// hierarchy names the files of the memory controller in one version of cgroups.
type hierarchy struct {
	mount, limit, usage string
	statPrefix          string // of the keys of memory.stat that include the group's descendants
}

// freeMemory returns the bytes that this process and its children can take before one of their cgroups is at its limit.
// root is the root of the file system. limited is false if no limit can be read.
func freeMemory(root fs.FS) (free int, limited bool) {
	free = math.MaxInt
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // without the file there is no limit to read
	for line := range strings.Lines(string(groups)) {
		var h hierarchy
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controller, group, _ := strings.Cut(rest, ":")
		switch controller {
		case "":
			h = hierarchy{"sys/fs/cgroup", "memory.max", "memory.current", ""}
		case "memory":
			h = hierarchy{"sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_"}
		default:
			continue
		}
		// A container may have its own group mounted in place of the root, so a directory may be missing.
		for dir := path.Join(h.mount, group); strings.HasPrefix(dir, h.mount); dir = path.Dir(dir) {
			free = min(free, h.free(root, dir))
		}
	}
	return free, free != math.MaxInt
}

// free returns the free memory of one group, or math.MaxInt if it has no limit. The page cache counts as free, because
// the kernel reclaims it before it kills.
func (h hierarchy) free(root fs.FS, dir string) int {
	number := func(name string) (int, error) {
		text, _ := fs.ReadFile(root, path.Join(dir, name)) // an empty text is no number either
		return strconv.Atoi(strings.TrimSpace(string(text)))
	}
	limit, err := number(h.limit)
	if err != nil || limit > math.MaxInt/2 { // version 2 says "max", and version 1 a huge number
		return math.MaxInt
	}
	used, err := number(h.usage)
	if err != nil {
		return math.MaxInt
	}
	stat, _ := fs.ReadFile(root, path.Join(dir, "memory.stat")) // without it the cache counts as used
	for line := range strings.Lines(string(stat)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		n, err := strconv.Atoi(value)
		if err == nil && (key == h.statPrefix+"active_file" || key == h.statPrefix+"inactive_file") {
			used -= n
		}
	}
	return max(limit-max(used, 0), 0)
}

// limitGrowth lets a process map at most growth bytes more than it has, and at most limit bytes in all.
func limitGrowth(pid, growth, limit int) error {
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return fmt.Errorf("zkvm: read the executor's memory: %w", err)
	}
	var other, dataPages int
	if _, err = fmt.Sscan(string(statm), &other, &other, &other, &other, &other, &dataPages); err != nil {
		return fmt.Errorf("zkvm: read the executor's memory: %w", err)
	}
	var now unix.Rlimit
	if err = unix.Prlimit(pid, unix.RLIMIT_DATA, nil, &now); err == nil {
		now.Cur = min(now.Max, uint64(min(limit, dataPages*os.Getpagesize()+growth)))
		err = unix.Prlimit(pid, unix.RLIMIT_DATA, &now, nil)
	}
	if err != nil {
		return fmt.Errorf("zkvm: limit the executor's memory: %w", err)
	}
	return nil
}
