package tables

import (
	"bytes"
	"math/bits"
	"strconv"
	"time"
)

// csvFile is a sink in the form of RFC 4180, with a row of names. No value needs quotes, and none can be a formula:
// the only texts that users choose are symbols, which cursor.CheckSymbol restricts to letters, digits and "-._" after a
// first letter or digit.
type csvFile struct {
	*growingFile
	row []byte

	lastMs   int64
	lastTime []byte // the text of lastMs
}

func newCSV(file *growingFile, l layout) *csvFile {
	f := &csvFile{growingFile: file}
	if file.end.Bytes == 0 {
		for i, c := range l.parse() {
			f.text(i, c.name)
		}
		f.endRow()
	}
	return f
}

func (f *csvFile) null(int)               { f.row = append(f.row, ',') }
func (f *csvFile) number(_ int, v uint64) { f.row = append(strconv.AppendUint(f.row, v, 10), ',') }
func (f *csvFile) text(_ int, s string)   { f.row = append(append(f.row, s...), ',') }
func (f *csvFile) bool(_ int, v bool)     { f.row = append(strconv.AppendBool(f.row, v), ',') }

func (f *csvFile) time(_ int, ms int64) {
	if ms != f.lastMs || f.lastTime == nil {
		f.lastMs, f.lastTime = ms, time.UnixMilli(ms).UTC().AppendFormat(f.lastTime[:0], "2006-01-02T15:04:05.000Z")
	}
	f.row = append(append(f.row, f.lastTime...), ',')
}

func (f *csvFile) amount(_ int, v decimal) {
	if v.negative {
		f.row = append(f.row, '-')
	}
	one := powersOfTen[scale]
	whole, fraction := bits.Div64(v.hi, v.lo, one)
	if f.row = strconv.AppendUint(f.row, whole, 10); fraction != 0 {
		point := len(f.row)
		f.row = bytes.TrimRight(strconv.AppendUint(f.row, one+fraction, 10), "0") // the leading 1 keeps the zeros
		f.row[point] = '.'
	}
	f.row = append(f.row, ',')
}

func (f *csvFile) endRow() {
	f.row = append(f.row[:len(f.row)-1], "\r\n"...)
	f.write(f.row)
	f.row = f.row[:0]
}
