package console

import (
	"io/fs"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/deploy/manual/runbooks"
)

// Every runbook is served as a page with all its commands, and every link on it leads to something that is served.
func TestRunbooksAreServedWithoutDeadLinks(t *testing.T) {
	names, err := fs.Glob(runbooks.Pages, "*.md")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	links := regexp.MustCompile(`(?:src|href)="([^"#]+)`)
	for _, name := range names {
		base := &url.URL{Path: "/runbooks/" + name}
		w := get(t, base.Path, "")
		page := w.Body.String()
		if !strings.HasPrefix(w.Header().Get("Content-Type"), "text/html") || !strings.Contains(page, "<h1") {
			t.Errorf("%s: status %d with %v", name, w.Code, w.Header())
		}
		source, _ := runbooks.Pages.ReadFile(name) // it was just listed
		if blocks, want := strings.Count(page, "<pre>"), strings.Count(string(source), "```")/2; blocks < want {
			t.Errorf("%s shows %d of its %d blocks of commands", name, blocks, want)
		}
		if strings.Contains(page, "raw HTML omitted") {
			t.Errorf("%s has a word in angle brackets outside backquotes, which the page leaves out", name)
		}
		for _, m := range links.FindAllStringSubmatch(page, -1) {
			if to, failed := base.Parse(m[1]); failed != nil || get(t, to.Path, "").Code != http.StatusOK {
				t.Errorf("%s links to %s, which is not served", name, m[1])
			}
		}
	}
}
