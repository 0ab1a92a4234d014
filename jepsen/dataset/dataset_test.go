package dataset

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// outcome records how Require ends a test.
type outcome struct {
	testing.TB
	said string
}

func (o *outcome) Skipf(format string, args ...any) { o.said = "skip: " + fmt.Sprintf(format, args...) }

func (o *outcome) Fatalf(format string, args ...any) {
	o.said = "fail: " + fmt.Sprintf(format, args...)
}

func TestMissingDataFailsOnlyWhereItIsNamed(t *testing.T) {
	t.Setenv("CI", "true")
	set, empty, filled := Set{"absent", "its source"}, t.TempDir(), t.TempDir()
	if err := os.Mkdir(filepath.Join(filled, set.name), 0o700); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]string{"": "skip: needs its source", empty: "fail: needs its source", filled: ""} {
		t.Setenv(directoryEnv, dir)
		o := &outcome{TB: t}
		path := set.Require(o)
		if got, _, _ := strings.Cut(o.said, " (see"); got != want {
			t.Errorf("%s=%q: got %q, want %q", directoryEnv, dir, o.said, want)
		}
		if dir != "" && path != filepath.Join(dir, set.name) {
			t.Errorf("%s=%q: the path is %s", directoryEnv, dir, path)
		}
	}
}

func TestDataIsNextToTheCheckout(t *testing.T) {
	t.Setenv(directoryEnv, "")
	want, err := filepath.Abs("../../../shared/fixtures/zkvm")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if got := Proofs.Path(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
