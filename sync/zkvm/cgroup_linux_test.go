package zkvm_test

import (
	"fmt"
	"os"
	"path/filepath"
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
			"memory.max": "1000", "memory.current": "900",
			"memory.stat": "anon 500\nfile 400\nshmem 100\ninactive_file 200\nactive_file 100",
		}), 400},
		"a unit in a slice that has less": {cgroups("0::/a.slice/b.service", map[string]string{
			"a.slice/b.service/memory.max": "1000", "a.slice/b.service/memory.current": "100",
			"a.slice/memory.max": "2000", "a.slice/memory.current": "1950",
		}), 50},
		"version 1, mounted as the root": {cgroups("5:cpu,cpuacct:/x\n4:memory:/docker/1\n0::/", map[string]string{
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

// hungryTask returns a batch whose guest needs more than 12 MiB.
func hungryTask(t *testing.T) *zkvm.Task {
	t.Helper()
	x := newExchange(t, 20_000, fsm.Version)
	x.submit(costliestGroups()["cancel"](x, 10_000))
	return must(zkvm.Prepare(x.m, x.seal(), deployment))
}

// A batch that needs more memory than the container has free fails with that cause, and succeeds once there is enough.
func TestExecutorStaysWithinItsCgroup(t *testing.T) {
	task := hungryTask(t)
	p := must(processes(t, "serve", zkvm.Config{Concurrency: 1}))
	for _, c := range []struct {
		freeMiB int
		want    string
	}{{4, "had 0 MiB to spare"}, {68, "had 4 MiB to spare"}, {500, "<nil>"}} {
		p.SetRoot(cgroups("0::/", map[string]string{"memory.max": strconv.Itoa(c.freeMiB << 20), "memory.current": "0"}))
		if err := task.Judge(p.Execute(t.Context(), task.Input)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("with %d MiB free: %v, want %s", c.freeMiB, err, c.want)
		}
	}
}

// However little a real cgroup has free, its OOM killer never runs. In a pod it would kill the replica too.
func TestKernelKillsNoExecutor(t *testing.T) {
	group := os.Getenv("HOLDFAST_CGROUP")
	if group == "" {
		t.Skip("needs a cgroup of its own: `.ci/test-full cgroup` runs it")
	}
	limit, events := filepath.Join(group, "memory.max"), filepath.Join(group, "memory.events")
	if _, err := os.Stat(limit); err != nil {
		limit, events = filepath.Join(group, "memory.limit_in_bytes"), filepath.Join(group, "memory.oom_control")
	}
	task := hungryTask(t)
	check(os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(os.Getpid())), 0))
	p := must(processes(t, "serve", zkvm.Config{Concurrency: 1}))
	check(task.Judge(p.Execute(t.Context(), task.Input))) // waits until the guest is compiled
	const ample = 1 << 30
	for _, spare := range []int{16, 40, 72, 96, 128, 500} {
		check(os.WriteFile(limit, []byte(strconv.Itoa(ample)), 0))
		check(p.Close(t.Context())) // so that each round has to start a process
		free, _ := zkvm.FreeMemory(os.DirFS("/"))
		check(os.WriteFile(limit, []byte(strconv.Itoa(ample-free+spare<<20)), 0))
		err := task.Judge(p.Execute(t.Context(), task.Input))
		t.Logf("%d MiB free: %v", spare, err)
		if spare == 500 && err != nil || spare == 16 && err == nil {
			t.Errorf("%d MiB free: %v", spare, err)
		}
	}
	if counts := string(must(os.ReadFile(events))); !strings.Contains(counts, "oom_kill 0\n") {
		t.Errorf("the kernel has killed:\n%s", counts)
	}
}
