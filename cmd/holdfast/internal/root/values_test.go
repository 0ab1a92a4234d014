package root

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
)

// Every flag, also a hidden one, reads numbers and durations alike. A flag of a new type needs a row here.
func TestEveryFlagUsesTheReaders(t *testing.T) {
	const refused = ""
	whole := map[string]string{
		"0010": "10", "09": "9", "0_10": "10", "0x10": "16", "0o10": "8", "1_00": "100", "": refused, "1,0": refused,
	}
	spellings := map[string]map[string]string{
		"int": whole, "uint": whole, "intSlice": {"010,0x10": "[10,16]"}, "float": {"010": "10"},
		"duration": {"14d": "336h0m0s", "1 day 010h": "34h0m0s", "-1.5s": "-1.5s", "0": "0s", "5": refused},
		"bool":     nil, "string": nil, "stringSlice": nil, "stringArray": nil,
		"id|symbol": whole, "id|address": whole, "amount": whole, "rate": whole,
	}
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			cases, known := spellings[strings.TrimRight(f.Value.Type(), "0123456789")]
			if !known {
				t.Errorf("%s --%s has the unknown type %s", c.CommandPath(), f.Name, f.Value.Type())
			}
			for text, want := range cases {
				err := f.Value.Set(text)
				got := f.Value.String()
				if (err != nil) != (want == refused) || err == nil && got != want {
					t.Errorf("%s --%s %q is %s, %v; want %q", c.CommandPath(), f.Name, text, got, err, want)
				}
			}
		})
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(allCommands())
}

func TestTimeSpellings(t *testing.T) {
	const midnight = 1798329600000
	for text, want := range map[string]int64{
		"2026-12-27": midnight, "2026-12-27 00:00:01": midnight + 1000, "2026-12-27T00:00:00.007Z": midnight + 7,
		"2026-12-27T01:00:00+01:00": midnight, "1798329600000": midnight, "0": 0, "010": 10,
		"99999999999999": 99999999999999, "9223372036854775807": 1<<63 - 1,
	} {
		if got, err := arg.Time("--from", text); got != want || err != nil {
			t.Errorf("%s is %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"20261227", "202612270000", "20261227000000", "1798329600", "1798329600000000"} {
		if _, err := arg.Time("--from", text); !strings.Contains(fmt.Sprint(err), "mean 2026-12-27T00:00:00Z") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
