package docs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func TestIntegratorsPageHasEveryRejectionCode(t *testing.T) {
	var want []string
	for code := state.Accepted + 1; !strings.HasPrefix(code.String(), "code_"); code++ {
		want = append(want, fmt.Sprintf("%d | `%s`", code, code))
	}
	got := find(regexp.MustCompile("(?m)^\\| (\\d+ \\| `\\w+`) \\|"), read(t, ".md")["rpc/INTEGRATING.md"])
	if !slices.Equal(got, want) {
		t.Errorf("the page has the codes\n%q\nwant\n%q", got, want)
	}
}
