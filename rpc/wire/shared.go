package wire

import "fmt"

// SubmitSharedRequest and SubmitSharedResponse are each one list of messages, in field 1.

// MaxShared is the most calls in one SubmitSharedRequest.
const MaxShared = 1024

// TagShared begins each call of a SubmitSharedRequest, and each answer of a SubmitSharedResponse.
const TagShared = 1<<3 | 2

// SplitShared appends the encoded calls of a SubmitSharedRequest, or the answers of a response. They point into b.
func SplitShared(dst [][]byte, b []byte) ([][]byte, error) {
	s, n := NewScan(b), 0
	for ; n < MaxShared && s.Is(TagShared); n++ {
		dst = append(dst, s.Bytes())
	}
	if n == 0 || !s.Done() {
		return nil, &FieldError{Field: "calls", Problem: fmt.Sprintf("must have 1 to %d entries, and be the only field", MaxShared)}
	}
	return dst, nil
}
