package oldercopy

import "testing"

// level is a state that ends where its mark says.
func level(edit func(*Facts)) Facts {
	f := Facts{
		NowMs: 100_000, Mark: Mark{Sequence: 10, Batch: 2, Index: 50, TimeMs: 5000}, L1Batch: 2,
		Index: 50, BeganIndex: 50, Sealed: 2, Began: 10, Applied: 10, InSealed: 10,
	}
	edit(&f)
	return f
}

func TestMarkSign(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*Facts)
		want Sign
	}{
		"level":                 {func(*Facts) {}, None},
		"no mark":               {func(f *Facts) { f.Mark.Sequence = 0 }, None},
		"shorter when it began": {func(f *Facts) { f.Began = 9 }, Shorter},
		"open, late":            {func(f *Facts) { f.Open, f.OpenFirstMs = 1, 6001 }, AcceptedLater},
		"open, in the slack":    {func(f *Facts) { f.Open, f.OpenFirstMs = 1, 6000 }, None},
		"later ones are open":   {func(f *Facts) { f.Applied, f.Index, f.Open, f.OpenFirstMs = 11, 51, 1, 9000 }, None},
		"sealed, late":          {func(f *Facts) { f.Holder = &Batch{FirstMs: 159_999} }, AcceptedLater},
		"by a wrong clock":      {func(f *Facts) { f.Holder = &Batch{FirstMs: 160_000} }, None},
		"more in as long a log": {func(f *Facts) { f.Applied = 11 }, AcceptedEarlier},
		"next sealed after":     {func(f *Facts) { f.Next = &Batch{Number: 3, Index: 51} }, None},
		"next sealed before":    {func(f *Facts) { f.Next = &Batch{Number: 3, Index: 50} }, AcceptedEarlier},
		"next in its batches":   {func(f *Facts) { f.Next = &Batch{Number: 2, Index: 51} }, AcceptedEarlier},
	} {
		if got := level(c.edit).MarkSign(); got != c.want {
			t.Errorf("%s: sign %d, want %d", name, got, c.want)
		}
	}
}

// The leadership began at index 60. The mark counts 10 transitions in 2 batches at index 50.
func TestWhatARollbackExplains(t *testing.T) {
	late, early := &Batch{FirstMs: 9000}, &Batch{Number: 2, Index: 55}
	for name, c := range map[string]struct {
		rollbacks    []Rollback
		began        uint64
		holder, next *Batch
		want         Sign
	}{
		"before the mark":               {[]Rollback{{50, 12, 9}}, 9, nil, nil, Shorter},
		"after the mark":                {[]Rollback{{51, 10, 9}}, 9, nil, nil, None},
		"of a shorter state":            {[]Rollback{{51, 9, 8}}, 12, nil, nil, Shorter},
		"the second after the mark":     {[]Rollback{{40, 3, 2}, {51, 10, 8}, {52, 8, 7}}, 7, nil, nil, None},
		"just before the leadership":    {[]Rollback{{60, 12, 9}}, 9, nil, nil, None},
		"in the leadership":             {[]Rollback{{61, 12, 9}}, 9, nil, nil, Shorter},
		"of the mark's transition":      {[]Rollback{{51, 12, 9}}, 10, late, nil, None},
		"of that one, before the mark":  {[]Rollback{{50, 12, 9}}, 10, late, nil, AcceptedLater},
		"that keeps the mark's":         {[]Rollback{{51, 12, 10}}, 10, late, nil, AcceptedLater},
		"of the next transition":        {[]Rollback{{51, 12, 10}}, 11, nil, early, None},
		"that keeps the next one, also": {[]Rollback{{51, 12, 11}}, 11, nil, early, AcceptedEarlier},
	} {
		f := level(func(f *Facts) {
			f.Index, f.BeganIndex, f.Began, f.Rollbacks, f.Holder, f.Next = 70, 60, c.began, c.rollbacks, c.holder, c.next
		})
		if got := f.MarkSign(); got != c.want {
			t.Errorf("%s: sign %d, want %d", name, got, c.want)
		}
	}
}

func TestDecisions(t *testing.T) {
	type outcome struct {
		refuses bool
		begins  Stage
		halt    Sign
		then    Stage
	}
	passes, waits := outcome{false, Confirmed, None, Confirmed}, outcome{false, Undecided, None, Undecided}
	cleared := outcome{true, Behind, None, Confirmed}
	for name, c := range map[string]struct {
		edit func(*Facts)
		want outcome
	}{
		"level":        {func(*Facts) {}, passes},
		"older":        {func(f *Facts) { f.Began = 9 }, outcome{true, Behind, Shorter, Behind}},
		"halted":       {func(f *Facts) { f.Began, f.IntakeHalted = 9, true }, outcome{false, Behind, Shorter, Behind}},
		"waived":       {func(f *Facts) { f.Began, f.Waived, f.Unread = 9, true, true }, cleared},
		"was behind":   {func(f *Facts) { f.Stage = Behind }, cleared},
		"behind L1":    {func(f *Facts) { f.L1Batch = 3 }, outcome{true, Behind, BehindL1, Confirmed}},
		"unread":       {func(f *Facts) { f.Unread = true }, waits},
		"copy":         {func(f *Facts) { f.OnCopy = true }, passes},
		"unread, copy": {func(f *Facts) { f.Unread, f.OnCopy = true, true }, outcome{true, Undecided, None, Undecided}},
		"unread, open": {func(f *Facts) { f.Unread, f.Open = true, 1 }, outcome{true, Undecided, None, Undecided}},
		"open again":   {func(f *Facts) { f.Unread, f.Open, f.Stage = true, 1, Undecided }, waits},
		"in the cut":   {func(f *Facts) { f.Cut, f.InSealed = true, 9 }, waits},
		"before a cut": {func(f *Facts) { f.Cut = true }, passes},
		"after a cut":  {func(f *Facts) { f.Cut, f.InSealed, f.Open = true, 8, 1 }, passes},
		"not retained": {func(f *Facts) { f.InSealed = 0 }, passes},
	} {
		f := level(c.edit)
		if got := (outcome{Refusal(f) != "", Begin(f), Decide(f).Halt, Decide(f).Stage}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
