package main

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Text of others stays in its cell: nothing in it ends a line, a cell or a colour, or turns the direction of what follows.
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

// Text of others reaches standard output, standard error and logs with nothing that a terminal acts on, in every form.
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

// The page of limits has the defaults of the settings that it names.
func TestLimitsPageHasTheDefaults(t *testing.T) {
	page, err := os.ReadFile("../../rpc/LIMITS.md")
	if err != nil {
		t.Fatal(err)
	}
	c := config.Default()
	for setting, want := range map[string]int{
		"rpc.max_message_bytes": c.RPC.MaxMessageBytes, "rpc.max_rate": c.RPC.MaxRate, "rpc.fill_history": c.RPC.FillHistory,
		"sessions.max_sessions": c.Sessions.MaxSessions, "sessions.max_in_flight": c.Sessions.MaxInFlight,
	} {
		before, _, found := strings.Cut(string(page), "| `"+setting+"` |")
		cells := strings.Split(before, "| ")
		got := strings.TrimSuffix(strings.ReplaceAll(strings.TrimSpace(cells[len(cells)-1]), ",", ""), " bytes")
		if !found || got != strconv.Itoa(want) {
			t.Errorf("%s is %q on the page, %d in the configuration", setting, got, want)
		}
	}
}
