package rangecoder_test

import (
	"bytes"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da/rangecoder"
)

// The decoder that deploy/manual/reference/formats.md publishes reads every form that Encode writes.
func TestDecoderOfTheFormatsPage(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("the decoder is written in Python, and there is no python3")
	}
	page, err := os.ReadFile("../../../deploy/manual/reference/formats.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "\n```python\n")
	program, _, found := strings.Cut(rest, "\n```\n")
	if !found {
		t.Fatal("the page has no decoder")
	}
	flow := batch.EncodePayload(nil, generated(t, 300))
	rare := batch.EncodePayload(nil, rapid.SliceOfN(rapid.Custom(drawTransition), 40, 60).Example(3))
	for form, payload := range [][]byte{
		[]byte("stored"), bytes.Repeat([]byte("bytes "), 50),
		append([]byte{9}, flow[1:]...), // a container of another version
		flow, rare,
	} {
		packed := rangecoder.Encode(nil, payload)
		if want := min(form, 3); int(packed[0]) != want {
			t.Errorf("payload %d has form %d, want %d", form, packed[0], want)
		}
		c := exec.CommandContext(t.Context(), python, "-c", program, strconv.Itoa(len(payload)))
		c.Stdin = bytes.NewReader(packed)
		var says bytes.Buffer
		c.Stderr = &says
		if got, err := c.Output(); err != nil || !bytes.Equal(got, payload) {
			t.Errorf("form %d: %d bytes became %d: %v\n%s", packed[0], len(payload), len(got), err, &says)
		}
	}
}
