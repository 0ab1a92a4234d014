package volume

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// mounted returns a volume in the working directory that has the file "old".
func mounted(t *testing.T) *Volume {
	t.Helper()
	t.Chdir(t.TempDir())
	must(t, write("old", "durable"))
	v, err := Mount(".", t.TempDir())
	must(t, err)
	return v
}

func write(name, text string) error { return os.WriteFile(name, []byte(text), 0o600) }

func expect(t *testing.T, v *Volume, survives bool, want map[string]string) {
	t.Helper()
	left, err := v.Cut(func() bool { return survives })
	dir, got := t.TempDir(), map[string]string{}
	must(t, err, left.Copied().Restore(dir))
	entries, err := os.ReadDir(dir)
	must(t, err)
	for _, e := range entries {
		content, failed := os.ReadFile(filepath.Join(dir, e.Name()))
		must(t, failed)
		got[e.Name()] = string(content)
	}
	if !maps.Equal(got, want) {
		t.Errorf("the power cut leaves %q, want %q", got, want)
	}
}

func TestOnlySyncedChangesAreCertain(t *testing.T) {
	v := mounted(t)
	must(t, write("old", "changed"), write("new", "text"))
	expect(t, v, false, map[string]string{"old": "durable"})
	expect(t, v, true, map[string]string{"old": "changed", "new": "text"})
	must(t, v.Synced("."))
	expect(t, v, false, map[string]string{"old": "durable", "new": ""})
	must(t, v.Synced("new"), os.Rename("new", "old"), v.Synced("old"))
	expect(t, v, false, map[string]string{"old": "durable", "new": "text"})
	must(t, v.Synced("."))
	expect(t, v, false, map[string]string{"old": "text"})
}

func TestAWriteTearsAtSectors(t *testing.T) {
	a, b, keep := strings.Repeat("a", sector), strings.Repeat("b", sector), true
	got := torn([]byte(a+a+a), []byte(b+b+b), func() bool { keep = !keep; return keep })
	if string(got) != a+b+a {
		t.Errorf("got %s", got)
	}
}

func TestOnlyACopyHasOtherFiles(t *testing.T) {
	left, err := mounted(t).Cut(func() bool { return false })
	must(t, err, write("old", "after the power cut"), left.Restore("restored"), left.Copied().Restore("copied"))
	before, err := os.Stat("old")
	must(t, err)
	for dir, same := range map[string]bool{"restored": true, "copied": false} {
		after, failed := os.Stat(dir + "/old")
		must(t, failed)
		if os.SameFile(before, after) != same || after.Size() != int64(len("durable")) {
			t.Errorf("%s: the same file: %t, with %d bytes", dir, os.SameFile(before, after), after.Size())
		}
	}
}
