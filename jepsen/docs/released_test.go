package docs

import (
	"os"
	"path"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/deploy/runbooks"
)

// Pagers, bookmarks and stored halts name pages by the paths of a release. testdata/packaged.txt lists the files that
// the Debian package of 0.3.0 has from deploy/.
func TestReleasedPathsRemain(t *testing.T) {
	packaged := packagePages(t)
	// Released binaries print these paths. Their alert rules and messages also name the runbooks.
	named := []string{
		"deploy/backups.md", "deploy/production.md", "deploy/stores.md", "fsm/FORMATS.md", "rpc/README.md",
	}
	pages := read(t, ".md")
	for file := range strings.FieldsSeq(readBelow(t, "testdata", ".txt")["packaged.txt"]) {
		if _, err := os.Stat(path.Join(packaged, file)); err != nil {
			t.Errorf("the package lacks %s", file)
		}
		if name, ok := strings.CutPrefix(file, "runbooks/"); ok {
			named = append(named, "deploy/"+file)
			if text, err := runbooks.Pages.ReadFile(name); err != nil || string(text) != pages["deploy/manual/"+file] {
				t.Errorf("runbooks.Pages lacks the text of %s: %v", name, err)
			}
		}
	}
	for _, name := range named {
		if text := pages[name]; !strings.Contains(text, "[in the manual](") || strings.Count(text, "\n") != 3 {
			t.Errorf("%s must have only a title and a link to the manual, but has %q", name, text)
		}
	}
}
