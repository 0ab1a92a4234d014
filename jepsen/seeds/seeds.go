// Package seeds chooses the seeds of a test with random faults, the same way in all these tests.
//
//	HOLDFAST_SIM_SEED=7 go test ...      only seed 7
//	HOLDFAST_SIM_SEEDS=50 go test ...    seeds 1 to 50
package seeds

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
)

// The environment variables: One names a single seed, and Many the number of seeds from 1 on.
const (
	One  = "HOLDFAST_SIM_SEED"
	Many = "HOLDFAST_SIM_SEEDS"
)

// Chosen returns the first seed and the number of seeds. One wins over Many; without either there are usual seeds. It
// returns an error if a variable is not a number below 2^32.
func Chosen(usual uint64) (first, count uint64, err error) {
	one, err := number(One)
	if err != nil {
		return 0, 0, err
	}
	many, err := number(Many)
	if err != nil {
		return 0, 0, err
	}
	if one != 0 {
		return one, 1, nil
	}
	return 1, cmp.Or(many, usual), nil
}

func number(name string) (uint64, error) {
	text := os.Getenv(name)
	if text == "" {
		return 0, nil
	}
	v, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", name, err)
	}
	return v, nil
}
