// Package textfile reads text files as people save them, and escapes foreign text so that it stays text.
//
//	text, err := textfile.Decode([]byte("caf\xe9\r\n")) // "café\n"
//	textfile.Printable("node1\nforged line")            // one line, with the line feed escaped
//
// The package's example runs this.
//
// Editors, spreadsheets and databases write the same text in different ways: with Windows or old Mac line ends, with a
// byte order mark, as UTF-16 (Excel's "Unicode text") or in Windows-1252. Every file that a user writes is read through
// this package. Its callers see only one form: UTF-8 without a byte order mark, and lines that end with a line feed.
//
// A file that is not text at all, such as a workbook or an archive, is refused with [ErrNotText]. The error says how to
// save the file as text.
package textfile
