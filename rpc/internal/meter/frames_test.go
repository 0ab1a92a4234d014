package meter

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
)

func frame(kind, flags byte, stream uint32, payload []byte) []byte {
	b := []byte{byte(len(payload) >> 16), byte(len(payload) >> 8), byte(len(payload)), kind, flags}
	return append(binary.BigEndian.AppendUint32(b, stream), payload...)
}

func TestFramesAreFoundInAnyPieces(t *testing.T) {
	flow := slices.Concat(
		make([]byte, prefaceBytes),
		frame(frameHeaders, 0, 1, make([]byte, 40)),
		frame(frameData, 0, 1, make([]byte, 70_000)),
		frame(frameData, flagPadded, 3, append([]byte{7}, make([]byte, 307)...)),
		frame(frameData, flagPadded, 3, []byte{0}),
		frame(frameReset, 0, 1<<31|7, make([]byte, 4)),
		frame(frameData, flagEnd, 9, nil),
	)
	want := []frameHead{
		{frameHeaders, 0, 1, 40},
		{frameData, 0, 1, 70_000},
		{frameData, flagPadded, 3, 300},
		{frameData, flagPadded, 3, 0},
		{frameReset, 0, 7, 4},
		{frameData, flagEnd, 9, 0},
	}
	lots := rand.New(rand.NewPCG(1, 2))
	for longest := range 200 {
		var got []frameHead
		s := frameScanner{skip: prefaceBytes}
		for rest := flow; len(rest) > 0; {
			n := min(len(rest), 1+lots.IntN(longest+1))
			s.scan(rest[:n], func(f frameHead) { got = append(got, f) })
			rest = rest[n:]
		}
		if !slices.Equal(got, want) {
			t.Fatalf("in pieces of up to %d bytes: %v, want %v", longest+1, got, want)
		}
	}
}
