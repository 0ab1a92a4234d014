package storage

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// checkedFiles are the JSON files of a directory that have a checksum.
var checkedFiles = [...]string{versionFile, refillFile, "MEMBERS", "ADDRESSES"}

// ErrChecksum says that a file or a record differs from its checksum by more than one bit.
var ErrChecksum = errors.New("it does not match its checksum")

// WriteChecked is durable.WriteJSON with a checksum.
func WriteChecked(path string, value any) error {
	raw, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(path, jsonTrailer.add(append(raw, '\n')), 0o600)
}

// ReadChecked returns the JSON in a file that WriteChecked or an earlier release wrote. It corrects one flipped bit,
// and returns ErrChecksum for more.
func ReadChecked(path string) ([]byte, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	content, found := jsonTrailer.check(raw)
	if found == ruined {
		return nil, ErrChecksum
	}
	return content, nil
}

// inspection checks the small records of a directory before anything uses them, and repairs them where it can.
type inspection struct {
	dir      string
	readOnly bool     // it only reports
	found    []string // damage that does not stop a start
}

// note records damage, and keeps the damaged bytes unless the disk refuses them.
func (in *inspection) note(name, what string, stored []byte) {
	in.found = append(in.found, name+": "+what)
	if kept := filepath.Join(in.dir, damagedDir); !in.readOnly && os.MkdirAll(kept, 0o750) == nil {
		unique := fmt.Sprintf("%s-%08x", filepath.Base(name), crc32.ChecksumIEEE(stored))
		_ = durable.WriteFile(filepath.Join(kept, unique), stored, 0o600)
	}
}

const oneBit = "one bit is flipped"

// files checks the JSON files, and rewrites those that it corrected or that have no checksum yet. The reader of a file
// decides what worse damage means.
func (in *inspection) files() {
	for _, name := range checkedFiles {
		path := filepath.Join(in.dir, name)
		raw, err := os.ReadFile(path)
		if err != nil {
			if !errors.Is(err, fs.ErrNotExist) {
				in.found = append(in.found, err.Error())
			}
			continue
		}
		content, found := jsonTrailer.check(raw)
		if !json.Valid(content) {
			in.note(name, ErrChecksum.Error(), raw)
			continue
		}
		if found == corrected {
			in.note(name, oneBit, raw)
		}
		if found != intact && !in.readOnly {
			_ = durable.WriteFile(path, jsonTrailer.add(content), 0o600) // a replica starts on a full disk too
		}
	}
}
