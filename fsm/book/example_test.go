package book_test

import (
	"errors"
	"io"
	"os"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/book"
)

// A Reader takes a book as a spreadsheet saved it. A Writer writes the one canonical form.
func Example() {
	in := book.NewReader(strings.NewReader(`holdfast book 1
Asset; 1; 6; 0x0000000000000000000000000000000000000001; 1 500 000
Account; 7; 0x0000000000000000000000000000000000000007
Balance; 7; 1; 1.5E+6
End; 3
`))
	out := book.NewWriter(os.Stdout)
	for {
		record, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			panic(err)
		}
		if err = out.Write(record); err != nil {
			panic(err)
		}
	}
	if err := out.Close(); err != nil {
		panic(err)
	}
	// Output:
	// holdfast book 1
	// asset,1,6,0x0000000000000000000000000000000000000001,1500000
	// account,7,0x0000000000000000000000000000000000000007
	// balance,7,1,1500000
	// end,3
}
