// Package book reads and writes the text form of an existing order book, with which a new history can begin.
//
//	in, out := book.NewReader(file), book.NewWriter(os.Stdout)
//	record, err := in.Next() // io.EOF after the last record of a complete book
//	err = out.Write(record)  // in the one written form
//	err = out.Close()
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Execute each record's transition, as fsm.ImportBook does. The package only reads and writes lines; the
//     state-transition function decides whether a record is valid in its place.
//   - Use a [Reader] from one goroutine. It takes a few megabytes of memory for any file.
//
// # The written form
//
// Lines end with a line feed. The first line is the title. The last one has the number of records between them, and nothing
// follows it. Fields are separated by commas, without spaces. Numbers are decimal, without sign or leading zeros. An
// address is 0x and 40 hexadecimal digits in lower case. So a book has one form: the same records give the same bytes.
//
//	holdfast book 1
//	asset,ID,DECIMALS,TOKEN,SUPPLY[,SYMBOL]
//	market,ID,BASE,QUOTE,TICK,LOT,MAKER FEE,TAKER FEE,STATUS[,SYMBOL]
//	account,ID,ADDRESS
//	balance,ACCOUNT,ASSET,AMOUNT
//	order,MARKET,ACCOUNT,SIDE,PRICE,SIZE,CLIENT ID
//	end,RECORDS
//
// STATUS is open, halted or cancel_only, SIDE is bid or ask, and a CLIENT ID of 0 means none. Units are those of package
// state: amounts and sizes in an asset's smallest listed unit, prices in quote units for a whole base unit, fees in
// millionths. A SYMBOL follows cursor.CheckSymbol, and is not part of the root.
//
// A balance is everything that an account holds of an asset, including the part that its orders lock: the import of each
// order locks its part. SUPPLY is the sum of the asset's balances, and the import compares it.
//
// # Order
//
// Each record comes after the records that it names: assets before their markets, an account before its balances, and these
// before its orders. Among orders of one market, side and price, the first one has priority. The record's number, from 1,
// is the number of its transition. So an order's record number becomes its id.
//
// # The forms that are read
//
// A book from a database or a spreadsheet is read as people save it, if its text has only one meaning:
//
//   - text that package textfile reads, with line ends of Unix or Windows, and lines
//     of at most textfile.MaxLine bytes;
//   - semicolons, tabs or pipes as separators, cells in quotes, white space around them, names in any letter case;
//   - blank lines, rows of separators alone, empty cells at the end of a row, lines above the title;
//   - a line of column names, such as order,PRICE,SIZE,SIDE,…: the columns of that kind then have that order. Any
//     other column is an error;
//   - buy and sell for bid and ask, and eth for the zero address as a TOKEN;
//   - numbers with marks between thousands, a fraction of zeros, an exponent, a plus sign or an apostrophe before them.
//
// A number with two possible meanings (1,234 is 1234 or 1.234) is an error, and so is one that a spreadsheet may have
// rounded (1.23457E+15). Every error names its line, the column and the value, and says what to write instead. A
// spreadsheet keeps 15 digits of a number, so columns with longer ones must be text cells before they are filled.
package book
