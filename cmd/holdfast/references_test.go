package main

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Comments name only pages of this repository, and only invariants that ARCHITECTURE.md numbers.
func TestCommentsPointSomewhere(t *testing.T) {
	pages, sources := map[string]bool{}, map[string]string{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		name := entry.Name()
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (name == "node_modules" || name == ".git" || name == "bin" || name == "data"):
			return fs.SkipDir
		case strings.HasSuffix(name, ".md"):
			pages[name] = true
		case strings.HasSuffix(name, ".go"), strings.HasSuffix(name, ".proto"), strings.HasSuffix(name, ".sol"):
			text, err := os.ReadFile(path)
			sources[path] = string(text)
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	architecture, err := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md"))
	if err != nil {
		t.Fatal(err)
	}
	last := len(regexp.MustCompile(`(?m)^\| \d+ \| `).FindAll(architecture, -1))
	if last == 0 || len(sources) < 100 {
		t.Fatalf("found %d invariants in ARCHITECTURE.md, and %d sources", last, len(sources))
	}
	page := regexp.MustCompile(`//.*?([A-Za-z0-9_-]+\.md)\b`)
	invariants := regexp.MustCompile(`//.*\b[Ii]nvariants? (\d+(?:(?:, | and )\d+)*)`)
	for path, text := range sources {
		for _, m := range page.FindAllStringSubmatch(text, -1) {
			if !pages[m[1]] && m[1] != "NAME.md" {
				t.Errorf("%s: a comment names %s, which is not in the repository", path, m[1])
			}
		}
		for _, m := range invariants.FindAllStringSubmatch(text, -1) {
			for _, number := range regexp.MustCompile(`\d+`).FindAllString(m[1], -1) {
				if n, err := strconv.Atoi(number); err != nil || n < 1 || n > last {
					t.Errorf("%s: a comment names invariant %s; ARCHITECTURE.md has 1 to %d", path, number, last)
				}
			}
		}
	}
}

// Links between pages lead to files and headings that exist.
func TestLinksLeadSomewhere(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)#:]*)(#[^)]+)?\)`)
	links := 0
	headings := func(path string) (ids []string) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Error(err)
		}
		for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(string(text), -1) {
			ids = append(ids, "#"+strings.ReplaceAll(regexp.MustCompile(`[^a-z0-9 _-]`).ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
		}
		return ids
	}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == "data") {
			return cmp.Or(err, fs.SkipDir)
		}
		if !strings.HasSuffix(path, ".md") {
			return nil
		}
		text, err := os.ReadFile(path)
		for _, m := range link.FindAllStringSubmatch(string(text), -1) {
			links++
			target := path
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(path), filepath.FromSlash(m[1]))
			}
			if _, missing := os.Stat(target); missing != nil {
				t.Errorf("%s links to %s, which does not exist", path, m[1])
			} else if m[2] != "" && !slices.Contains(headings(target), m[2]) {
				t.Errorf("%s links to %s%s: there is no such heading", path, m[1], m[2])
			}
		}
		return err
	})
	if err != nil || links < 50 {
		t.Errorf("found %d links: %v", links, err)
	}
}
