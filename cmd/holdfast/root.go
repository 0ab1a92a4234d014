package main

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// app holds the outputs, the environment and the global flags, which all commands share.
type app struct {
	out, err io.Writer
	env      []string
	args     []string // of the command line

	format    string // "table" or "json"
	endpoints []string
	// credentials is the directory of the client's certificate. It is empty for plaintext.
	credentials string
	timeout     time.Duration
	// refuseUsed is for how long the command's session refuses used client ids.
	refuseUsed time.Duration
	// asked is set once the command has asked the endpoints. Copies of the app share it.
	asked *bool

	stage  string // the stage that the last progress line named
	toldAt time.Time
}

func newRoot(a *app) *cobra.Command {
	a.asked = new(bool)
	root := newBare(a)
	strictDefaults(root)
	addCompletions(a, root)
	return root
}

// newBare returns the tree of all commands of this program.
func newBare(a *app) *cobra.Command {
	root := &cobra.Command{
		Use:           "holdfast",
		Short:         "Keep an order book, its zkVM execution and its L1 anchors the same",
		Version:       programVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(*cobra.Command, []string) error {
			if !slices.Contains([]string{"table", "json"}, a.format) {
				return usage("--output is %q; must be table or json", a.format)
			}
			var err error
			a.endpoints, err = checkEndpoints(a.endpoints)
			return err
		},
	}
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return usage("%v; see `%s --help`", err, c.CommandPath())
	})
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	f := root.PersistentFlags()
	f.StringVarP(&a.format, "output", "o", "table", "how to print: table or json")
	f.StringSliceVar(&a.endpoints, "endpoints", defaultEndpoints(a.env), "RPC addresses of replicas (or HOLDFAST_ENDPOINTS)")
	f.StringVar(&a.credentials, "credentials", environmentValue(a.env, "HOLDFAST_CREDENTIALS"), "directory with tls.crt, tls.key and ca.crt, for replicas with TLS (or HOLDFAST_CREDENTIALS)")
	f.DurationVar(&a.timeout, "timeout", 10*time.Second, "limit for a whole call, retries included")
	for _, part := range parts(a) {
		root.AddGroup(&cobra.Group{ID: part.title, Title: part.title + ":"})
		for _, c := range part.commands {
			c.GroupID = part.title
			root.AddCommand(c)
		}
	}
	return root
}

// part is a section of the help.
type part struct {
	title    string
	commands []*cobra.Command
}

// parts returns all commands, in the order of the help.
func parts(a *app) []part {
	return []part{
		{"Run a cluster", []*cobra.Command{
			newInit(a), newConfig(a), newTLS(a), newNode(a), newExecutor(a), newProveWorker(a), newDevnet(a),
		}},
		{"See how it is", []*cobra.Command{
			newStatus(a), newTop(a), newDoctor(a), newConsistency(a), newVerify(a), newProve(a), newFinality(a), newBatch(a), newAudit(a), newVersion(a),
		}},
		{"Trade", []*cobra.Command{newMarket(a), newOrder(a), newBook(a), newTrades(a), newAccount(a), newBalances(a), newWithdraw(a)}},
		{"Operate it", []*cobra.Command{
			newMembers(a), newLeader(a), newSessions(a), newUpgrade(a), newHalt(a), newResume(a), newSynchronize(a), newReconcile(a), newDrill(a), newBench(a),
		}},
		{"Layers, assets and L1", []*cobra.Command{
			newAnchor(a), newContract(a), newDA(a), newProof(a), newEvidence(a), newAsset(a), newDeposit(a), newWithdrawals(a), newClaim(a), newReverted(a),
		}},
		{"Bring it back", []*cobra.Command{newRecover(a), newCheckpoint(a), newSnapshot(a), newLog(a)}},
	}
}

// strictDefaults makes the commands that cobra adds refuse unknown arguments, with the exit status of a wrong command
// line.
func strictDefaults(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	root.InitDefaultHelpCmd()
	root.InitDefaultVersionFlag()
	for _, c := range root.Commands() {
		switch c.Name() {
		case "completion":
			c.Args, c.RunE = cobra.ArbitraryArgs, needsCommand
		case "help":
			c.Run, c.RunE = nil, func(_ *cobra.Command, args []string) error {
				about, rest, err := root.Find(args)
				if err != nil || len(rest) > 0 {
					return usage("there is no command %q; see `%s --help`", strings.Join(args, " "), root.Name())
				}
				return about.Help()
			}
		}
	}
}

