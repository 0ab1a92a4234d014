// Command overlay writes the changes to Go's standard library that package simtime needs into a directory, and prints
// the flag with which the go command uses them.
//
//	go test $(go run ./jepsen/simtime/overlay bin/overlay) ./cluster
//
// Where the overlay does not apply, the command prints no flag, says why, and exits with 1. So the line above still
// runs the tests, in real time. The installed Go is never changed.
//
// A new release of Go may move the anchor of an edit (edits.go). Adapt the edit, and run the tests of package simtime.
package main

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// added has a file for each package that gets new declarations.
//
//go:embed added
var added embed.FS

// toolchain is what `go env` says.
type toolchain struct{ GOROOT, GOMOD, GOMODCACHE, GOOS, GOARCH string }

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: overlay DIRECTORY [OVERLAY.json...]")
		os.Exit(2)
	}
	path, err := generate(os.Args[1], os.Args[2:])
	if err != nil {
		fmt.Fprintf(os.Stderr, "no overlay for %s, so tests run in real time and do not replay: %v\n", runtime.Version(), err)
		os.Exit(1)
	}
	fmt.Println("-overlay=" + path)
}

// generate writes the overlay into dir, and returns the path of its index. The go command takes only one overlay, so
// the index also gets the files of the others, such as a mutant's.
func generate(dir string, others []string) (string, error) {
	var tools toolchain
	out, err := exec.Command("go", "env", "-json").Output()
	if err = errors.Join(err, json.Unmarshal(out, &tools)); err != nil {
		return "", fmt.Errorf("ask go env: %w", err)
	}
	files, err := tools.changedFiles()
	if err != nil {
		return "", err
	}
	if err = os.MkdirAll(dir, 0o750); err != nil {
		return "", err
	}
	replace := map[string]string{}
	index := struct{ Replace map[string]string }{replace}
	for _, other := range others {
		out, err = os.ReadFile(other)
		if err = errors.Join(err, json.Unmarshal(out, &index)); err != nil {
			return "", fmt.Errorf("read overlay %s: %w", other, err)
		}
	}
	for path, text := range files {
		name := filepath.Base(filepath.Dir(path)) + "-" + filepath.Base(path) + ".txt"
		if replace[path], err = filepath.Abs(filepath.Join(dir, name)); err != nil {
			return "", err
		}
		if err = update(replace[path], []byte(text)); err != nil {
			return "", err
		}
	}
	if out, err = json.Marshal(index); err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, update(path, out)
}

// changedFiles returns the text of each file that the overlay edits or adds, by its path.
func (t toolchain) changedFiles() (map[string]string, error) {
	if t.GOOS != "linux" || t.GOARCH != "amd64" && t.GOARCH != "arm64" {
		return nil, errors.New("it needs Linux on amd64 or arm64")
	}
	if strings.HasPrefix(t.GOROOT, t.GOMODCACHE+"/") {
		return nil, errors.New("the go command overlays no toolchain that it downloaded itself; install that version of Go")
	}
	files := map[string]string{}
	dirs := []string{"runtime", "internal/runtime/maps", "sync", "syscall", "net", "testing", "./jepsen/simtime"}
	for _, dir := range dirs {
		text, err := added.ReadFile("added/" + filepath.Base(dir) + ".go.txt")
		if err != nil {
			return nil, err
		}
		files[t.path(dir+"/simulated.go")] = string(text)
	}
	for _, e := range slices.Concat(seedEdits, turnEdits, chanceEdits, deviceEdits) {
		path := t.path(e.file)
		if files[path] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			files[path] = string(text)
		}
		var err error
		if files[path], err = e.apply(files[path]); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// path locates a file of the standard library or, with the prefix "./", of this module.
func (t toolchain) path(file string) string {
	if strings.HasPrefix(file, "./") {
		return filepath.Join(filepath.Dir(t.GOMOD), file)
	}
	return filepath.Join(t.GOROOT, "src", file)
}

// update replaces a file in one step, because a concurrent build may be reading it.
func update(path string, content []byte) error {
	temporary := fmt.Sprint(path, ".", os.Getpid())
	if err := os.WriteFile(temporary, content, 0o600); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
