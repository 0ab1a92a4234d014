// Package textfile reads text files as people save them, and escapes foreign text so that it stays text.
//
//	text, err := textfile.Decode([]byte("\ufeffcafé\r\n")) // "café\n"
//	textfile.Printable("node1\nforged line")               // one line, with the line feed escaped
//
// The package's example runs this.
//
// Every file that a user writes is read through this package. It may be UTF-8, with or without a byte order mark, or
// UTF-16 with one (Excel's "Unicode text"). Any other file is refused with [ErrNotText] and the line of its first wrong
// byte. The encoding is never guessed, because a wrong guess silently changes names and paths.
package textfile
