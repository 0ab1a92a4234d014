package main

// A topic that fails is named in the report, and the others stand.

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(os.Stderr, "peers: %v\n", err)
		os.Exit(1)
	}
}

// topics in the order in which they run.
func topics() []string {
	return []string{
		topicReplication, topicCloud, topicSustained, topicFailover, topicPartial, topicJoin, topicLanguages, topicAlone,
		topicTree, topicCodec,
	}
}

// Topics.
const (
	topicReplication = "replication"
	topicCloud       = "cloud"
	topicSustained   = "sustained"
	topicFailover    = "failover"
	topicPartial     = "partial"
	topicJoin        = "join"
	topicLanguages   = "languages"
	topicAlone       = "alone"
	topicTree        = "tree"
	topicCodec       = "codec"
)

// settings are the command line.
type settings struct {
	out   string
	root  string // of the checkout
	short bool
	limit time.Duration // of the whole run, about
	only  []string
	match *regexp.Regexp // the names of the contenders to run
	args  []string       // for the report

	self     string // this program
	programs string // directory of the programs that it has built
}

func (s settings) holdfast() string   { return filepath.Join(s.programs, "holdfast") }
func (s settings) bench() string      { return filepath.Join(s.programs, "bench") }
func (s settings) dragonboat() string { return filepath.Join(s.programs, "dragonboat") }

// span is how long each load of a round runs.
func (s settings) span() span {
	if s.short {
		return span{300 * time.Millisecond, time.Second}
	}
	return span{500 * time.Millisecond, 1500 * time.Millisecond}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) (err error) {
	programs := ""
	switch {
	case len(args) > 0 && args[0] == "member":
		return runMember(ctx, args[1:])
	case len(args) > 0 && args[0] == "delayed":
		return runDelayed(ctx, args[1:], stdout, stderr)
	case len(args) > 1 && args[0] == "inside":
		programs, args = args[1], args[2:]
	}
	s, err := parse(args, stderr)
	if err != nil {
		return err
	}
	if s.programs = programs; programs != "" {
		return compareInside(ctx, s, stdout, progressTo(stderr))
	}
	if s.programs, err = os.MkdirTemp("", "holdfast-peers-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.programs)) }()
	report, err := measure(ctx, s, stderr)
	if err != nil {
		return err
	}
	if s.out == "" {
		return report.write(stdout)
	}
	return report.writeFile(s.out)
}

func parse(args []string, stderr io.Writer) (s settings, err error) {
	s.args = args
	f := flag.NewFlagSet("peers", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&s.out, "o", "", "file to write (default: standard output)")
	f.StringVar(&s.root, "root", "../..", "directory of the Holdfast checkout")
	f.BoolVar(&s.short, "short", false, "few rounds of little: a look, no measurement")
	f.DurationVar(&s.limit, "limit", 12*time.Minute, "about how long all topics may take; less means fewer rounds")
	only := f.String("only", strings.Join(topics(), ","), "topics to measure")
	match := f.String("contenders", "", "regular expression for the names of the contenders in replication and cloud")
	if err = f.Parse(args); err != nil {
		return s, err
	}
	if f.NArg() > 0 {
		return s, fmt.Errorf("unexpected argument %q", f.Arg(0))
	}
	if s.limit <= 0 {
		return s, fmt.Errorf("-limit is %v; must be positive", s.limit)
	}
	if s.match, err = regexp.Compile(*match); err != nil {
		return s, fmt.Errorf("-contenders: %w", err)
	}
	s.only = strings.Split(*only, ",")
	for _, name := range s.only {
		if !slices.Contains(topics(), name) {
			return s, fmt.Errorf("-only: no topic %q; there are %s", name, strings.Join(topics(), ", "))
		}
	}
	s.self, err = os.Executable()
	return s, err
}

// budget bounds a topic's rounds: on a slow or busy machine there are fewer of them, and the report says how many.
type budget struct {
	began   time.Time
	limit   time.Duration
	longest time.Duration
}

func newBudget(limit time.Duration) *budget { return &budget{began: time.Now(), limit: limit} }

// round runs a round and remembers how long it took.
func (b *budget) round(fn func() error) error {
	began := time.Now()
	err := fn()
	b.longest = max(b.longest, time.Since(began))
	return err
}

// left says whether another round fits.
func (b *budget) left() bool { return time.Since(b.began)+b.longest <= b.limit }

// progress says how far the run is.
type progress func(format string, args ...any)

func progressTo(w io.Writer) progress {
	return func(format string, args ...any) {
		_, _ = fmt.Fprintf(w, "%s  %s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
	}
}

// measure runs the topics. It fails only when ctx ends or nothing at all can be measured.
func measure(ctx context.Context, s settings, to io.Writer) (*report, error) {
	r := &report{settings: s}
	var err error
	if r.machine, err = readMachine(ctx, s.root); err != nil {
		return nil, err
	}
	say := progressTo(to)
	if slices.ContainsFunc(s.only, func(topic string) bool { return topic != topicTree && topic != topicCodec }) {
		say("building holdfast")
		if err := build(ctx, s.root, "./cmd/holdfast", s.holdfast()); err != nil {
			return nil, fmt.Errorf("build holdfast: %w", err)
		}
	}
	compares := slices.Contains(s.only, topicReplication) || slices.Contains(s.only, topicCloud)
	if compares && s.match.MatchString(dragonboat) {
		say("building the dragonboat store")
		if err := build(ctx, filepath.Join(s.root, "jepsen", "peers", "dragonboat"), ".", s.dragonboat()); err != nil {
			r.missing = append(r.missing, fmt.Sprintf("dragonboat cannot be built here: %v", err))
		}
	}
	for _, topic := range s.only {
		var failed error
		switch topic {
		case topicReplication:
			r.replication, failed = compare(ctx, s, false, s.limit/3, say)
		case topicCloud:
			r.cloud, failed = measureCloud(ctx, s, to)
		case topicSustained:
			r.measureSustained(ctx, say)
		case topicFailover:
			r.failovers, failed = measureFailovers(ctx, s, say)
		case topicPartial:
			r.partial, failed = measurePartial(ctx, s, say)
		case topicJoin:
			r.joins, failed = measureJoins(ctx, s, say)
		case topicLanguages:
			r.languages, failed = measureLanguages(ctx, s, say)
		case topicAlone:
			r.measureAlone(ctx, say)
		case topicTree:
			r.trees, failed = measureTrees(ctx, s, say)
		case topicCodec:
			r.codecs, failed = measureCodecs(ctx, s, say)
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if failed != nil {
			say("%s: %v", topic, failed)
			r.missing = append(r.missing, fmt.Sprintf("%s: %v", topic, failed))
		}
	}
	r.finish()
	return r, nil
}
