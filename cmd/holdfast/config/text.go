package config

// A text is used as it was typed. Word processors, web pages and files of variables add characters that nobody sees, or
// that only look like YAML's. A value with those would name another directory, replica or host, so it is a fault.

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

const (
	quotes       = "\"'`\u201c\u201d\u201e\u2018\u2019"
	hiddenSpaces = "\u00a0\u202f\u200b"
)

// hiddenSyntax matches a line with a no-break or zero-width space where YAML needs a plain one.
var hiddenSyntax = regexp.MustCompile(`^ *(?:- *)?(?:\w+: *)?[` + hiddenSpaces + `]`)

var plainPunctuation = strings.NewReplacer(
	"\u201c", `"`, "\u201d", `"`, "\u201e", `"`, "\u2018", "'", "\u2019", "'",
	"\u00a0", " ", "\u202f", " ", "\u200b", "")

// isQuoted reports whether a value begins with a quote that no parser has removed.
func isQuoted(text string) bool { return strings.TrimLeft(text, quotes) != text }

// checkText refuses a text with stray characters. A fault repeats only paths, because a text may be a secret.
func (d *decoder) checkText(n ast.Node, path, text string) {
	isPath := namesFile(path, text)
	problem := ""
	switch {
	case isQuoted(text) && d.inFile:
		problem = "begins with a quote that would be part of the value: use plain quotes, and only one pair"
	case isQuoted(text):
		problem = "has quotes that would be part of the value: remove them"
	case textfile.Trim(text) != text:
		problem = "begins or ends with a space that would be part of the value: remove it"
	case !isPath && strings.ContainsAny(text, hiddenSpaces):
		problem = "has a no-break or zero-width space: remove it"
	case isPath:
		d.checkTwin(n, path, text)
	}
	if problem == "" {
		return
	}
	if isPath && d.holdsData(text) {
		problem += fmt.Sprintf("; first rename %q, which exists under that name", diskPath(text))
	}
	d.fault(n, path, problem)
}

// checkTwin refuses a path without data if a path that looks the same has some. Early releases read the one as the
// other, and a replica would begin an empty history next to its own.
func (d *decoder) checkTwin(n ast.Node, path, text string) {
	twin := plainPunctuation.Replace(text)
	if number, ok := n.(*ast.IntegerNode); ok {
		twin = fmt.Sprint(number.Value)
	}
	if twin != text && !d.holdsData(text) && d.holdsData(twin) {
		d.fault(n, path, fmt.Sprintf("is %+q, which is missing or empty, but %+q has data: "+
			"write that path, or rename it", diskPath(text), diskPath(twin)))
	}
}

// namesFile reports whether a key's value names a file or a directory.
func namesFile(path, value string) bool {
	_, key := cutLast(path)
	key, _, _ = strings.Cut(key, "[")
	paths := strings.Fields("data_dir directory cache_dir keys file keystore passphrase tls archive")
	return slices.Contains(paths, key) || strings.HasPrefix(value, "file:")
}

// diskPath returns the path in a value that is a path, a reference to a file, or a file URL.
func diskPath(value string) string {
	if path, isURL := strings.CutPrefix(value, "file://"); isURL {
		path, _, _ = strings.Cut(path, "?")
		return path
	}
	return strings.TrimPrefix(value, "file:")
}

// holdsData reports whether a path exists and is no empty directory.
func (d *decoder) holdsData(value string) bool {
	entries, err := os.ReadDir(absolute(d.dir, diskPath(value)))
	if err != nil {
		return !os.IsNotExist(err)
	}
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != "lost+found" })
}

// checkChecksums refuses each address whose letter case shows a mistyped digit (EIP-55).
func (d *decoder) checkChecksums() {
	check := func(path, address string) {
		_, malformed := ParseAddress(strings.ToLower(address))
		if _, err := ParseAddress(address); err != nil && malformed == nil {
			d.faults = append(d.faults, Fault{Path: path, Problem: err.Error()})
		}
	}
	check("l1.contract", d.config.L1.Contract)
	check("l1.submitter_key.account", d.config.L1.SubmitterKey.Account)
	check("l1.prover_key.account", d.config.L1.ProverKey.Account)
	check("l1.publisher_key.account", d.config.L1.PublisherKey.Account)
	for i, address := range d.config.Consistency.AcceptedSubmitters {
		check(fmt.Sprintf("consistency.accepted_submitters[%d]", i), address)
	}
}
