package arg

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
)

// UseReader makes a flag of pflag's integer or duration types read its text as arguments and files do. By itself pflag
// reads 0010 as 8, and knows no days. Package root calls it for every flag, so commands declare theirs as usual.
func UseReader(f *pflag.Flag) {
	t := reflect.Indirect(reflect.ValueOf(f.Value)).Type()
	if t.PkgPath() != reflect.TypeFor[pflag.Flag]().PkgPath() {
		return
	}
	kind, isList := strings.CutSuffix(f.Value.Type(), "Slice")
	read := readerOf(kind)
	if read == nil {
		return
	}
	f.Value = &readFlag{Value: f.Value, read: read, isList: isList}
	if f.DefValue == "0s" || f.DefValue == "[]" {
		f.DefValue = "" // the help omits these defaults only for pflag's own types
	}
}

// readerOf returns the reader for one of pflag's type names, or nil.
func readerOf(kind string) func(string) (any, error) {
	name := strings.TrimRight(kind, "0123456789")
	bits, err := strconv.Atoi(kind[len(name):])
	if err != nil {
		bits = strconv.IntSize
	}
	switch name {
	case "uint":
		return func(text string) (any, error) { return literal.Uint(text, bits) }
	case "int":
		return func(text string) (any, error) { return literal.Int(text, bits) }
	case "duration":
		return func(text string) (any, error) { return config.Duration(text) }
	}
	return nil
}

// readFlag reads a text, and gives pflag's value the result in a form that has only one meaning.
type readFlag struct {
	pflag.Value
	read   func(string) (any, error)
	isList bool
}

func (f *readFlag) Set(text string) error {
	items := []string{text}
	if f.isList {
		items = strings.Split(text, ",")
	}
	for i, item := range items {
		value, err := f.read(item)
		if err != nil {
			return err
		}
		items[i] = fmt.Sprint(value)
	}
	return f.Value.Set(strings.Join(items, ","))
}
