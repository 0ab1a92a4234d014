package arg

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
)

// Time reads the time in a flag, and returns it in milliseconds since the Unix epoch. It accepts these milliseconds,
// RFC 3339, a date, and an age. A time without a zone is in UTC, as commands print it, and a date is its midnight.
func Time(flag, text string) (int64, error) {
	if ms, err := literal.Int(text, 64); err == nil {
		return ms, checkMilliseconds(flag, ms)
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly} {
		if at, err := time.Parse(layout, strings.Replace(strings.ToUpper(text), " ", "T", 1)); err == nil {
			return at.UnixMilli(), nil
		}
	}
	if age, err := config.Duration(text); err == nil && age > 0 {
		return time.Now().Add(-age).UnixMilli(), nil
	}
	return 0, exitcode.Usagef("%s is %q; must be a time as 2026-01-02T15:04:05Z or milliseconds since the Unix epoch, "+
		"a date as 2026-01-02, or an age such as 24h", flag, text)
}

// checkMilliseconds refuses a number that is a time of this century in another notation, and far from it as
// milliseconds. Other numbers pass, because scripts write 1 or 99999999999999 for an open end.
func checkMilliseconds(flag string, n int64) error {
	readings := []time.Time{time.Unix(n, 0), time.UnixMicro(n), time.Unix(0, n)}
	const compact = "20060102150405"
	digits := strconv.FormatInt(n, 10)
	if at, err := time.Parse(compact[:min(len(digits), len(compact))], digits); err == nil {
		readings = slices.Insert(readings, 0, at)
	}
	plausible := func(at time.Time) bool { return at.Year() >= 2020 && at.Year() <= 2100 }
	i := slices.IndexFunc(readings, plausible)
	if i < 0 || plausible(time.UnixMilli(n)) {
		return nil
	}
	return exitcode.Usagef("%s is %d, which as milliseconds since the Unix epoch is in the year %d; "+
		"if you mean %s, write that", flag, n, time.UnixMilli(n).UTC().Year(), readings[i].UTC().Format(time.RFC3339))
}
