package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"golang.org/x/term"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// output is where a command prints: results go to stdout in the form of --output, progress and errors to stderr.
type output struct {
	stdout, stderr io.Writer
	format         string // "table" or "json"
}

// print writes v as JSON, or calls table to print it for people.
func (out *output) print(v any, table func(w io.Writer)) error {
	if out.format == "json" {
		enc := out.documents()
		enc.SetIndent("", "  ")
		return enc.Encode(v)
	}
	return tabulate(out.stdout, table)
}

// tabulate aligns the cells of the rows that table writes.
func tabulate(out io.Writer, table func(w io.Writer)) error {
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	table(w)
	return w.Flush()
}

// documents returns an encoder that writes JSON to standard output. It escapes control characters, because standard
// output may be a terminal.
func (out *output) documents() *json.Encoder { return json.NewEncoder(textfile.Escape(out.stdout)) }

// row writes one line of a table.
func row(w io.Writer, cells ...any) {
	text := make([]string, len(cells))
	for i, c := range cells {
		text[i] = textfile.Printable(withCurrentNames(fmt.Sprint(c)))
	}
	_, _ = fmt.Fprintln(w, strings.Join(text, "\t"))
}

// document converts a message to the form of -o json.
func document(m proto.Message) map[string]any { return documentFields(m.ProtoReflect()) }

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

// nameOf returns the short name of a value of the protocol, such as "sealed".
func nameOf(e protoreflect.Enum) string { return enumName(e.Descriptor(), e.Number()) }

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

// printReport prints a report in the form of --output.
func (out *output) printReport(v any, text func(io.Writer) error) error {
	if out.format == "json" {
		return out.print(v, nil)
	}
	return text(out.stdout)
}

// printLine prints a message as one line of JSON.
func (out *output) printLine(m proto.Message) error {
	b, err := protojson.Marshal(m)
	if err != nil {
		return fmt.Errorf("encode entry: %w", err)
	}
	_, err = fmt.Fprintf(textfile.Escape(out.stdout), "%s\n", b)
	return err
}

// progress prints a line for people on standard error.
func (out *output) progress(format string, args ...any) {
	_, _ = fmt.Fprintln(out.stderr, textfile.PrintableLines(fmt.Sprintf(format, args...)))
}

// isTerminal reports whether w is a terminal.
func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
