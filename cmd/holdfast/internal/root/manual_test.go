package root

// The operators' pages must agree with the program: each alert has its runbook, and every command on a page exists. Package
// devnet tests that the alerts' metrics exist, because that needs a whole cluster.

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

type alertRule struct {
	Alert       string            `yaml:"alert"`
	Record      string            `yaml:"record"` // in place of Alert, in a recording rule
	Expr        string            `yaml:"expr"`
	For         string            `yaml:"for"`
	Labels      map[string]string `yaml:"labels"`
	Annotations map[string]string `yaml:"annotations"`
}

func alerts(t *testing.T) []alertRule {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, "deploy", "prometheus", "rules", "*.yml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no alert rules: %v", err)
	}
	var all []alertRule
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var doc struct {
			Groups []struct {
				Name  string      `yaml:"name"`
				Rules []alertRule `yaml:"rules"`
			} `yaml:"groups"`
		}
		if err := yaml.UnmarshalWithOptions(b, &doc, yaml.Strict()); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for _, g := range doc.Groups {
			all = append(all, g.Rules...)
		}
	}
	return slices.DeleteFunc(all, func(r alertRule) bool { return r.Record != "" })
}

// Every alert has a severity, a summary, a description and a runbook. Every runbook with an alert's name has its alert.
func TestEveryAlertHasItsRunbook(t *testing.T) {
	const published = "https://github.com/holdfast-rollup/holdfast/blob/main/" // a pager needs an absolute URL
	pages := map[string]bool{}
	for _, a := range alerts(t) {
		pages[a.Alert+".md"] = true
		link := "deploy/manual/runbooks/" + filepath.Base(a.Annotations["runbook_url"])
		text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(link)))
		if err != nil {
			t.Errorf("%s: %v", a.Alert, err)
			continue
		}
		if got := a.Annotations["runbook_url"]; got != published+link {
			t.Errorf("%s: runbook_url is %q, want %q", a.Alert, got, published+link)
		}
		if !regexp.MustCompile(`^# (\w+, )*` + a.Alert + `[,\n]`).Match(text) {
			t.Errorf("the title of %s does not name %s", link, a.Alert)
		}
		for _, want := range []string{"\n## What it means\n", "\n## How to look\n", "\n## What to do\n", "\n## How it ends\n"} {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s has no %q", link, want)
			}
		}
		_, steps, _ := strings.Cut(string(text), "\n## What to do\n")
		steps, _, _ = strings.Cut(steps, "\n## ")
		if shared := !strings.HasPrefix(string(text), "# "+a.Alert+"\n"); shared && !strings.Contains(steps, "**"+a.Alert+"**") {
			t.Errorf("%s serves several alerts, and does not say which steps are for **%s**", link, a.Alert)
		}
		if !slices.Contains([]string{"critical", "warning"}, a.Labels["severity"]) || a.Annotations["summary"] == "" || a.Annotations["description"] == "" {
			t.Errorf("%s: severity, summary or description is missing", a.Alert)
		}
	}
	entries, err := os.ReadDir(filepath.Join(root, "deploy", "manual", "runbooks"))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "Holdfast") && !pages[e.Name()] { // the others are procedures
			t.Errorf("deploy/manual/runbooks/%s belongs to no alert", e.Name())
		}
	}
}

// commandLine matches a command on a page: at the beginning of a line, or in backticks.
var commandLine = regexp.MustCompile("(?m)(?:^(?:\\$ )?|`)(?:\\./bin/)?holdfast ((?:[^`\n#|>\\\\]|\\\\\n)+)")

// Every command and flag that a page names exists.
func TestPagesNameCommandsThatExist(t *testing.T) {
	var pages []string
	for _, places := range []string{
		"deploy/manual/*/*.md", "deploy/manual/*.md", "deploy/*.md", "sync/*.md", "jepsen/*.md", "*.md",
	} {
		found, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(places)))
		if err != nil || len(found) == 0 {
			t.Fatalf("no pages %s: %v", places, err)
		}
		pages = append(pages, found...)
	}
	// The reference of commands is generated from the program.
	pages = slices.DeleteFunc(pages, func(page string) bool { return filepath.Base(page) == "commands.md" })
	rules, err := filepath.Glob(filepath.Join(root, "deploy", "prometheus", "rules", "*.yml"))
	if err != nil {
		t.Fatal(err)
	}
	commands, seen := allCommands(), 0
	console, err := filepath.Glob(filepath.Join(root, "rpc", "console", "src", "*.ts*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range slices.Concat(pages, rules, console) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		current, _, _ := strings.Cut(string(text), "\n## 0.") // the changelog's releases keep the names of their time
		for _, line := range commandLine.FindAllStringSubmatch(current, -1) {
			seen++
			if filepath.Base(filepath.Dir(page)) == "runbooks" && strings.Contains(line[1], "--endpoints 127.") {
				t.Errorf("%s: `holdfast %s` overrides the reader's context", page, line[1])
			}
			if problem := unknownPart(commands, strings.Fields(strings.ReplaceAll(line[1], "\\\n", " "))); problem != "" {
				t.Errorf("%s: `holdfast %s`: %s", page, strings.TrimSpace(line[1]), problem)
			}
		}
	}
	if seen < 30 {
		t.Errorf("found only %d command lines: the pattern misses them", seen)
	}
	for _, wrong := range []string{
		"nonsense", "status --nonsense", "verify nonsense", "batch show 1 --l1 x",
		"members list", "withdraw 1 --wait=sealed",
	} {
		if unknownPart(commands, strings.Fields(wrong)) == "" {
			t.Errorf("%q passes", wrong)
		}
	}
}

// unknownPart names the command or flag of args that does not exist, or returns "".
func unknownPart(commands *cobra.Command, args []string) string {
	c, rest, err := commands.Find(args)
	if err != nil {
		return err.Error()
	}
	takesArguments := strings.Contains(c.Use, " ")
	if c.HasSubCommands() && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") && !takesArguments {
		return "no command " + rest[0]
	}
	for _, arg := range rest {
		name, long := strings.CutPrefix(arg, "--")
		name, _, _ = strings.Cut(name, "=")
		short, dashed := strings.CutPrefix(arg, "-")
		switch {
		case long && c.Flag(name) == nil && name != "help",
			dashed && len(short) == 1 && c.InheritedFlags().ShorthandLookup(short) == nil:
			return "no flag " + arg
		}
	}
	return ""
}

// The page of limits has the defaults of the settings that it names.
func TestLimitsPageHasTheDefaults(t *testing.T) {
	page, err := os.ReadFile(root + "/deploy/manual/reference/api-limits.md")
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
