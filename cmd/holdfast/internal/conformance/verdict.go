package conformance

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

// Verdict is the result of Play.
type Verdict struct {
	Version int    `json:"version"` // of the file
	Core    string `json:"core"`
	Matched bool   `json:"matched"` // whether the core matched the steps itself, instead of following them
	Rules   int    `json:"rules"`
	Agreed  int    `json:"agreed"` // number of rules before the difference
	// Difference is nil if the core agrees with every rule.
	Difference *Difference `json:"difference"`
	NotChecked []string    `json:"not_checked"`
}

// Difference is the first step that a core is seen to get wrong. If the core has not attested every batch, the mistake
// may be in an earlier step of the rule.
type Difference struct {
	Rule       string          `json:"rule"`
	Text       string          `json:"text"`
	Line       int             `json:"line"`
	Transition json.RawMessage `json:"transition"`
	Code       string          `json:"code"` // the right result
	Detail     string          `json:"detail"`

	silent bool // the core has not answered
}

func (d *Difference) Error() string { return d.Detail }

func (s *Step) difference(format string, args ...any) *Difference {
	return &Difference{Line: s.Line, Transition: s.JSON, Code: s.Code, Detail: fmt.Sprintf(format, args...)}
}

func (s *Step) silence(format string, args ...any) *Difference {
	d := s.difference(format, args...)
	d.silent = true
	return d
}

// notChecked lists what a run cannot have shown.
func (p *player) notChecked(f *File, v *Verdict) (all []string) {
	add := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	if later := v.Rules - v.Agreed - 1; later > 0 {
		add("the %d rules after the difference", later)
	}
	refused, unplayable, standby := 0, 0, 0
	for _, rule := range f.Rules {
		if !p.matches(&rule) {
			standby++
		}
		for _, s := range rule.Steps {
			if s.Code != accepted && s.From == "" {
				refused++
			} else if s.Code != accepted {
				unplayable++
			}
		}
	}
	flag := "--orders"
	if p.Engine != nil {
		flag = "--mode checked"
	}
	if v.Matched {
		add("following, except for %d rules: run again without %s", standby, flag)
	} else {
		add("%d rejected or invalid steps, which no stream shows: checked mode needs %s", refused, flag)
	}
	add("balances and fees, unless the core's checksums include funds: the kit cannot see whether they do")
	if !p.led && v.Difference == nil {
		add("leading, because the core did not take the lease when it was free")
	}
	add("%d rejected entries of the L1 queue, which a cluster never sends", unplayable)
	add("what the file leaves out: %s", strings.Join(slices.Sorted(maps.Keys(f.NotCovered)), ", "))
	return all
}

// WriteTable prints the verdict for people.
func (v *Verdict) WriteTable(w io.Writer) {
	how := "following"
	if v.Matched {
		how = "matching in checked mode"
	}
	output.Row(w, "core", v.Core+", "+how)
	output.Row(w, "agrees with", fmt.Sprintf("%d of %d rules of version %d", v.Agreed, v.Rules, v.Version))
	if d := v.Difference; d != nil {
		output.Row(w, "differs in", d.Rule+": "+d.Text)
		output.Row(w, fmt.Sprint("line ", d.Line), string(d.Transition))
		output.Row(w, "right result", d.Code)
		output.Row(w, "the core", d.Detail)
	}
	name := "not checked"
	for _, what := range v.NotChecked {
		output.Row(w, name, what)
		name = ""
	}
}
