package bundle

import (
	"fmt"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/params"
)

func TestEncodeStaysWithinTheLimitOnCreationCode(t *testing.T) {
	for _, inputs := range []int{1, 200, 5000} {
		queries := make([]Query, 5000)
		for i := range queries {
			queries[i].Data = fmt.Sprintf("%0*d", MaxData-3, i%inputs)
		}
		if size := len(Encode(queries)); size > params.MaxInitCodeSize || size < params.MaxInitCodeSize*9/10 {
			t.Errorf("%d different inputs make %d bytes", inputs, size)
		}
	}
}

func TestDecode(t *testing.T) {
	known, header := Answer{Returned, "old"}, string(make([]byte, 41))
	for body, want := range map[string][]Answer{
		"\x03":               {known},
		"\x03\x02\x00\x02no": {known, {Failed, "no"}},
		"\x00\x00\x00":       {{}},
		"":                   nil,
		"\x01\x00":           nil,
		"\x01\x00\x04cut":    nil,
		"\x04\x00\x00":       nil,
		"\x03\x03\x03":       nil,
	} {
		page, err := Decode([]byte(header+body), []Query{{Known: known}, {}})
		if !slices.Equal(page.Answers, want) || (err != nil) != (want == nil) {
			t.Errorf("%q: %v, %v; want %v", body, page.Answers, err, want)
		}
	}
}
