package fsm

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

var errKeyCount = errors.New("keys and submissions differ in number")

// applyKeyedEntry is applyEntry for submissions of which some have a key instead of a session.
func (a *applier) applyKeyedEntry(body []byte, result *Result) (err error) {
	if a.keys, body, err = command.CutKeys(a.keys[:0], body); err != nil {
		return err
	}
	if err = a.decodeClaimedEntry(body); err != nil {
		return err
	}
	if len(a.keys) != len(a.entry.Submissions) {
		return fmt.Errorf("decode committed entry: %w", errKeyCount)
	}
	if result.Err = a.r.requireVersion(KeyedEntries); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	for i, key := range a.keys {
		a.entry.Submissions[i].Key = key
	}
	return a.executeEntry(result)
}
