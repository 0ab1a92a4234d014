package mask

import "reflect"

// Strings returns a copy of a value in which each string has passed through change, which also gets the string's type.
// It reaches exported fields and the elements of slices, at any depth, so that a new field needs no code of its own.
func Strings[T any](value T, change func(text string, of reflect.Type) string) T {
	changeStrings(reflect.ValueOf(&value).Elem(), change)
	return value
}

func changeStrings(v reflect.Value, change func(string, reflect.Type) string) {
	switch kind := v.Kind(); {
	case !v.CanSet():
	case kind == reflect.String:
		v.SetString(change(v.String(), v.Type()))
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			changeStrings(field, change)
		}
	case kind == reflect.Slice:
		v.Set(reflect.AppendSlice(v.Slice3(0, 0, 0), v)) // a copy
		for i := range v.Len() {
			changeStrings(v.Index(i), change)
		}
	}
}
