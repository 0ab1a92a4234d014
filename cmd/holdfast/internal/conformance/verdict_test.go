package conformance

import (
	"fmt"
	"strings"
	"testing"
)

// Claims may leave out the checksum of funds, as attestations may.
func TestVerdictsOfBothFormsSayWhatFundsDependOn(t *testing.T) {
	for _, matched := range []bool{false, true} {
		got := fmt.Sprint((&player{led: true}).notChecked(&File{}, &Verdict{Matched: matched}))
		if !strings.Contains(got, "balances and fees") {
			t.Errorf("matched %v: %s", matched, got)
		}
	}
}
