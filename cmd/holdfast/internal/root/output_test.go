package root

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Every kind of output escapes the control characters in text from elsewhere.
func TestForeignTextIsShownEscaped(t *testing.T) {
	const foreign = "x\x1b[2J\u202e\u009b\x7f"
	var out bytes.Buffer
	a := app.New(programVersion(""), nil, nil, &out, &out)
	a.Format = "json"
	log := func(format string) error {
		l, _, err := daemon.NewLogger(&out, config.Log{Level: "info", Format: format})
		if err == nil {
			l.Info("others say", "text", foreign)
		}
		return err
	}
	for name, show := range map[string]func() error{
		"document":    func() error { return a.Print(map[string]string{foreign: foreign}, nil) },
		"message":     func() error { return a.PrintLine(&pb.HaltRequest{Reason: foreign}) },
		"stdout":      func() error { _, err := a.Stdout.Write([]byte(foreign)); return err },
		"stderr":      func() error { _, err := a.Stderr.Write([]byte(foreign)); return err },
		"progress":    func() error { a.Progress("at %s", foreign); return nil },
		"error":       func() error { reportError(a, errors.New(foreign)); return nil },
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
		if code := run(t.Context(), append(strings.Fields(args), "-o", "json"), &out, &errs); code != exitcode.OK {
			t.Errorf("%s: status %d: %s", args, code, errs.String())
		}
		var doc map[string]any
		if err := json.Unmarshal(out.Bytes(), &doc); err != nil {
			t.Errorf("%s: %v in %s", args, err, out.String())
		}
	}
}
