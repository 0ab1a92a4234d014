// Package output prints tables, JSON and progress. It escapes control characters, which could command a terminal.
//
//	err := out.Print(output.Document(reply), func(w io.Writer) { output.Row(w, "leader", reply.GetLeader()) })
package output

import (
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/holdfast-rollup/holdfast/fsm/exactjson"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Printer is where a command prints: results go to stdout in the form of --output, progress and errors to stderr.
type Printer struct {
	Stdout, Stderr io.Writer
	Format         string // "table" or "json"
}

// Print writes v as JSON, or calls table to print it for people.
func (out *Printer) Print(v any, table func(w io.Writer)) error {
	if out.Format == "json" {
		return out.writeJSON(exactjson.MarshalIndent(v))
	}
	return Tabulate(out.Stdout, table)
}

// Tabulate aligns the cells of the rows that table writes.
func Tabulate(out io.Writer, table func(w io.Writer)) error {
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	table(w)
	return w.Flush()
}

// PrintCompact writes v as JSON on one line.
func (out *Printer) PrintCompact(v any) error { return out.writeJSON(exactjson.Marshal(v)) }

// writeJSON writes the result of an encoder to standard output. It escapes control characters in JSON's own notation,
// so that a reader gets the original values.
func (out *Printer) writeJSON(text []byte, err error) error {
	if err != nil {
		return fmt.Errorf("encode JSON: %w", err)
	}
	_, err = textfile.Escape(out.Stdout).Write(append(text, '\n'))
	return err
}

// Row writes one line of a table. Line feeds and tabs in a cell are escaped, so that it cannot forge another.
func Row(w io.Writer, cells ...any) {
	text := make([]string, len(cells))
	for i, c := range cells {
		text[i] = textfile.Printable(fmt.Sprint(c))
	}
	_, _ = fmt.Fprintln(w, strings.Join(text, "\t"))
}

// Document converts a message to the form of -o json.
func Document(m proto.Message) map[string]any { return documentFields(m.ProtoReflect()) }

func documentFields(m protoreflect.Message) map[string]any {
	out := map[string]any{}
	fds := m.Descriptor().Fields()
	for i := range fds.Len() {
		fd := fds.Get(i)
		switch {
		case fd.ContainingOneof() != nil && !m.Has(fd):
		case fd.IsList():
			list := m.Get(fd).List()
			items := make([]any, list.Len())
			for j := range items {
				items[j] = documentValue(fd, list.Get(j))
			}
			out[string(fd.Name())] = items
		case fd.Message() != nil && !m.Has(fd):
			out[string(fd.Name())] = nil
		default:
			out[string(fd.Name())] = documentValue(fd, m.Get(fd))
		}
	}
	return out
}

func documentValue(fd protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch fd.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return documentFields(v.Message())
	case protoreflect.BytesKind:
		return hex.EncodeToString(v.Bytes())
	case protoreflect.EnumKind:
		return enumName(fd.Enum(), v.Enum())
	default:
		return v.Interface()
	}
}

// NameOf returns the short name of a value of the protocol, such as "sealed".
func NameOf(e protoreflect.Enum) string { return enumName(e.Descriptor(), e.Number()) }

// enumName returns the name of an enumeration's value, without the enumeration's name and in lower case.
func enumName(ed protoreflect.EnumDescriptor, n protoreflect.EnumNumber) string {
	v := ed.Values().ByNumber(n)
	if v == nil {
		return fmt.Sprintf("unknown_%d", n)
	}
	zero := string(ed.Values().ByNumber(0).Name())
	prefix := strings.TrimSuffix(zero, "UNSPECIFIED")
	return strings.ToLower(strings.TrimPrefix(string(v.Name()), prefix))
}

// PrintReport prints a report in the form of --output.
func (out *Printer) PrintReport(v any, text func(io.Writer) error) error {
	if out.Format == "json" {
		return out.Print(v, nil)
	}
	return text(out.Stdout)
}

// PrintLine prints a message as one line of JSON.
func (out *Printer) PrintLine(m proto.Message) error { return out.writeJSON(protojson.Marshal(m)) }

// Progress prints a line for people on standard error.
func (out *Printer) Progress(format string, args ...any) {
	_, _ = fmt.Fprintf(out.Stderr, format+"\n", args...)
}
