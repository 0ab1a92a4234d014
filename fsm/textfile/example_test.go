package textfile_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Text in UTF-16 or Windows-1252 comes out as UTF-8 with line feeds. A workbook is refused with advice.
func Example() {
	for _, content := range []string{"\xff\xfeo\x00k\x00\r\x00\n\x00", "caf\xe9\r\n", "PK\x03\x04"} {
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
	// the file is not text: it is a workbook or a zip archive: save the sheet as CSV, or unpack the archive
	// node1\nforged line
}
