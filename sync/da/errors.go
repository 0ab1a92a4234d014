package da

import (
	"errors"
	"fmt"
)

// The ways in which reading or writing a payload fails. Compare with errors.Is; the wrapping error names the attempt and the
// provider.
var (
	// ErrAbsent: the provider does not hold the payload. Bytes that do not match the commitment count as absent
	// (WrongBytesError matches ErrAbsent), because a reader needs another provider in both cases.
	ErrAbsent = errors.New("da: payload is absent")
	// ErrUnreachable: the archive's store did not answer in time, or the network or the store as a whole failed.
	ErrUnreachable = errors.New("the store is unavailable")
	// ErrLate: a consensus client has answered, but had not served the blobs yet when a probe's caller gave up.
	ErrLate = errors.New("da: the blobs are late")
	// ErrConflict: the provider already holds another object under this name, and it was left untouched.
	ErrConflict = errors.New("da: another object stands under this name")
	// ErrMalformed: the bytes are not in the expected format, for example no envelope or no archive object.
	ErrMalformed = errors.New("da: malformed")
	// ErrUnknownCodec: this program does not know the codec id.
	ErrUnknownCodec = errors.New("da: unknown codec")
	// ErrTooLarge: a declared or actual size is above the reader's limit. Nothing was allocated for it.
	ErrTooLarge = errors.New("da: above the size limit")
	// ErrForeignReference: a reference was given to a provider that did not issue it.
	ErrForeignReference = errors.New("da: reference belongs to another provider")
	// ErrNoProvider: a Reader was asked for a reference that no configured provider serves.
	ErrNoProvider = errors.New("da: no provider serves this reference")
	// ErrRebuild: neither the archive nor the retained payloads give the blobs that a signed transaction names.
	ErrRebuild = errors.New("da: a transaction's blobs cannot be rebuilt")
)

// WrongBytesError says that a provider answered with bytes that do not match the commitment. It matches ErrAbsent.
type WrongBytesError struct {
	Provider string   // provider's name
	Object   string   // the object that was requested
	Want     [32]byte // commitment
	Got      [32]byte // hash of the bytes; zero if they could not be decoded
	Cause    error    // why they could not be decoded, or nil
}

func (e *WrongBytesError) Error() string {
	if e.Cause != nil {
		return fmt.Sprintf("da: %s: %s: wrong bytes, want %x: %v", e.Provider, e.Object, e.Want, e.Cause)
	}
	return fmt.Sprintf("da: %s: %s: wrong bytes, want %x, got %x", e.Provider, e.Object, e.Want, e.Got)
}

// Is reports that wrong bytes count as absent.
func (e *WrongBytesError) Is(target error) bool { return target == ErrAbsent }

// Unwrap returns the decoding error, if there was one.
func (e *WrongBytesError) Unwrap() error { return e.Cause }

// ConflictError says that the provider holds other content under the name. It matches ErrConflict.
type ConflictError struct {
	Provider string
	Object   string
	Cause    error // how the existing object differs
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("da: %s: %s exists with other content: %v", e.Provider, e.Object, e.Cause)
}

// Is matches ErrConflict.
func (e *ConflictError) Is(target error) bool { return target == ErrConflict }

// Unwrap returns the error about the existing object.
func (e *ConflictError) Unwrap() error { return e.Cause }
