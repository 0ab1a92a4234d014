package devnet

import (
	"math"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Only whole ranges count: not the first, with the setup, nor the last.
func TestDayOfWholeRanges(t *testing.T) {
	s := spent{commitGas: map[uint64]float64{}, verifyGas: map[uint64]float64{}}
	var headers []batch.Header
	for n := uint64(1); n <= 22; n++ { // a batch a second, which stands for a minute
		headers = append(headers, batch.Header{Number: n, FirstTimeMs: int64(n) * 1000, FirstSequence: n * 6000})
		s.commitGas[n], s.verifyGas[n] = 50_000, 30_000
	}
	s.commitGas[1], s.verifyGas[22] = 1e9, 1e9
	s.ranges = []cursor.Range{{First: 1, Last: 1}, {First: 2, Last: 11}, {First: 12, Last: 21}, {First: 22, Last: 22}}
	d := s.day(headers, 60)
	for name, c := range map[string][2]float64{
		"ranges": {float64(d.Ranges), 2}, "rate": {d.TransitionsPerSecond, 100}, "batches": {d.Batches, 1440},
		"proofs": {d.Proofs, 144}, "commits": {d.CommitGas, 1440 * 50_000}, "verifications": {d.VerifyGas, 1440 * 30_000},
	} {
		if math.Abs(c[0]-c[1]) > 0.01 {
			t.Errorf("%s: %g, want %g", name, c[0], c[1])
		}
	}
	for ranges := range 2 {
		s.ranges = s.ranges[:ranges]
		if d = s.day(headers, 60); *d != (Day{Compression: 60}) {
			t.Errorf("%d ranges give %+v", ranges, d)
		}
	}
}

func TestWhatTheProductionSettingsNeed(t *testing.T) {
	if err := (&Options{Program: 1}).validateTerms(); err == nil || !strings.Contains(err.Error(), "no exits") {
		t.Errorf("program 1: %v", err)
	}
	good := Options{ProductionRate: 100, Speed: 100, Program: 2, Proofs: "development"}
	if err := good.validateProduction(); err != nil {
		t.Fatal(err)
	}
	for flag, spoil := range map[string]func(*Options){
		"--speed":  func(o *Options) { o.Speed = 0 },
		"--proofs": func(o *Options) { o.Proofs = "execution" },
	} {
		o := good
		if spoil(&o); o.validateProduction() == nil || !strings.Contains(o.validateProduction().Error(), flag) {
			t.Errorf("a wrong %s: %v", flag, o.validateProduction())
		}
	}
}
