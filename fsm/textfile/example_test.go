package textfile_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Text with a byte order mark comes out as UTF-8 with line feeds. Windows-1252 is refused.
func Example() {
	for _, content := range []string{"\xff\xfeo\x00k\x00\r\x00\n\x00", "\ufeffcafé\r\n", "caf\xe9"} {
		text, err := textfile.Decode([]byte(content))
		if err != nil {
			fmt.Println(err)
			continue
		}
		fmt.Printf("%q\n", text)
	}
	fmt.Println(textfile.Printable("node1\nforged line"))
	// Output:
	// "ok\n"
	// "café\n"
	// line 1: the file is not text in UTF-8: save it as UTF-8, and a spreadsheet as CSV UTF-8
	// node1\nforged line
}
