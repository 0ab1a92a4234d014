package config_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// fillStrings puts a text into every string of a value.
func fillStrings(t *testing.T, v reflect.Value, text string) {
	t.Helper()
	switch kind := v.Kind(); {
	case kind == reflect.String:
		v.SetString(text)
	case kind == reflect.Struct:
		for f, field := range v.Fields() {
			if f.IsExported() && f.Tag.Get("yaml") != "-" {
				fillStrings(t, field, text)
			}
		}
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 3, 3))
		for i := range v.Len() {
			fillStrings(t, v.Index(i), text)
		}
	case kind > reflect.Complex128:
		t.Errorf("Masked does not look into a %s", v.Type())
	}
}

func TestURLIsMaskedUnderEveryKey(t *testing.T) {
	c := config.Default()
	fillStrings(t, reflect.ValueOf(&c).Elem(), "https://user:hunter2@host/hunter2")
	c.DA.AltDA = "host/hunter2"
	before := fmt.Sprint(c)
	if text, err := c.YAML(); err != nil || strings.Contains(text, "hunter2") {
		t.Errorf("%v\n%s", err, text)
	}
	if fmt.Sprint(c) != before {
		t.Error("masking has changed the configuration")
	}
}
