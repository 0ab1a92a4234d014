package wire_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func TestAPIPageHasEveryRejectionCode(t *testing.T) {
	page, err := os.ReadFile("../../deploy/manual/integrate/api.md")
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for code := state.Accepted + 1; !strings.HasPrefix(code.String(), "code_"); code++ {
		want = append(want, fmt.Sprintf("| %d | `%s` |", code, code))
	}
	want = append(want, fmt.Sprintf("| %d | `%s` |", session.ClientIDQuota, wire.CodeName(session.ClientIDQuota)))
	got := regexp.MustCompile("(?m)^\\| \\d+ \\| `\\w+` \\|").FindAllString(string(page), -1)
	if !slices.Equal(got, want) {
		t.Errorf("the page has the codes\n%q\nwant\n%q", got, want)
	}
}
