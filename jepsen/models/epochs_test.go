package models_test

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/models"
)

func TestOneWriter(t *testing.T) {
	first := models.Epoch{Number: 1, Began: 10, Writes: []uint64{11, 14}}
	for want, next := range map[string]models.Epoch{
		"":                {Number: 3, Began: 14, Writes: []uint64{15}},
		"granted twice":   {Number: 1, Began: 20},
		"lasted until 14": {Number: 2, Began: 13, Writes: []uint64{15}},
		"but wrote at 12": {Number: 2, Began: 14, Writes: []uint64{15, 12}},
	} {
		err := models.OneWriter([]models.Epoch{next, first})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", next, err, want)
		}
	}
}
