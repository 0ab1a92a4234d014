package main

import (
	"encoding/xml"
	"testing"
)

// carelessRun returns a minute of samples of one replica, with this memory in each quarter. The other metrics are constant.
func carelessRun(memory [4]float64) (samples []sample) {
	for second := range 60 {
		samples = append(samples, sample{seconds: float64(second), replica: "node1", values: [len(sampled)]float64{memory[second/15], 100, 50, 20}})
	}
	return samples
}

// A replica is flat if it needs no more at the end than in the second quarter. The other quarters do not count.
func TestCarelessNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		memory [4]float64
		flat   bool
	}{
		"level":            {[4]float64{400, 400, 400, 400}, true},
		"varies":           {[4]float64{400, 400, 900, 460}, true},
		"grows at first":   {[4]float64{100, 400, 400, 400}, true},
		"grows":            {[4]float64{400, 500, 600, 700}, false},
		"grows at the end": {[4]float64{400, 400, 400, 500}, false},
	} {
		needs := compareQuarters(carelessRun(c.memory), 60)
		if len(needs) != len(sampled) {
			t.Fatalf("%s: %d needs", name, len(needs))
		}
		for i, n := range needs {
			if want := c.flat || i > 0; n.Flat != want {
				t.Errorf("%s: %+v, want flat %t", name, n, want)
			}
		}
	}
}

func TestCarelessChartIsXML(t *testing.T) {
	var picture struct {
		Lines []struct {
			Points string `xml:"points,attr"`
		} `xml:"polyline"`
	}
	if err := xml.Unmarshal(drawChart(carelessRun([4]float64{1, 2, 3, 4})), &picture); err != nil || len(picture.Lines) != 2 {
		t.Errorf("%d lines: %v", len(picture.Lines), err)
	}
}
