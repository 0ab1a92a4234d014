package docs

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const checkout = "../.."

// read returns the text of each file of the checkout that has one of the extensions, by its path from the top level.
func read(t *testing.T, extensions ...string) map[string]string {
	t.Helper()
	return readBelow(t, checkout, extensions...)
}

// readBelow is read for any directory.
func readBelow(t *testing.T, dir string, extensions ...string) map[string]string {
	t.Helper()
	tree, texts := os.DirFS(dir), map[string]string{}
	made := []string{".git", "bin", "data", "dist", "node_modules", "target"}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() && slices.Contains(made, entry.Name()) {
			return cmp.Or(err, fs.SkipDir)
		}
		if entry.IsDir() || !slices.Contains(extensions, path.Ext(name)) {
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		texts[name] = string(text)
		return err
	})
	if err != nil || len(texts) == 0 {
		t.Fatalf("found %d files with %v: %v", len(texts), extensions, err)
	}
	return texts
}

// prose returns the sentences of the checkout: each page whole, and the comments of each source file.
func prose(t *testing.T) map[string]string {
	t.Helper()
	texts := read(t, ".md")
	for name, source := range read(t, ".go", ".proto", ".sol") {
		var comments strings.Builder
		for line := range strings.Lines(source) {
			if code, comment, ok := strings.Cut(line, "// "); ok && strings.Count(code, `"`)%2 == 0 {
				comments.WriteString(comment)
			}
		}
		texts[name] = comments.String()
	}
	return texts
}

// find returns the first group of each match.
func find(pattern *regexp.Regexp, text string) (found []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
