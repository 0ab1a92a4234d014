package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"net/http"
	"path"
	"strings"
	"time"
)

//go:embed dist
var dist embed.FS

// policy lets the page run its own script and style, and ask the replicas and the L1 endpoint that its user names.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self' http: https:; " +
	"base-uri 'none'; form-action 'self'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

const searchPage = "/manual/search.html"

// contentTypes do not depend on the host, whose own table package mime reads.
var contentTypes = map[string]string{
	".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml",
	".html": "text/html; charset=utf-8", ".md": "text/html; charset=utf-8", ".png": "image/png",
}

// Handler serves the page at /, its files next to it, and the manual under /manual/. It redirects
// /manual/runbooks/ALERT to that alert's runbook. Every other path is not found. Browsers keep the files, and ask each
// time whether they are still the same, so that a replica's new version shows its own page.
func Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := r.URL.Path
		switch name {
		case "/":
			name = "/index.html"
		case "/manual/":
			name = "/manual/README.md"
		case "/manual":
			redirect(w, "manual/")
			return
		}
		if file, ok := runbookAt(name); ok {
			redirect(w, file)
			return
		}
		content, err := read(name, r.URL.Query().Get("q"))
		if err != nil {
			http.NotFound(w, r)
			return
		}
		sum := sha256.Sum256(content)
		h := w.Header()
		h.Set("Content-Type", contentTypes[path.Ext(name)])
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cache-Control", "no-cache")
		h.Set("ETag", `"`+hex.EncodeToString(sum[:16])+`"`)
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
	})
}

// redirect keeps the location relative. [http.Redirect] would make it absolute, and so drop a proxy's prefix.
func redirect(w http.ResponseWriter, location string) {
	w.Header().Set("Location", location)
	w.WriteHeader(http.StatusFound)
}

func read(name, query string) ([]byte, error) {
	if name == searchPage {
		return page{Title: "Search", Anchor: "search", ToConsole: "../", Search: searchManual(query)}.render()
	}
	if strings.HasPrefix(name, "/manual/") {
		return readManual(name)
	}
	return dist.ReadFile("dist" + name) //nolint:wrapcheck // the caller only answers "not found"
}
