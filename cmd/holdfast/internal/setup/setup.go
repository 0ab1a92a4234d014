// Package setup makes a new cluster: its keys, contract, certificates, first book and configurations.
//
//	err := setup.Run(ctx, a, options)
package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/seed"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Init overwrites nothing, because a lost key is lost money.

// Options describe the cluster to make. They are the flags of `holdfast init`, whose help explains them.
type Options struct {
	Dir      string
	Replicas int
	Host     string // or several, separated by commas
	BasePort int
	Archive  string
	Once     bool
	Wait     time.Duration
	L1       string
	ChainID  uint64
	Contract string
	Owner    string    // address; by default the submitter's
	Guardian string    // address; by default the owner's
	Keys     [2]string // as keyReference reads them: submitter, prover
	Beacon   string    // URL
	Book     string    // file
	TLS      bool
	Proofs   deploy.PolicyFlags
	Terms    deploy.TermsFlags

	Production          bool // on every real chain, and in a rehearsal
	DirNamed, HostNamed bool // Dir and Host are not the defaults
}

func (f *Options) validate() error {
	if f.Replicas != 1 && f.Replicas != 3 && f.Replicas != 5 {
		return exitcode.Usagef("--replicas is %d; a cluster starts with 1, 3 or 5", f.Replicas)
	}
	if f.BasePort < 1 || f.BasePort > 65000 {
		return exitcode.Usagef("--base-port is %d; must be 1 to 65000", f.BasePort)
	}
	if err := f.validateHosts(); err != nil {
		return err
	}
	_, submitter := keyReference("--submitter-key", f.Keys[0])
	_, prover := keyReference("--prover-key", f.Keys[1])
	if err := errors.Join(submitter, prover); err != nil {
		return err
	}
	if f.Beacon != "" && f.L1 == "" {
		return exitcode.Usagef("--beacon needs --l1")
	}
	if f.L1 == "" && (f.Contract != "" || f.Keys != [2]string{}) {
		return exitcode.Usagef("--contract, --submitter-key and --prover-key need --l1")
	}
	if f.Owner != "" && (f.L1 == "" || f.Contract != "") {
		return exitcode.Usagef("--owner is for a contract that init deploys: use it with --l1 and without --contract")
	}
	if (f.Guardian != "" || f.Terms != deploy.TermsFlags{}) && (f.L1 == "" || f.Contract != "") {
		return exitcode.Usagef("--guardian, --rollup, --off-chain-data, --exit-deadline and --treasury are for a " +
			"contract that init deploys: use them with --l1 and without --contract")
	}
	if err := f.Proofs.Validate(f.L1, f.Contract, f.ChainID); err != nil {
		return err
	}
	if err := f.validateProduction(); err != nil {
		return err
	}
	if f.L1 == "" || f.Contract != "" {
		return nil // no contract is deployed
	}
	_, err := f.deployParams([20]byte{1}, [20]byte{2}) // any two accounts: the keys are not read yet
	return err
}

// Run checks the options, makes the cluster, and prints what it made.
func Run(ctx context.Context, a *app.App, f Options) error {
	if err := f.validate(); err != nil {
		return err
	}
	dir, err := filepath.Abs(f.Dir)
	if err != nil {
		return err
	}
	for i := range f.Replicas {
		if _, err = os.Stat(f.configPath(dir, i)); !errors.Is(err, fs.ErrNotExist) {
			if f.Once && err == nil {
				a.Progress("%s holds a cluster already: nothing is changed", dir)
				return nil
			}
			return exitcode.Usagef("%s exists already: choose another --dir, or remove it if it was never used",
				f.configPath(dir, i))
		}
	}
	report := &initReport{}
	begin, err := readInitialBook(a.Printer, &f, dir, report)
	if err != nil {
		return err
	}
	// A clone of this repository has the default's name too, and a key in a work tree is soon published.
	if other := foreignFile(dir); other != "" && !f.DirNamed {
		return exitcode.Usagef("%s holds other files already, such as %s: "+
			"name the directory for the cluster's keys and data with --dir", dir, other)
	}
	if err = os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("make --dir: %w", err)
	}
	base, err := f.configuration(dir)
	if err != nil {
		return err
	}
	if f.L1 != "" {
		deployCtx, cancel := context.WithTimeout(ctx, f.l1Timeout(a.Timeout))
		defer cancel()
		if begin, err = initL1(deployCtx, a.Printer, f, dir, begin, &base, report); err != nil {
			return err
		}
	}
	here, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("resolve the flags' paths: %w", err)
	}
	base.Rebase(here)
	if err = seed.MakeArchive(ctx, &base); err != nil {
		return err
	}
	if f.TLS {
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
	return printInit(a.Printer, f, dir, report)
}

// configuration returns what all replicas' configurations share, as far as it is known before L1 is asked.
func (f *Options) configuration(dir string) (base config.Config, err error) {
	base = config.Default()
	if f.Production {
		base = config.ProductionDefault()
	}
	if f.Production && f.Proofs.System == config.ProofsDevelopment { // validate has refused that on other chains
		production.Shorten(&base)
	}
	if err = f.Proofs.Configure(&base.ZKVM, f.ChainID); err != nil {
		return base, err
	}
	if err = f.Proofs.CheckProver(f.ChainID); err != nil {
		return base, err
	}
	if f.Beacon != "" {
		base.DA.Primary, base.DA.Beacon = da.ProviderBlob.String(), splitEndpoints(f.Beacon)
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

func (f *Options) configPath(dir string, i int) string {
	return filepath.Join(dir, nodeName(i), "holdfast.yaml")
}

func nodeName(i int) string { return "node" + strconv.Itoa(i+1) }

// dataDir is the name of a replica's data directory, beside its configuration.
const dataDir = "data"

// replicaConfig returns the configuration of replica i.
func (f *Options) replicaConfig(base *config.Config, i int) *config.Config {
	c := *base
	c.Node.ID, c.Node.DataDir = base.Raft.Peers[i].ID, dataDir
	f.bind(&c, i)
	open := offLoopback(f.hostOf(i))
	if f.TLS {
		c.TLS.Directory, c.HTTP.TLS = tlsDirectoryName, open
	} else { // off loopback only by --tls=false
		c.Raft.Insecure, c.HTTP.Insecure = open, open
	}
	return &c
}

func (f *Options) writeConfigs(dir string, base config.Config, report *initReport) error {
	for i := range f.Replicas {
		c := f.replicaConfig(&base, i)
		if err := c.Validate(); err != nil {
			return err
		}
		path := f.configPath(dir, i)
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			return fmt.Errorf("make directory: %w", err)
		}
		if err := copyPublisherKey(filepath.Dir(path), &c.L1.PublisherKey); err != nil {
			return err
		}
		file := c.Portable(filepath.Dir(path), dir)
		text, err := file.FileYAML()
		if err != nil {
			return err
		}
		text = fmt.Sprintf("# Replica %s of cluster %s. Keys that are not here have their defaults:\n"+
			"# `holdfast config print --config FILE` shows every effective value. Relative paths begin at this file's directory.\n%s", c.Node.ID, c.Node.Cluster, text)
		if production.Rehearses(c) {
			text = "# Never give this cluster real money: " + production.RehearsalNotice + ".\n" + text
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return fmt.Errorf("write configuration: %w", err)
		}
		report.Configs = append(report.Configs, path)
		report.Endpoints = append(report.Endpoints, f.addr(100, i))
	}
	return nil
}