func defaultEndpoints(env []string) []string {
	if v := environmentValue(env, "HOLDFAST_ENDPOINTS"); v != "" {
		return strings.Split(v, ",")
	}
	return []string{config.Default().RPC.Bind}
}

// environmentValue returns the first value of a variable.
func environmentValue(env []string, name string) string {
	for _, kv := range env {
		if v, ok := strings.CutPrefix(kv, name+"="); ok {
			return v
		}
	}
	return ""
}

// noArgs is cobra.NoArgs with the exit status of a wrong command line.
func noArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage("%s takes no arguments, got %q", c.CommandPath(), args)
	}
	return nil
}

// exactArgs wants one argument for each name. The error message shows the names.
func exactArgs(names ...string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) != len(names) {
			return usage("%s takes %s; see `%s --help`", c.CommandPath(), strings.Join(names, " "), c.CommandPath())
		}
		return nil
	}
}

// countGiven returns how many of some alternatives are given.
func countGiven(given ...bool) (n int) {
	for _, g := range given {
		if g {
			n++
		}
	}
	return n
}

// hexOf reads exactly n bytes in hexadecimal digits, with or without 0x.
func hexOf(text string, n int) (_ []byte, ok bool) {
	b, err := hex.DecodeString(strings.TrimPrefix(text, "0x"))
	return b, err == nil && len(b) == n
}

// group returns a command that only has subcommands.
func group(use, short string, subs ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, RunE: needsCommand,
	}
	c.AddCommand(subs...)
	return c
}

// needsCommand is the error of a command that was called without one of its subcommands.
func needsCommand(c *cobra.Command, args []string) error {
	var names []string
	for _, s := range c.Commands() {
		names = append(names, s.Name())
	}
	if len(args) > 0 {
		return usage("%s has no command %q; it has %s", c.CommandPath(), args[0], strings.Join(names, ", "))
	}
	return usage("%s needs one of %s", c.CommandPath(), strings.Join(names, ", "))
}

// client returns a client of the endpoints.
func (a *app) client(l1 client.AnchorReader) (*client.Client, error) {
	dial, err := a.dialOptions()
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Endpoints: a.endpoints, DialOptions: dial, L1: l1, TryTimeout: max(a.timeout/3, time.Second), RefuseUsedIDs: a.refuseUsed})
	if err != nil {
		return nil, usage("%v; give --endpoints host:port", err)
	}
	return c, nil
}

// withClient runs fn with a client of the endpoints, within the timeout.
func (a *app) withClient(ctx context.Context, l1 client.AnchorReader, fn func(ctx context.Context, c *client.Client) error) (err error) {
	c, err := a.client(l1)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Close()) }()
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	return fn(ctx, c)
}

// obtain is withClient for a function with a result.
func obtain[T any](ctx context.Context, a *app, fn func(ctx context.Context, c *client.Client) (T, error)) (result T, err error) {
	err = a.withClient(ctx, nil, func(ctx context.Context, c *client.Client) (err error) {
		result, err = fn(ctx, c)
		return err
	})
	return result, err
}

// within returns a copy of the app whose calls have another timeout.
func (a *app) within(timeout time.Duration) *app {
	other := *a
	other.timeout = timeout
	return &other
}

// patient returns a copy of the app whose calls may take as long as wait, or --timeout if that is longer.
func (a *app) patient(wait time.Duration) *app { return a.within(max(a.timeout, wait)) }

// ask calls a method on some replica of the endpoints, within the timeout. The call may be repeated, so it must be safe
// to repeat.
func ask[S, Q, A any](
	ctx context.Context, a *app, service func(grpc.ClientConnInterface) S, method client.Method[S, Q, A], req *Q,
) (*A, error) {
	return obtain(ctx, a, func(ctx context.Context, c *client.Client) (*A, error) {
		return client.Ask(ctx, c, service, method, req)
	})
}

// progress prints a line for people on standard error.
func (a *app) progress(format string, args ...any) {
	_, _ = fmt.Fprintln(a.err, textfile.PrintableLines(fmt.Sprintf(format, args...)))
}

// pause waits for d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// terminal reports whether w is a terminal.
func terminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
