package setup

import (
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

func TestEndpointsOfInit(t *testing.T) {
	t.Setenv("THIRD", "http://c")
	for flag, want := range map[string]string{
		"http://a":                      "1 of 1",
		"http://a/?chains=1,2":          "1 of 1",
		"http://a,https://b":            "2 of 2",
		"http://a, https://b,env:THIRD": "2 of 3",
		"http://c,https://b,env:THIRD": "L1 client configuration: " +
			"endpoint 2 repeats endpoint 0, which would agree with itself",
	} {
		var l1 config.L1
		client, err := (&Options{L1: flag, ChainID: 1}).takeEndpoints(&l1)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%d of %d", l1.EffectiveQuorum(), len(l1.Endpoints))
			client.Close()
		}
		if got != want {
			t.Errorf("--l1 %s: %s, want %s", flag, got, want)
		}
	}
}
