package docs

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// A reader finds each page in the index, each alert in the table of symptoms, and each procedure in that table or among
// the planned procedures.
func TestManualListsEveryPage(t *testing.T) {
	pages := readBelow(t, checkout+"/deploy/manual", ".md")
	for name := range pages {
		list, entry := pages["README.md"], "]("+name+")"
		switch {
		case name == "README.md":
			continue
		case strings.HasPrefix(name, "runbooks/Holdfast"):
			list, entry = pages["repair/README.md"], "["+strings.TrimSuffix(path.Base(name), ".md")+"]("
		case strings.HasPrefix(name, "runbooks/"):
			list, entry = pages["repair/README.md"]+pages["operate/tasks.md"], "](../"+name+")"
		}
		if !strings.Contains(list, entry) {
			t.Errorf("no table lists %s; deploy/manual/manual.go says where its row belongs", name)
		}
	}
}

// The simulation excuses a loss only by a sentence of the manual, which its README quotes.
func TestPermitsQuoteTheManual(t *testing.T) {
	var manual string
	for _, page := range readBelow(t, checkout+"/deploy/manual", ".md") {
		manual += strings.Join(strings.Fields(page), " ")
	}
	_, permits, _ := strings.Cut(readBelow(t, checkout+"/jepsen/simulation", ".md")["README.md"], "\n## Permits\n")
	permits, _, _ = strings.Cut(permits, "\n## ")
	quotes := find(regexp.MustCompile(`\| "([^"]+)"`), permits)
	if rows := strings.Count(permits, "\n| ") - 2; len(quotes) != rows {
		t.Errorf("%d permits have %d quotations", rows, len(quotes))
	}
	for _, quote := range quotes {
		if !strings.Contains(manual, quote) {
			t.Errorf("the manual does not say %q", quote)
		}
	}
}
