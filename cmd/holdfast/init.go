package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Init overwrites nothing, because a lost key is lost money.

type initFlags struct {
	dir      string
	replicas int
	host     string // or several, separated by commas
	basePort int
	archive  string
	once     bool
	wait     time.Duration
	l1       string
	chainID  uint64
	contract string
	owner    string    // address; by default the submitter's
	guardian string    // address; by default the owner's
	keys     [2]string // as keyReference reads them: submitter, prover
	beacon   string    // URL
	book     string    // file
	tls      bool
	proofs   policyFlags
	terms    termsFlags

	production bool
	offChain   bool // the explicit opposite of --rollup
}

func newInit(a *app) *cobra.Command {
	var f initFlags
	c := &cobra.Command{
		Use: "init", Short: "Write the configurations of a cluster, ready to start", Args: noArgs,
		Annotations: traits(takesNothing),
		Long: `Init writes one directory per replica with its configuration, and a context for the other
commands (` + "`holdfast config context --help`" + `). By default all replicas
are on one machine. If --host names a host for each replica, copy each replica's
directory to its own machine. Then --archive must name a place that all of them reach,
such as a bucket.

With --tls it makes a development authority in ca/, a certificate for each replica, and
one for a client of each role in clients/. The context has the operator's; give another
to --credentials. Without --tls the cluster speaks plaintext, which is for
loopback.

With --l1 it also uses or makes the submitter's and the prover's key. Unless --contract
names a contract, it deploys one from the submitter's account, which needs funds. Without
--l1 the cluster runs and anchors nothing.

--proofs names the proofs that finality needs. For a proof system, init reads the published
verifying key and deploys the system's verifier (or uses the one at --verifier) and the
adapter for --program. It probes the adapter with a false proof, and creates the contract
only if the verifier gets as far as its pairing check. Outside development chains, a key
or a circuit of SP1 that this build cannot prove needs --custom-prover. The replicas check
each proof with the same key and program before they send it.

A new contract is of version 2, from which users can get their money out without the
operator. With --rollup it refuses batches whose data is not on L1, and the replicas publish
in call data, or with --beacon in cheaper blobs.

With --book the cluster begins with an existing order book, in the form that
` + "`holdfast market book check --help`" + ` describes. Init writes the book to each replica's data directory
and creates the contract with its root. The archive keeps the book as the checkpoint of
batch 0. Without this checkpoint a cluster cannot be recovered from L1.

--production makes --tls and --proofs sp1 the defaults, closes imports, and
writes ranges, batches, confirmations and tolerances for 12-second blocks. It needs --owner,
--guardian, signers other than plain keys, and --rollup or --off-chain-data. It lists what
is unsafe, and then deploys nothing. deploy/production.md leads through it.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.production {
				f.takeProductionDefaults(cmd)
			}
			return runInit(cmd.Context(), a, f)
		},
	}
	f.add(c)
	return c
}

func (f *initFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.production, "production", false, "write what a real chain needs, and refuse what is unsafe there")
	c.Flags().BoolVar(&f.offChain, "off-chain-data", false, "with --production, instead of --rollup: the contract does not demand the data on L1")
	c.Flags().StringVar(&f.beacon, "beacon", "", "Beacon API of a consensus client (URL, env:NAME or file:PATH); the replicas then publish in blobs")
	c.Flags().StringVar(&f.dir, "dir", "holdfast", "directory to write to; must not hold a cluster yet")
	c.Flags().IntVar(&f.replicas, "replicas", 3, "number of replicas: 1, 3 or 5")
	c.Flags().StringVar(&f.host, "host", "127.0.0.1", "name or address of all replicas, or one for each, separated by commas, with the ports of replica 1")
	c.Flags().IntVar(&f.basePort, "base-port", 7000, "replica N uses this +N (Raft), +100+N (RPC) and +200+N (HTTP)")
	c.Flags().StringVar(&f.archive, "archive", "", "URL or directory for payloads and checkpoints, which all replicas must reach (default: a directory in --dir)")
	c.Flags().BoolVar(&f.once, "once", false, "exit with status 0 and change nothing if --dir holds a cluster already")
	c.Flags().BoolVar(&f.tls, "tls", false, "mutual TLS, with a development authority")
	c.Flags().StringVar(&f.l1, "l1", "", "L1 JSON-RPC URL (URL, env:NAME or file:PATH)")
	c.Flags().DurationVar(&f.wait, "wait", 0, "how long to wait until the L1 answers")
	c.Flags().Uint64Var(&f.chainID, "chain-id", 1337, "chain id of the L1; 1337 and 31337 are development chains")
	c.Flags().StringVar(&f.contract, "contract", "", "address of an existing contract")
	f.proofs.add(c)
	f.terms.add(c)
	c.Flags().StringVar(&f.book, "book", "", "file with the order book to begin with (default: none, the cluster begins empty)")
	c.Flags().StringVar(&f.owner, "owner", "", "owner of the new contract (default: the submitter, whose account the cluster sends from too)")
	c.Flags().StringVar(&f.guardian, "guardian", "", "guardian of the new contract (default: the owner)")
	c.Flags().StringVar(&f.keys[0], "submitter-key", "", "signer of commits: "+signerForms+
		", or a development key's file, or env:NAME for a variable that every replica has too (default: a new key)")
	c.Flags().StringVar(&f.keys[1], "prover-key", "", "the same for the key that signs verifications")
}

// initReport lists the files and contracts that init made.
type initReport struct {
	Configs   []string `json:"configs"`
	Endpoints []string `json:"endpoints"`
	Context   string   `json:"context"`
	Contract  string   `json:"contract,omitempty"`
	Submitter string   `json:"submitter,omitempty"`
	Prover    string   `json:"prover,omitempty"`
	Authority string   `json:"authority,omitempty"`
	Clients   []string `json:"clients,omitempty"`

	Book     *bookDocument     `json:"book,omitempty"`
	Verifier *verifierDocument `json:"verifier,omitempty"` // absent for the execution-only verifier
}

func (f *initFlags) validate() error {
	if f.replicas != 1 && f.replicas != 3 && f.replicas != 5 {
		return usage("--replicas is %d; a cluster starts with 1, 3 or 5", f.replicas)
	}
	if f.basePort < 1 || f.basePort > 65000 {
		return usage("--base-port is %d; must be 1 to 65000", f.basePort)
	}
	if err := f.validateHosts(); err != nil {
		return err
	}
	_, submitter := keyReference("--submitter-key", f.keys[0])
	_, prover := keyReference("--prover-key", f.keys[1])
	if err := errors.Join(submitter, prover, f.validateProduction()); err != nil {
		return err
	}
	if f.beacon != "" && f.l1 == "" {
		return usage("--beacon needs --l1")
	}
	if f.l1 == "" && (f.contract != "" || f.keys != [2]string{}) {
		return usage("--contract, --submitter-key and --prover-key need --l1")
	}
	if f.owner != "" && (f.l1 == "" || f.contract != "") {
		return usage("--owner is for a contract that init deploys: use it with --l1 and without --contract")
	}
	if (f.guardian != "" || f.terms != termsFlags{}) && (f.l1 == "" || f.contract != "") {
		return usage("--guardian, --rollup, --exit-deadline and --treasury are for a contract that init deploys: " +
			"use them with --l1 and without --contract")
	}
	if err := f.proofs.validate(f.l1, f.contract, f.chainID); err != nil {
		return err
	}
	_, err := f.deployParams([20]byte{1}, [20]byte{2}) // any two accounts: the keys are not read yet
	return err
}

func runInit(ctx context.Context, a *app, f initFlags) error {
	if err := f.validate(); err != nil {
		return err
	}
	dir, err := filepath.Abs(f.dir)
	if err != nil {
		return err
	}
	for i := range f.replicas {
		if _, err = os.Stat(f.configPath(dir, i)); !errors.Is(err, fs.ErrNotExist) {
			if f.once && err == nil {
				a.progress("%s holds a cluster already: nothing is changed", dir)
				return nil
			}
			return usage("%s exists already: choose another --dir, or remove it if it was never used", f.configPath(dir, i))
		}
	}
	report := &initReport{}
	begin, err := readInitialBook(a.output, &f, dir, report)
	if err != nil {
		return err
	}
	if other := foreignFile(dir); other != "" {
		a.progress("warning: %s holds other files already, such as %s; use another --dir to keep the cluster's keys and data apart from them", dir, other)
	}
	if err = os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("make --dir: %w", err)
	}
	base, err := f.configuration(a.output, dir)
	if err != nil {
		return err
	}
	if f.l1 != "" {
		deployCtx, cancel := context.WithTimeout(ctx, f.l1Timeout(a.timeout))
		defer cancel()
		if err = initL1(deployCtx, a.output, f, dir, begin, &base, report); err != nil {
			return err
		}
	}
	here, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("resolve the flags' paths: %w", err)
	}
	base.Rebase(here)
	if f.tls {
		if err = f.initTLS(dir, base.Node.Cluster, report); err != nil {
			return err
		}
	}
	if begin != nil {
		if err = f.writeBook(ctx, dir, begin, &base); err != nil {
			return err
		}
	}
	if err = f.writeConfigs(dir, base, report); err != nil {
		return err
	}
	if report.Context, err = f.writeContext(dir, report.Endpoints); err != nil {
		return err
	}
	return printInit(a.output, f, dir, report)
}

// configuration returns what all replicas' configurations share, as far as it is known before L1 is asked.
func (f *initFlags) configuration(out *output, dir string) (base config.Config, err error) {
	base = config.Default()
	if f.production {
		production.Configure(&base)
	}
	if err = f.proofs.configure(&base.ZKVM, f.chainID); err != nil {
		return base, err
	}
	locksMoney := f.contract == "" && !layer1.IsDevelopmentChain(f.chainID)
	if err = f.proofs.checkProver(out, f.chainID, locksMoney || f.production); err != nil {
		return base, err
	}
	if f.beacon != "" {
		base.DA.Primary, base.DA.Beacon = da.ProviderBlob.String(), []config.Endpoint{config.Endpoint(f.beacon)}
	}
	base.Raft.Peers = f.peers()
	base.DA.Archive, err = f.sharedArchive(dir)
	return base, err
}

// foreignFile returns the name of a file in dir that init did not write, or "" if there is none.
func foreignFile(dir string) string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "" // it does not exist yet
	}
	for _, e := range entries {
		if !e.IsDir() && filepath.Ext(e.Name()) != ".key" {
			return e.Name()
		}
	}
	return ""
}

func printInit(out *output, f initFlags, dir string, report *initReport) error {
	return out.print(report, func(w io.Writer) {
		for i, path := range report.Configs {
			row(w, fmt.Sprint("replica ", i+1), "holdfast node --config "+path)
		}
		if report.Contract != "" {
			row(w, "contract", report.Contract)
		}
		if v := report.Verifier; v != nil {
			row(w, "verifier", fmt.Sprintf("%s of %s at %s, adapter %s", v.Version, v.Program, v.Verifier, v.Adapter))
			if v.Spare != "" {
				row(w, "spare adapter", v.Spare)
			}
		}
		if report.Book != nil {
			report.Book.rows(w)
		}
		if f.tls {
			row(w, "authority", report.Authority)
			row(w, "clients", filepath.Join(dir, "clients"))
		}
		row(w, "endpoints", strings.Join(report.Endpoints, ","))
		row(w, "then", "export HOLDFAST_CONTEXT="+shell.Word(report.Context))
		row(w, "", "holdfast status")
		if report.Book != nil && report.Contract != "" {
			row(w, "later", "holdfast contract fund --book "+f.book+
				" pays the balances of the book into the contract; list its assets first")
		}
	})
}

func (f *initFlags) configPath(dir string, i int) string {
	return filepath.Join(dir, nodeName(i), "holdfast.yaml")
}

func nodeName(i int) string { return "node" + strconv.Itoa(i+1) }

// dataDir is the name of a replica's data directory, beside its configuration.
const dataDir = "data"

// replicaConfig returns the configuration of replica i.
func (f *initFlags) replicaConfig(base *config.Config, i int) *config.Config {
	c := *base
	c.Node.ID, c.Node.DataDir = base.Raft.Peers[i].ID, dataDir
	f.bind(&c, i)
	if f.tls {
		c.TLS.Directory = tlsDirectoryName
	}
	ip := net.ParseIP(f.hostOf(i))
	open := f.hostOf(i) != "localhost" && (ip == nil || !ip.IsLoopback())
	c.Raft.Insecure, c.HTTP.Insecure, c.HTTP.TLS = open && !f.tls, open && !f.tls, open && f.tls
	return &c
}

func (f *initFlags) writeConfigs(dir string, base config.Config, report *initReport) error {
	for i := range f.replicas {
		c := f.replicaConfig(&base, i)
		if err := c.Validate(); err != nil {
			return err
		}
		path := f.configPath(dir, i)
		file := c.Portable(filepath.Dir(path), dir)
		text, err := file.FileYAML()
		if err != nil {
			return err
		}
		text = fmt.Sprintf("# Replica %s of cluster %s. Keys that are not here have their defaults:\n"+
			"# `holdfast config print --config FILE` shows every effective value. Relative paths begin at this file's directory.\n%s", c.Node.ID, c.Node.Cluster, text)
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			return fmt.Errorf("make directory: %w", err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return fmt.Errorf("write configuration: %w", err)
		}
		report.Configs = append(report.Configs, path)
		report.Endpoints = append(report.Endpoints, f.addr(100, i))
	}
	return nil
}
