package tables

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

const (
	// chunkRows is how many rows are collected before their values go to the library, column by column.
	chunkRows = 128
	// groupRows is the size of a row group, which the library holds in memory. DuckDB's own have 122,880 rows.
	groupRows = 1024 * chunkRows
	// decimalBytes and decimalDigits are those of the widest decimal that DuckDB and ClickHouse's Decimal128 read.
	decimalBytes, decimalDigits = 16, 38
)

var fastZstd = &zstd.Codec{Level: zstd.SpeedFastest}

// parquetFile is a sink that gets its name when it is closed.
type parquetFile struct {
	path     string
	file     *os.File
	writer   *parquet.GenericWriter[any]
	nullable []bool            // by column
	values   [][]parquet.Value // of the present chunk, by column
	bytes    []byte            // of those values
	rows     int
	err      error
}

func createParquet(path string, l layout) (*parquetFile, error) {
	file, err := os.OpenFile(path+durable.Suffix, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, fileMode)
	if err != nil {
		return nil, fmt.Errorf("tables: %w", err)
	}
	columns := l.parse()
	f := &parquetFile{path: path, file: file, values: make([][]parquet.Value, len(columns))}
	group, options := parquet.Group{}, []parquet.WriterOption{parquet.Compression(fastZstd)}
	for _, c := range columns {
		node := nodeOf(c.kind)
		if c.nullable {
			node = parquet.Optional(node)
		}
		if c.kind == amount || c.kind == digest { // no query skips pages by them
			options = append(options, parquet.SkipPageBounds(c.name), parquet.SkipPageStatistics(c.name))
		}
		group[c.name], f.nullable = node, append(f.nullable, c.nullable)
	}
	place := func(field parquet.Field) int {
		return slices.IndexFunc(columns, func(c column) bool { return c.name == field.Name() })
	}
	fields := group.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int { return place(a) - place(b) })
	f.writer = parquet.NewGenericWriter[any](file, append(options, parquet.NewSchema(l.name, orderedGroup{group, fields}))...)
	return f, nil
}

// orderedGroup keeps the columns in the table's order. A parquet.Group sorts them by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

func nodeOf(k kind) parquet.Node {
	switch k {
	case number:
		return parquet.Uint(64)
	case serial:
		return parquet.Encoded(parquet.Uint(64), &parquet.DeltaBinaryPacked)
	case moment:
		return parquet.Encoded(parquet.Timestamp(parquet.Millisecond), &parquet.DeltaBinaryPacked)
	case word:
		return parquet.Encoded(parquet.String(), &parquet.RLEDictionary)
	case digest:
		return parquet.Encoded(parquet.String(), &parquet.Plain)
	case amount:
		return parquet.Decimal(scale, decimalDigits, parquet.FixedLenByteArrayType(decimalBytes))
	case truth:
		return parquet.Leaf(parquet.BooleanType)
	}
	panic("tables: a layout names an unknown kind of column")
}

func (f *parquetFile) add(column int, v parquet.Value) {
	if f.nullable[column] {
		v = v.Level(0, 1, column) // a null has the definition level 0
	}
	f.values[column] = append(f.values[column], v)
}

func (f *parquetFile) null(column int) {
	f.values[column] = append(f.values[column], parquet.NullValue())
}

func (f *parquetFile) number(column int, v uint64) { f.add(column, parquet.Int64Value(int64(v))) }
func (f *parquetFile) time(column int, ms int64)   { f.add(column, parquet.Int64Value(ms)) }
func (f *parquetFile) bool(column int, v bool)     { f.add(column, parquet.BooleanValue(v)) }

func (f *parquetFile) text(column int, s string) {
	f.bytes = append(f.bytes, s...)
	f.add(column, parquet.ByteArrayValue(f.bytes[len(f.bytes)-len(s):]))
}

func (f *parquetFile) amount(column int, v decimal) {
	if v.negative {
		var borrow uint64
		v.lo, borrow = bits.Sub64(0, v.lo, 0)
		v.hi, _ = bits.Sub64(0, v.hi, borrow)
	}
	f.bytes = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(f.bytes, v.hi), v.lo)
	f.add(column, parquet.FixedLenByteArrayValue(f.bytes[len(f.bytes)-decimalBytes:]))
}

func (f *parquetFile) endRow() {
	if f.rows++; f.rows%chunkRows == 0 {
		f.writeChunk()
	}
	if f.rows%groupRows == 0 && f.err == nil {
		f.err = f.writer.Flush()
	}
}

func (f *parquetFile) writeChunk() {
	for i, column := range f.writer.ColumnWriters() {
		if f.err == nil && len(f.values[i]) > 0 {
			_, f.err = column.WriteRowValues(f.values[i])
		}
		f.values[i] = f.values[i][:0]
	}
	f.bytes = f.bytes[:0]
}

func (f *parquetFile) failed() error { return f.err }

func (f *parquetFile) close() error {
	f.writeChunk()
	err := errors.Join(cmp.Or(f.err, f.writer.Close(), f.file.Sync()), f.file.Close())
	if err == nil {
		err = durable.Rename(f.file.Name(), f.path)
	}
	if err != nil {
		return fmt.Errorf("tables: write %s: %w", f.path, err)
	}
	return nil
}
