package config

// Values may have the forms that people use, as long as these have one meaning. An error shows the value and valid
// forms.

import (
	"fmt"
	"math/big"
	"reflect"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
)

// setText reads text into a value that is neither a section nor a list. The key's name tells the unit of a number.
func setText(v reflect.Value, key, text string) error {
	switch {
	case v.Type() == reflect.TypeFor[time.Duration]():
		d, err := Duration(text)
		v.SetInt(int64(d))
		return err
	case v.Kind() == reflect.String:
		v.SetString(text)
	case v.Kind() == reflect.Bool:
		switch strings.ToLower(text) {
		case "true", "yes", "on":
			v.SetBool(true)
		case "false", "no", "off":
			v.SetBool(false)
		default:
			return wrongForm(text, "true or false")
		}
	default:
		n, err := parseNumber(key, text)
		switch {
		case err != nil:
			return err
		case v.CanUint() && (!n.IsUint64() || v.OverflowUint(n.Uint64())):
			return fmt.Errorf("is %s; must be 0 to %d", text, ^uint64(0)>>(64-v.Type().Bits()))
		case v.CanUint():
			v.SetUint(n.Uint64())
		case !n.IsInt64() || v.OverflowInt(n.Int64()):
			return fmt.Errorf("is %s, which is too large", text)
		default:
			v.SetInt(n.Int64())
		}
	}
	return nil
}

func wrongForm(text, want string) error { return fmt.Errorf("is %q; must be %s", text, want) }

// term matches a number with its unit.
var term = regexp.MustCompile(`^([0-9]*\.?[0-9]+)\s*([a-zA-Zµ]+)\s*`)

// decimal matches a number without a unit.
var decimal = regexp.MustCompile(`^-?\d+(\.\d+)?([eE][+-]?\d{1,2})?$`)

// grouped matches a number that is a thousand times larger in many countries.
var grouped = regexp.MustCompile(`^[1-9]\d{0,2}\.\d{3}$`)

// timeUnit returns the length of a unit by one of its names, or 0 for an unknown name.
func timeUnit(name string) time.Duration {
	if len(name) > 1 {
		name = strings.ToLower(name)
	}
	switch name {
	case "ns", "nanosecond", "nanoseconds":
		return time.Nanosecond
	case "us", "µs", "microsecond", "microseconds":
		return time.Microsecond
	case "ms", "msec", "millisecond", "milliseconds":
		return time.Millisecond
	case "s", "sec", "secs", "second", "seconds":
		return time.Second
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return 24 * time.Hour
	}
	return 0
}

// Duration reads any form of a duration in a file or a flag: 250ms, 5 s, 1.5h, 1h30m, 2 days or 0.
func Duration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	const want = `a duration with its unit, such as 250ms, 10s, 1.5h or 2d`
	sum := new(big.Rat)
	rest := strings.TrimSpace(text)
	for rest != "" {
		parts := term.FindStringSubmatch(rest)
		if parts == nil || timeUnit(parts[2]) == 0 {
			return 0, wrongForm(text, want)
		}
		n, _ := new(big.Rat).SetString(parts[1])
		sum.Add(sum, n.Mul(n, big.NewRat(int64(timeUnit(parts[2])), 1)))
		rest = rest[len(parts[0]):]
	}
	if !sum.IsInt() || !sum.Num().IsInt64() || text == "" {
		return 0, wrongForm(text, want)
	}
	return time.Duration(sum.Num().Int64()), nil
}

// countsBytes reports whether a key's value is a number of bytes, or of bytes per second.
func countsBytes(key string) bool {
	return strings.HasSuffix(key, "_bytes") || strings.HasSuffix(key, "_byte_rate")
}

// parseNumber reads a whole number in the forms of package literal, or with an exponent. A number of bytes may also
// have a unit.
func parseNumber(key, text string) (*big.Int, error) {
	want := "a whole number, such as 1000"
	if countsBytes(key) {
		want = "a number of bytes, such as 1073741824, or with a unit, such as 1GiB or 500 MB"
	} else if strings.HasPrefix(key, "max_") && strings.HasSuffix(key, "_gwei") {
		want = "a number of gwei, such as 50 or 0.5"
	}
	digits := strings.TrimPrefix(strings.TrimSpace(text), "+")
	if n, ok := new(big.Int).SetString(literal.Unpadded(digits), 0); ok {
		return n, nil
	}
	if grouped.MatchString(digits) {
		return nil, fmt.Errorf("is %q, whose point can separate thousands or decimals; must be %s", text, want)
	}
	factor := int64(1)
	if parts := term.FindStringSubmatch(digits); countsBytes(key) && parts != nil && len(parts[0]) == len(digits) {
		var known bool
		if factor, known = byteUnit(parts[2]); !known {
			return nil, wrongForm(text, want)
		}
		if digits = parts[1]; factor == 0 {
			return nil, fmt.Errorf("is %q, which can mean %[2]s%[3]sB or %[2]s%[3]siB; must name one of them", text, digits, strings.ToUpper(parts[2]))
		}
	}
	if !decimal.MatchString(digits) {
		return nil, wrongForm(text, want)
	}
	n, _ := new(big.Rat).SetString(digits)
	if n.Mul(n, big.NewRat(factor, 1)); !n.IsInt() {
		return nil, wrongForm(text, want)
	}
	return n.Num(), nil
}

// byteUnit returns the number of bytes in a unit. It returns 0 for a single letter, which some programs read as a power
// of 1000 and others as a power of 1024.
func byteUnit(name string) (bytes int64, known bool) {
	name = strings.ToLower(name)
	if name == "b" || name == "byte" || name == "bytes" {
		return 1, true
	}
	power := strings.IndexByte("kmgtp", name[0]) + 1
	base := map[string]int64{"": 0, "b": 1000, "i": 1024, "ib": 1024}
	each, known := base[name[1:]]
	if power == 0 || !known {
		return 1, false
	}
	bytes = min(each, 1)
	for range power {
		bytes *= each
	}
	return bytes, true
}
