package console

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func get(t *testing.T, path, tag string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody)
	if tag != "" {
		r.Header.Set("If-None-Match", tag)
	}
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, r)
	return w
}

// The page and its files are served with their types and the policy. A browser that has them gets 304.
func TestPageIsServedWhole(t *testing.T) {
	page := get(t, "/", "")
	paths := []string{"/"}
	for _, m := range regexp.MustCompile(`(?:src|href)="([^"]+)"`).FindAllStringSubmatch(page.Body.String(), -1) {
		paths = append(paths, "/"+m[1])
	}
	if len(paths) != 4 {
		t.Errorf("the page names %q; want its script, its style and its icon", paths[1:])
	}
	packed := 0
	for _, path := range paths {
		w := get(t, path, "")
		h := w.Header()
		if w.Code != http.StatusOK || h.Get("Content-Type") == "" || h.Get("X-Content-Type-Options") != "nosniff" || h.Get("Cache-Control") != "no-cache" {
			t.Errorf("%s: status %d with %v", path, w.Code, h)
		}
		if csp := h.Get("Content-Security-Policy"); !strings.HasPrefix(csp, "default-src 'none'; ") || strings.Contains(csp, "unsafe") || strings.Contains(csp, "*") {
			t.Errorf("%s: Content-Security-Policy is %q", path, csp)
		}
		var out bytes.Buffer
		z := gzip.NewWriter(&out)
		_, _ = z.Write(w.Body.Bytes())
		_ = z.Close()
		packed += out.Len()
		again := get(t, path, h.Get("ETag"))
		if again.Code != http.StatusNotModified || again.Body.Len() > 0 {
			t.Errorf("%s, asked for again: status %d with %d bytes", path, again.Code, again.Body.Len())
		}
		if other := get(t, path, `"another"`); other.Code != http.StatusOK {
			t.Errorf("%s, for a browser that has an older one: status %d", path, other.Code)
		}
	}
	if packed > 300<<10 {
		t.Errorf("the page has %d bytes packed; at most 300 KiB", packed)
	}
}

func TestOtherPathsAreNotFound(t *testing.T) {
	for _, path := range []string{
		"/dist/index.html", "/console.go", "/markets/1", "/..%2fconsole.go", "//", "/runbooks/HoldfastDiskFull.md",
		"/manual/manual.go", "/manual/start", "/manual/../README.md",
		"/manual/runbooks/", "/manual/runbooks/HoldfastDisk", "/manual/runbooks/A%20lost%20cluster",
	} {
		if w := get(t, path, ""); w.Code != http.StatusNotFound {
			t.Errorf("%s: status %d", path, w.Code)
		}
	}
}

// The page works without any network but its replica.
func TestPageNamesNoOtherHost(t *testing.T) {
	entries, err := dist.ReadDir("dist")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		for _, url := range regexp.MustCompile(`(?:https?:)?//[a-z0-9-]+\.[a-z0-9.-]+`).FindAllString(get(t, "/"+e.Name(), "").Body.String(), -1) {
			if url != "http://www.w3.org" { // XML namespaces, which browsers do not load
				t.Errorf("%s names %s", e.Name(), url)
			}
		}
	}
}
