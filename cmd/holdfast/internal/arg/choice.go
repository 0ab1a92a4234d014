package arg

import (
	"fmt"
	"strings"
)

// Choice is a flag that accepts a few named values.
type Choice[T interface {
	comparable
	fmt.Stringer
}] struct {
	Value *T
	All   []T
}

func (c Choice[T]) String() string {
	if c.Value == nil {
		return "" // pflag calls String on a zero value
	}
	return (*c.Value).String()
}

// Type implements pflag.Value.
func (c Choice[T]) Type() string { return "string" }

// Set accepts the name of one of the values. JSON has underscores where the manual has hyphens, so both are accepted.
func (c Choice[T]) Set(text string) error {
	var names []string
	for _, v := range c.All {
		if strings.ReplaceAll(v.String(), "_", "-") == strings.ReplaceAll(text, "_", "-") {
			*c.Value = v
			return nil
		}
		names = append(names, v.String())
	}
	return fmt.Errorf("must be %s", strings.Join(names, ", "))
}
