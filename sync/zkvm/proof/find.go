package proof

import "bytes"

// Find returns a copy of a well-formed proof of a system from within other data, or nil. Such a proof has a known
// selector, that version's length, and points on the curve. Find does not verify it.
func Find(system System, data []byte) []byte {
	for _, r := range releases() {
		size := len(r.Selector) + r.size()
		for rest := data; r.System == system; rest = rest[1:] {
			at := bytes.Index(rest, r.Selector[:])
			if at < 0 || len(rest)-at < size {
				break
			}
			rest = rest[at:]
			if _, _, err := decodeBody(rest[size-bodySize : size]); err == nil {
				return bytes.Clone(rest[:size])
			}
		}
	}
	return nil
}

// size returns the length of a version's proofs after their selector.
func (r *release) size() int {
	if r.layout == layoutFive {
		return 3*32 + bodySize
	}
	return bodySize
}
