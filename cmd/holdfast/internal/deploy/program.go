package deploy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// ParseProgramVersion reads the version's number in --program; it returns 0 for an empty text.
func ParseProgramVersion(text string) (uint32, error) {
	if text == "" {
		return 0, nil
	}
	n, err := literal.Uint(text, 32)
	if err != nil || !slices.Contains(zkvm.Versions(), uint32(n)) {
		return 0, exitcode.Usagef("--program names version %q; this build has %d", text, zkvm.Versions())
	}
	return uint32(n), nil
}

var errUnknownKey = errors.New("this build does not know the program's key")

// ProgramVersionFor returns the program version of a deployment: the named one, or else the one that a verifier's key
// belongs to, or without a key the newest. It refuses a key of another version than the named one. It also refuses to
// guess the version of an unknown key, because the version decides for good whether the contract has exits.
func ProgramVersionFor(named uint32, key [32]byte) (uint32, error) {
	for _, v := range zkvm.Versions() {
		id, err := zkvm.ID(v)
		sp1, keyErr := zkvm.SP1Key(v)
		if !errors.Is(keyErr, zkvm.ErrNoKey) {
			err = errors.Join(err, keyErr)
		}
		if err != nil {
			return 0, err
		}
		if key != develop.Program(id) && fmt.Sprintf("%#x", key) != sp1 {
			continue
		}
		if named != 0 && named != v {
			return 0, exitcode.Usagef("version %d is named, but the verifier's key is that of version %d", named, v)
		}
		return v, nil
	}
	if key != [32]byte{} && named == 0 {
		return 0, exitcode.Usagef("%w %#x: name its version with --program", errUnknownKey, key)
	}
	return cmp.Or(named, zkvm.ProgramVersion), nil
}

// ProgramDocument is a version of the zkVM program in this build.
type ProgramDocument struct {
	Version uint32 `json:"version"`
	SP1Key  string `json:"sp1_key"` // empty until the version is released
}

// BuiltPrograms returns the versions of the zkVM program in this build.
func BuiltPrograms() ([]ProgramDocument, error) {
	var programs []ProgramDocument
	for _, v := range zkvm.Versions() {
		key, err := zkvm.SP1Key(v)
		if err != nil && !errors.Is(err, zkvm.ErrNoKey) {
			return nil, err
		}
		programs = append(programs, ProgramDocument{v, key})
	}
	return programs, nil
}
