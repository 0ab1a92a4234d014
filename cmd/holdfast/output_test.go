package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Text from elsewhere stays in its cell: it cannot end a line or a cell, or clear the screen.
func TestCellsStayCells(t *testing.T) {
	var out bytes.Buffer
	a := &output{stdout: &out}
	if err := a.print(nil, func(w io.Writer) { row(w, 1, "operator", "x\n2\toperator\tforged") }); err != nil {
		t.Fatal(err)
	}
	if lines := strings.Count(out.String(), "\n"); lines != 1 {
		t.Errorf("one row is %d lines:\n%s", lines, out.String())
	}
	out.Reset()
	(&painter{w: &out}).paint([]string{"a\x1b[2Jb"})
	if strings.Contains(out.String(), "\x1b[2Jb") {
		t.Errorf("the painted line clears the screen: %q", out.String())
	}
}

// Every kind of output escapes the control characters in text from elsewhere.
func TestForeignTextIsShownEscaped(t *testing.T) {
	const foreign = "x\x1b[2J\u202e\u009b\x7f"
	var out bytes.Buffer
	a := newApp(nil, nil, &out, &out)
	a.format = "json"
	log := func(format string) error {
		l, _, err := newLogger(&out, config.Log{Level: "info", Format: format})
		if err == nil {
			l.Info("others say", "text", foreign)
		}
		return err
	}
	for name, show := range map[string]func() error{
		"document":    func() error { return a.print(map[string]string{foreign: foreign}, nil) },
		"message":     func() error { return a.printLine(&pb.HaltRequest{Reason: foreign}) },
		"progress":    func() error { a.progress("at %s", foreign); return nil },
		"error":       func() error { a.exit(errors.New(foreign)); return nil },
		"log in JSON": func() error { return log("json") },
		"log in text": func() error { return log("text") },
	} {
		out.Reset()
		if err := show(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if text := strings.ReplaceAll(out.String(), "\n", ""); !strings.Contains(text, "202e") || textfile.Printable(text) != text {
			t.Errorf("%s: %q", name, out.String())
		}
	}
}

// -o json is one JSON document on standard output, and nothing else.
func TestJSONIsOneDocument(t *testing.T) {
	for _, args := range []string{"version", "config check", "config print"} {
		var out, errs bytes.Buffer
		if code := run(t.Context(), append(strings.Fields(args), "-o", "json"), &out, &errs); code != exitOK {
			t.Errorf("%s: status %d: %s", args, code, errs.String())
		}
		var doc map[string]any
		if err := json.Unmarshal(out.Bytes(), &doc); err != nil {
			t.Errorf("%s: %v in %s", args, err, out.String())
		}
	}
}
