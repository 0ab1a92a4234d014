package root

import (
	"io/fs"
	"path/filepath"

	"github.com/rogpeppe/go-internal/testscript"
)

// private is the script command `private DIR`: DIR has files, and other users have no right to anything below it.
func private(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: private DIR")
	}
	top, found := ts.MkAbs(args[0]), 0
	ts.Check(filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		if found++; err == nil && path != top && info.Mode()&0o007 != 0 {
			ts.Fatalf("%s has the mode %v", path, info.Mode())
		}
		return err
	}))
	if found < 2 {
		ts.Fatalf("%s is empty", top)
	}
}
