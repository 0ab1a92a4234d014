package configcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadExported(t *testing.T) {
	const key = "core.required"
	with := func(value string) string { return `{"` + key + `": ` + value + "}\r\n" }
	utf16 := "\xff\xfe" + strings.Join(strings.Split(with(`"true"`), ""), "\x00") + "\x00"
	for content, want := range map[string]string{
		utf16:                        "true",
		"\ufeff" + with(`"true"`):    "true",
		with("false"):                "false",
		with("18446744073709551615"): "18446744073709551615",
		with("null"):                 "",
		with("[1]"):                  "",
		with("1") + "{}":             "",
	} {
		file := filepath.Join(t.TempDir(), "settings.json")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := readExported(file); got[key] != want || (err != nil) != (want == "") {
			t.Errorf("%q: %v, %v", content, got, err)
		}
	}
}
