package console

// The manual has under a megabyte of text, so a search reads all of it. It looks for substrings, because operators
// paste flags, keys and parts of log lines, which an index of words would split or stem.

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/yuin/goldmark/text"

	"github.com/holdfast-rollup/holdfast/deploy/manual"
)

const (
	maxQueryBytes = 500
	maxHits       = 30
	excerptWords  = 14 // on each side of a match

	// A section's score counts each word's first occurrences in its text, and more for a heading or the whole phrase.
	countedRepeats = 5
	headingScore   = 10
	phraseScore    = 10
)

// search is the answer to a query.
type search struct {
	Query, Summary string
	Hits           []hit
}

// hit is a section that has all words of a query, with an excerpt.
type hit struct {
	*indexed
	Before, Match, After string
	score                int
}

// indexed is a section with its folded forms.
type indexed struct {
	section
	foldedPage, foldedHeading, foldedText string
}

// fold lowers the case of ASCII letters alone, so that every byte keeps its position.
func fold(s string) string {
	b := []byte(s)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] += 'a' - 'A'
		}
	}
	return string(b)
}

var index = sync.OnceValue(func() (all []indexed) {
	files, _ := fs.Glob(manual.Files, "*/*.md") // the pattern is valid
	markdown := newMarkdown().Parser()
	for _, file := range files {
		source, _ := manual.Files.ReadFile(file) // it is embedded
		for _, s := range sectionsOf(file, markdown.Parse(text.NewReader(source)), source) {
			all = append(all, indexed{s, fold(s.Page), fold(s.Heading), fold(s.text)})
		}
	}
	return all
})

func searchManual(query string) *search {
	if len(query) > maxQueryBytes {
		return &search{Summary: fmt.Sprintf("A search has at most %d bytes. Try fewer words.", maxQueryBytes)}
	}
	s, words := &search{Query: query}, strings.Fields(fold(query))
	if len(words) == 0 {
		s.Summary = "Type some words, a flag, a key, or a part of a message."
		return s
	}
	sections := index()
	for i := range sections {
		if h, found := sections[i].find(words); found {
			s.Hits = append(s.Hits, h)
		}
	}
	slices.SortStableFunc(s.Hits, func(a, b hit) int { return cmp.Compare(b.score, a.score) })
	switch n := len(s.Hits); {
	case n == 0:
		s.Summary = "No section has all of these words. Try fewer, or only their beginnings."
	case n > maxHits:
		s.Summary, s.Hits = fmt.Sprintf("The best %d of %d sections:", maxHits, n), s.Hits[:maxHits]
	}
	for i := range s.Hits {
		s.Hits[i].excerpt(words)
	}
	return s
}

func (s *indexed) find(words []string) (h hit, found bool) {
	for _, word := range words {
		score := min(strings.Count(s.foldedText, word), countedRepeats)
		if strings.Contains(s.foldedHeading, word) {
			score += headingScore
		}
		if score == 0 && !strings.Contains(s.foldedPage, word) {
			return h, false
		}
		h.score += score
	}
	if len(words) > 1 && strings.Contains(s.foldedText, strings.Join(words, " ")) {
		h.score += phraseScore * len(words)
	}
	h.indexed = s
	return h, h.score > 0
}

// excerpt shows the whole phrase, or else the first word that the text has, or else the text's beginning.
func (h *hit) excerpt(words []string) {
	var from, to int
	for _, wanted := range slices.Insert(slices.Clone(words), 0, strings.Join(words, " ")) {
		if at := strings.Index(h.foldedText, wanted); at >= 0 {
			from, to = at, at+len(wanted)
			break
		}
	}
	before, after := strings.Split(h.text[:from], " "), strings.Split(h.text[to:], " ")
	if len(before) > excerptWords {
		before = append([]string{"…"}, before[len(before)-excerptWords:]...)
	}
	if len(after) > excerptWords {
		after = append(after[:excerptWords], "…")
	}
	h.Before, h.Match, h.After = strings.Join(before, " "), h.text[from:to], strings.Join(after, " ")
}
