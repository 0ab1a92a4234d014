package docs

import (
	"maps"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A comment names a Go file of its own package without a directory, and any other one with the end of its path.
func TestNamedFilesExist(t *testing.T) {
	files := read(t, ".go", ".md")
	paths := slices.Collect(maps.Keys(files))
	file := regexp.MustCompile(`(?:^|[\s(\x60\[])((?:[a-z0-9]+/)*[A-Za-z0-9][\w-]*\.(?:go|md))\b`)
	for name, text := range prose(t) {
		for _, named := range find(file, text) {
			_, exists := files[path.Join(path.Dir(name), named)]
			if !exists && (strings.Contains(named, "/") || path.Ext(name) != ".go" || path.Ext(named) != ".go") {
				exists = slices.ContainsFunc(paths, func(p string) bool { return strings.HasSuffix("/"+p, "/"+named) })
			}
			if !exists {
				t.Errorf("%s names %s, which does not exist", name, named)
			}
		}
	}
}

func TestNamedTestsExist(t *testing.T) {
	var tests []string
	declaration := regexp.MustCompile(`(?m)^(?:func|contract) (\w+)`)
	for _, source := range read(t, ".go", ".sol") {
		tests = append(tests, find(declaration, source)...)
	}
	slow, err := os.ReadFile("../../.ci/slow")
	if err != nil {
		t.Fatal(err)
	}
	texts := prose(t)
	texts[".ci/slow"] = string(slow)
	test := regexp.MustCompile(`\b((?:Test|Benchmark|Fuzz)[A-Z]\w+)`)
	for name, text := range texts {
		for _, named := range find(test, text) {
			if !slices.Contains(tests, named) {
				t.Errorf("%s names %s, which is no test", name, named)
			}
		}
	}
}

func TestNamedInvariantsExist(t *testing.T) {
	texts := prose(t)
	_, table, _ := strings.Cut(texts["ARCHITECTURE.md"], "\n## Invariants\n")
	last := len(find(regexp.MustCompile(`(?m)^\| (\d+) \| `), table))
	list, number := regexp.MustCompile(`\b[Ii]nvariants? (\d+(?:(?:, | and )\d+)*)`), regexp.MustCompile(`(\d+)`)
	named := 0
	for name, text := range texts {
		for _, digits := range find(number, strings.Join(find(list, text), " ")) {
			named++
			if n, err := strconv.Atoi(digits); err != nil || n < 1 || n > last {
				t.Errorf("%s names invariant %s; ARCHITECTURE.md has 1 to %d", name, digits, last)
			}
		}
	}
	if named == 0 {
		t.Error("found no comment that names an invariant")
	}
}

func TestLinksLeadSomewhere(t *testing.T) { checkLinks(t, checkout) }

// packagePages returns a directory with the pages of the Debian package.
func packagePages(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	pages := exec.CommandContext(t.Context(), checkout+"/deploy/release/pages", "v1.2.3", dir)
	if out, err := pages.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

func TestLinksOfThePackageLeadSomewhere(t *testing.T) {
	dir := packagePages(t)
	checkLinks(t, dir)
	online := regexp.MustCompile(`/blob/v1\.2\.3/([^)#]+)`)
	for name, text := range readBelow(t, dir, ".md") {
		for _, file := range find(online, text) {
			if _, err := os.Stat(path.Join(checkout, file)); err != nil {
				t.Errorf("%s links to %s in the repository, which does not exist", name, file)
			}
		}
	}
}

func checkLinks(t *testing.T, dir string) {
	t.Helper()
	pages := readBelow(t, dir, ".md")
	link, heading := regexp.MustCompile(`\]\(([^):]+)\)`), regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation := regexp.MustCompile(`[^a-z0-9 _-]`)
	links := 0
	for name, text := range pages {
		for _, target := range find(link, text) {
			links++
			file, id, _ := strings.Cut(target, "#")
			file = path.Join(path.Dir(name), file)
			if target[0] == '#' {
				file = name
			}
			hasID := func(title string) bool {
				return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(title), ""), " ", "-") == id
			}
			if _, err := os.Stat(path.Join(dir, file)); err != nil {
				t.Errorf("%s links to %s, which does not exist", name, target)
			} else if id != "" && !slices.ContainsFunc(find(heading, pages[file]), hasID) {
				t.Errorf("%s links to %s, but the page has no such heading", name, target)
			}
		}
	}
	if links < 50 {
		t.Errorf("found only %d links", links)
	}
}
