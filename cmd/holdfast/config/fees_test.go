package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

func capsOf(c *config.Config) string { return fmt.Sprint(c.L1.CapsInWei()) }

// Each cap takes a fraction exactly, and keeps it in everything that is written.
func TestFeeCapsTakeFractions(t *testing.T) {
	for _, c := range []struct{ text, wei, printed string }{
		{"0.5", "500000000", "0.5"},
		{".25", "250000000", "0.25"},
		{"1e-3", "1000000", "0.001"},
		{"0.000000001", "1", "0.000000001"},
		{"50.10", "50100000000", "50.1"}, // its whole part is the default of the tip
		{"30.0", "30000000000", "30"},
		{"18446744073709551615.999999999", "18446744073709551615999999999", "18446744073709551615.999999999"},
	} {
		keys := []string{"max_fee_gwei", "max_tip_gwei", "max_blob_fee_gwei"}
		var set []string
		for _, key := range keys {
			set = append(set, "l1."+key+"="+c.text)
		}
		cfg, warnings := warned(t, config.Sources{File: write(t, saved), Set: set})
		file, err := cfg.FileYAML()
		if err != nil {
			t.Fatal(err)
		}
		printed, err := cfg.YAML()
		if err != nil {
			t.Fatal(err)
		}
		again, more := warned(t, config.Sources{File: write(t, file)})
		want := c.wei + " " + c.wei + " " + c.wei
		if capsOf(cfg) != want || capsOf(again) != want || warnings+more != "" {
			t.Errorf("%s is %s wei, and %s from its file; %s", c.text, capsOf(cfg), capsOf(again), warnings+more)
		}
		for _, key := range keys {
			if line := "\n  " + key + ": " + c.printed + "\n"; !strings.Contains(printed, line) {
				t.Errorf("%s: no %q in\n%s", c.text, line, printed)
			}
		}
	}
}

func TestFractionsOfFeeCapsAreReplacedAndCompared(t *testing.T) {
	load := func(set ...string) *config.Config {
		c, _ := warned(t, config.Sources{File: write(t, saved), Set: set})
		return c
	}
	c := load("l1.max_fee_gwei=7.5", "l1.max_fee_gwei=7", "l1.max_tip_gwei=2.5", "l1.max_blob_fee_gwei=3.5")
	c.L1.MaxBlobFeeGwei = 4
	if got := capsOf(c); got != "7000000000 2500000000 4000000000" || c.L1.MaxTipGwei != 2 {
		t.Errorf("the caps are %s wei, the tip's field is %d", got, c.L1.MaxTipGwei)
	}
	if got := fmt.Sprint(c.Fractions()); got != "map[l1.max_tip_gwei:2.5]" {
		t.Errorf("the fractions are %s", got)
	}
	if doc, err := c.JSON(); err != nil || !strings.Contains(string(doc), `"max_tip_gwei": 2.5,`) {
		t.Errorf("%v: %s", err, doc)
	}
	text, err := c.YAML()
	if err != nil {
		t.Fatal(err)
	}
	if values, err := config.ReadValues(text); err != nil || values["l1.max_tip_gwei"] != "2.5" {
		t.Errorf("other replicas see a tip of %s, %v", values["l1.max_tip_gwei"], err)
	}
}

func TestFaultsOfFeeCaps(t *testing.T) {
	for text, want := range map[string]string{
		"0.0000000001": "at most nine digits", "-0.5": "must be 0 to", "0.0": "must not be 0", "0,5": "such as 50 or 0.5",
	} {
		_, err := config.Load(config.Sources{File: write(t, saved), Set: []string{"l1.max_tip_gwei=" + text}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
	got, err := config.PlainValue("l1.max_tip_gwei", "1.5")
	if err != nil || got != "1.5" {
		t.Errorf("config set takes 1.5 as %q, %v", got, err)
	}
}
