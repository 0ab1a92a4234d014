package zkvm

// Invariant of this file: the bytes of a released program never change, because contracts hold the key that SP1 derives
// from them. The package comment says how the source moves on nevertheless.

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

//go:generate go run ./build

// ProgramVersion is the newest released program version, which `holdfast init` gives a new cluster; headers name it.
const ProgramVersion = 2

// FirstVersion is assumed where a contract or a program key comes without a version: it was once the only one.
const FirstVersion = 1

// NewestVersion is the version of the newest embedded guest, which may be unreleased.
const NewestVersion = guest.ProgramVersion

// ErrNoKey says that SP1 cannot prove a program version yet.
var ErrNoKey = errors.New("it is not released, and has no SP1 key yet")

// programs holds program/VERSION, with a packed program and a manifest for each Artifact.
//
//go:embed program
var programs embed.FS

// Artifact is a form that the guest is committed in. Both are built from the same source.
type Artifact string

// The executor runs the wasm module; SP1, a zkVM, proves runs of the RISC-V executable.
const (
	Wasm Artifact = "guest.wasm"
	SP1  Artifact = "sp1.elf"
)

// Packed is the name of the file that has the program, packed with zstd.
func (a Artifact) Packed() string { return string(a) + ".zst" }

// Manifest is the name of the file that describes it.
func (a Artifact) Manifest() string {
	return strings.TrimSuffix(string(a), path.Ext(string(a))) + ".json"
}

// Manifest describes a committed guest.
type Manifest struct {
	SHA256    string `json:"sha256"`     // of the program, in hexadecimal
	Bytes     int    `json:"bytes"`      // of the program
	GoVersion string `json:"go_version"` // that built it; another one builds other bytes
	Version   uint32 `json:"version"`    // ProgramVersion of the source it was built from

	ID  string `json:"id,omitempty"`  // of the wasm module: see ID
	Key string `json:"key,omitempty"` // of the executable for SP1: see SP1Key

	// Commit is the Git commit whose source gives these bytes with GoVersion. It is empty until the version is
	// released.
	Commit string `json:"commit,omitempty"`
}

// Versions are the program versions that this build has a guest of, ascending.
func Versions() []uint32 {
	entries, err := programs.ReadDir("program")
	if err != nil {
		return nil // cannot happen: the directory is embedded
	}
	var versions []uint32
	for _, e := range entries {
		if v, err := strconv.ParseUint(e.Name(), 10, 32); err == nil {
			versions = append(versions, uint32(v))
		}
	}
	slices.Sort(versions)
	return versions
}

func embedded(version uint32, file string) ([]byte, error) {
	b, err := programs.ReadFile(path.Join("program", strconv.FormatUint(uint64(version), 10), file))
	if err != nil {
		return nil, fmt.Errorf("%w: %d; this program has %d", ErrProgramVersion, version, Versions())
	}
	return b, nil
}

// ReadManifest gives the manifest of an embedded guest; ErrProgramVersion if there is none of the version.
func (a Artifact) ReadManifest(version uint32) (Manifest, error) {
	var m Manifest
	b, err := embedded(version, a.Manifest())
	if err != nil {
		return m, err
	}
	if err = json.Unmarshal(b, &m); err != nil {
		return Manifest{}, fmt.Errorf("zkvm: manifest of guest %d: %w", version, err)
	}
	if m.Version != version {
		return Manifest{}, fmt.Errorf("zkvm: the guest of version %d says that it is %d", version, m.Version)
	}
	return m, nil
}

// ID is the id of a program version: the SHA-256 of its first wasm module. Evidence files and contracts for development
// proofs hold it.
func ID(version uint32) (id [32]byte, err error) {
	m, err := Wasm.ReadManifest(version)
	if err != nil {
		return id, err
	}
	if n, err := hex.Decode(id[:], []byte(m.ID)); err != nil || n != len(id) {
		return id, fmt.Errorf("zkvm: manifest of guest %d: %q is no SHA-256", version, m.ID)
	}
	return id, nil
}

// SP1Key is the hash of the verifying key that SP1 derives from a version's executable, as 0x and 64 digits. It is the value
// for zkvm.program and for the contract's adapter. ErrNoKey if the version is unreleased and has none yet.
func SP1Key(version uint32) (string, error) {
	m, err := SP1.ReadManifest(version)
	if err == nil && m.Key == "" {
		err = fmt.Errorf("program version %d: %w", version, ErrNoKey)
	}
	return m.Key, err
}

// ids returns a hash of the ids of all embedded guests, in the order of their versions. Two programs with the same hash
// execute alike.
func ids() (all [32]byte, err error) {
	h := sha256.New()
	for _, v := range Versions() {
		id, err := ID(v)
		if err != nil {
			return all, err
		}
		h.Write(id[:])
	}
	return [32]byte(h.Sum(nil)), nil
}

// Program unpacks an embedded guest and checks it against its manifest. sum is the module's SHA-256.
// ErrProgramVersion if there is none of the version.
func Program(version uint32) (module []byte, sum [32]byte, err error) { return unpack(version, Wasm) }

// SP1Program does the same with the executable that SP1 proves.
func SP1Program(version uint32) (executable []byte, sum [32]byte, err error) {
	return unpack(version, SP1)
}

func unpack(version uint32, artifact Artifact) (program []byte, sum [32]byte, err error) {
	m, err := artifact.ReadManifest(version)
	if err != nil {
		return nil, sum, err
	}
	packed, err := embedded(version, artifact.Packed())
	if err != nil {
		return nil, sum, err
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		return nil, sum, fmt.Errorf("zkvm: zstd decoder: %w", err)
	}
	defer decoder.Close()
	if program, err = decoder.DecodeAll(packed, make([]byte, 0, max(m.Bytes, 0))); err != nil {
		return nil, sum, fmt.Errorf("zkvm: unpack %s of version %d: %w", artifact, version, err)
	}
	sum = sha256.Sum256(program)
	if got := hex.EncodeToString(sum[:]); got != m.SHA256 {
		return nil, sum, fmt.Errorf("zkvm: %s of version %d hashes to %s, its manifest says %s", artifact, version, got, m.SHA256)
	}
	return program, sum, nil
}
