package console

import (
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// servedManual returns what is served for each file of the manual's directory, by the path of its URL. It checks that
// each page is whole.
func servedManual(t *testing.T) map[string]string {
	t.Helper()
	files, served := os.DirFS("../../deploy/manual"), map[string]string{}
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(name) == ".go" {
			return err
		}
		source, err := fs.ReadFile(files, name)
		at, kind := "/manual/"+name, "image/"
		w := get(t, at, "")
		served[at] = w.Body.String()
		if path.Ext(name) == ".md" {
			kind = "text/html"
			checkWhole(t, at, served[at], string(source))
		}
		if w.Code != http.StatusOK || !strings.HasPrefix(w.Header().Get("Content-Type"), kind) {
			t.Errorf("%s: status %d with %v", at, w.Code, w.Header())
		}
		return err
	})
	if err != nil || len(served) == 0 {
		t.Fatalf("found %d files: %v", len(served), err)
	}
	return served
}

func checkWhole(t *testing.T, at, page, source string) {
	t.Helper()
	if !strings.HasPrefix(source, "# ") || !strings.Contains(page, "<h1") {
		t.Errorf("%s does not begin with a title", at)
	}
	if blocks, want := strings.Count(page, "<pre>"), strings.Count(source, "```")/2; blocks < want {
		t.Errorf("%s shows %d of its %d blocks of commands", at, blocks, want)
	}
	if strings.Contains(page, ` style="`) {
		t.Errorf("%s has an inline style, which the Content-Security-Policy forbids", at)
	}
	if strings.Contains(page, "raw HTML omitted") {
		t.Errorf("%s has a word in angle brackets outside backquotes, which the page leaves out", at)
	}
}

// Every link, anchor and picture of the manual leads to something that is served, also under a proxy's path.
func TestManualIsServedWithoutDeadLinks(t *testing.T) {
	served := servedManual(t)
	for _, at := range []string{"/", "/icon.svg", "/console.css", "/manual/"} {
		if w := get(t, at, ""); w.Code == http.StatusOK {
			served[at] = w.Body.String()
		}
	}
	links := regexp.MustCompile(`(?:src|href)="([^":]+)"`)
	for at, page := range served {
		if path.Ext(at) != ".md" {
			continue
		}
		for _, m := range links.FindAllStringSubmatch(page, -1) {
			to, err := (&url.URL{Path: "/proxy" + at}).Parse(m[1])
			if err != nil {
				t.Fatal(err)
			}
			target, proxied := strings.CutPrefix(to.Path, "/proxy")
			if !proxied || served[target] == "" {
				t.Errorf("%s links to %s, which is not served", at, m[1])
			} else if to.Fragment != "" && !strings.Contains(served[target], ` id="`+to.Fragment+`"`) {
				t.Errorf("%s links to %s, but the served page has no such anchor", at, m[1])
			}
		}
	}
}

func TestManualOpensWithItsIndex(t *testing.T) {
	if w := get(t, "/manual", ""); w.Code != http.StatusFound || w.Header().Get("Location") != "manual/" {
		t.Errorf("/manual: status %d with %v", w.Code, w.Header())
	}
	index := get(t, "/manual/", "").Body.String()
	for _, want := range []string{
		`href="#start"`, `href="../manual/operate/tasks.md#planned-procedures"`, "the architecture (ARCHITECTURE.md)",
	} {
		if !strings.Contains(index, want) {
			t.Errorf("the index lacks %s", want)
		}
	}
}

// The console knows only an alert's name. It must get to the same page as the pager does.
func TestAnAlertsNameLeadsToItsRunbook(t *testing.T) {
	rules, err := os.ReadFile("../../deploy/prometheus/rules/holdfast.yml")
	if err != nil {
		t.Fatal(err)
	}
	rule := regexp.MustCompile(`(?s)- alert: (\w+).*?runbook_url: \S+/(\w+\.md)`)
	alerts := rule.FindAllStringSubmatch(string(rules), -1)
	if want := strings.Count(string(rules), "- alert: "); len(alerts) != want || want == 0 {
		t.Fatalf("found the runbooks of %d of %d alerts", len(alerts), want)
	}
	for _, a := range alerts {
		w := get(t, "/manual/runbooks/"+a[1], "")
		if w.Code != http.StatusFound || w.Header().Get("Location") != a[2] {
			t.Errorf("%s: status %d with %v, want %s", a[1], w.Code, w.Header(), a[2])
		}
	}
}

func TestSearchLeadsToTheSection(t *testing.T) {
	for query, want := range map[string]string{
		"--KEEP-disputed":        "<mark>--keep-disputed</mark>",
		"HoldfastDiskFull":       `<ol class="hits">` + "\n" + `<li><a href="runbooks/HoldfastDiskFull.md#`,
		"order  amend":           `<a href="reference/commands.md#holdfast-order-amend">`,
		"disk xyzzy":             "No section has all",
		"the":                    "The best 30 of",
		" ":                      "Type some words",
		"\xff İ \x00":            "No section has all",
		`"><script>`:             `value="&#34;&gt;&lt;script&gt;"`,
		strings.Repeat("a", 501): "at most 500 bytes",
	} {
		w := get(t, searchPage+"?q="+url.QueryEscape(query), "")
		if got := w.Body.String(); w.Code != http.StatusOK || !strings.Contains(got, want) {
			t.Errorf("%q: status %d, and no %s in\n%s", query, w.Code, want, got)
		}
	}
}

func TestEverySectionThatASearchFindsIsServed(t *testing.T) {
	served := servedManual(t)
	for _, s := range index() {
		if s.Anchor == "" || !strings.Contains(served["/manual/"+s.File], ` id="`+s.Anchor+`"`) {
			t.Errorf("%s has no anchor %q", s.File, s.Anchor)
		}
	}
}
