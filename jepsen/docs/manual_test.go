package docs

import (
	"path"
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
