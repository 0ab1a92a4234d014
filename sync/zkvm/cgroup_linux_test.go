package zkvm_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// cgroups returns a file system with this /proc/self/cgroup, and these files below /sys/fs/cgroup.
func cgroups(self string, files map[string]string) fstest.MapFS {
	root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(self + "\n")}}
	for name, text := range files {
		root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(text + "\n")}
	}
	return root
}

func TestFreeMemory(t *testing.T) {
	const unlimited = -1
	for name, c := range map[string]struct {
		root fstest.MapFS
		want int
	}{
		"a pod, whose page cache is free": {cgroups("0::/", map[string]string{
			"memory.max": "1000", "memory.current": "900", "memory.stat": "anon 500\nfile 400\nshmem 100\ninactive_file 200\nactive_file 100",
		}), 400},
		"a unit in a slice that has less": {cgroups("0::/a.slice/b.service", map[string]string{
			"a.slice/b.service/memory.max": "1000", "a.slice/b.service/memory.current": "100",
			"a.slice/memory.max": "2000", "a.slice/memory.current": "1950",
		}), 50},
		"version 1, with the group mounted as the root": {cgroups("5:cpu,cpuacct:/x\n4:memory:/docker/1\n0::/", map[string]string{
			"memory/memory.limit_in_bytes": "1000", "memory/memory.usage_in_bytes": "900",
			"memory/memory.stat": "inactive_file 7\ntotal_inactive_file 200",
		}), 300},
		"above the limit":     {cgroups("0::/", map[string]string{"memory.max": "1000", "memory.current": "1100"}), 0},
		"no limit, version 2": {cgroups("0::/", map[string]string{"memory.max": "max", "memory.current": "1"}), unlimited},
		"no limit, version 1": {cgroups("4:memory:/", map[string]string{
			"memory/memory.limit_in_bytes": "9223372036854771712", "memory/memory.usage_in_bytes": "1",
		}), unlimited},
		"no cgroups": {fstest.MapFS{}, unlimited},
	} {
		if free, limited := zkvm.FreeMemory(c.root); limited != (c.want != unlimited) || limited && free != c.want {
			t.Errorf("%s: %d, limited: %t; want %d", name, free, limited, c.want)
		}
	}
}

// A batch that needs more memory than the container has free fails with that cause, and succeeds once there is enough.
func TestExecutorStaysWithinItsCgroup(t *testing.T) {
	x := newExchange(t, 20_000, fsm.Version)
	x.submit(costliestGroups()["cancel"](x, 10_000))
	task, err := zkvm.Prepare(x.m, x.seal(), deployment)
	check(err)
	p, err := processes(t, "serve", zkvm.Config{Concurrency: 1})
	check(err)
	execute := func(free int) error {
		p.SetRoot(cgroups("0::/", map[string]string{"memory.max": strconv.Itoa(1<<30 + free), "memory.current": strconv.Itoa(1 << 30)}))
		return task.Judge(p.Execute(t.Context(), task.Input))
	}
	err = execute(4 << 20)
	if !errors.Is(err, zkvm.ErrMemory) && !errors.Is(err, zkvm.ErrCrashed) || !strings.Contains(err.Error(), "had 4 MiB free") {
		t.Errorf("with 4 MiB: %v", err)
	}
	if err = execute(400 << 20); err != nil {
		t.Errorf("with 400 MiB: %v", err)
	}
}
