//go:build linux

package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/jepsen/relay"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

const (
	blockInterval  = 2 * time.Second
	finalizedDepth = 3
	// finalityInterval is how often a run waits until the batches of the interval before are final.
	finalityInterval = 2 * time.Minute
)

// l1 is go-ethereum in this process, with the cluster's contract. It ends with the process.
type l1 struct {
	chain    *embedded.Chain
	contract *layer1.Contract
	config   string // the section l1 of a replica's configuration
}

// newL1 starts the chain, serves it to the hosts at an address of this process, and has the program deploy the
// contract.
func newL1(ctx context.Context, program, at string) (*l1, error) {
	pace := embedded.Config{Interval: blockInterval, SafeDepth: 1, FinalizedDepth: finalizedDepth}
	chain, err := embedded.Start(ctx, pace)
	if err != nil {
		return nil, err
	}
	endpoint, err := relay.Listen(ctx, at+":8545", strings.TrimPrefix(chain.URL(), "http://"), nil)
	if err != nil {
		return nil, fmt.Errorf("serve the hosts: %w", err)
	}
	submitter, prover := filepath.Join(home, "submitter.key"), filepath.Join(home, "prover.key")
	err = errors.Join(signer.WriteRawKey(submitter, embedded.DevKey(0)), signer.WriteRawKey(prover, embedded.DevKey(1)))
	if err != nil {
		return nil, err
	}
	var stderr strings.Builder
	deploy := exec.CommandContext(ctx, program, "init", "--dir", filepath.Join(home, "init"), "--l1", chain.URL(),
		"--submitter-key", submitter, "--prover-key", prover, "-o", "json")
	deploy.Stderr = &stderr
	out, err := deploy.Output()
	if err != nil {
		return nil, fmt.Errorf("deploy the contract: %w: %s", err, &stderr)
	}
	var report struct{ Contract string }
	if err = json.Unmarshal(out, &report); err != nil {
		return nil, fmt.Errorf("read the report of init: %w", err)
	}
	contract, err := hex.DecodeString(strings.TrimPrefix(report.Contract, "0x"))
	if err != nil {
		return nil, fmt.Errorf("read the contract's address: %w", err)
	}
	if _, err = chain.Mine(finalizedDepth); err != nil { // so that no reorg removes the contract
		return nil, err
	}
	reader, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{chain.URL()}, ChainID: chain.ChainID()})
	if err != nil {
		return nil, err
	}
	const text = "l1: {endpoints: ['http://%s'], contract: '%s', submitter_key: {file: %s}, prover_key: {file: %s}}\n"
	config := fmt.Sprintf(text, endpoint.Addr(), report.Contract, submitter, prover)
	return &l1{chain, layer1.NewContract(reader, [20]byte(contract)), config}, nil
}

// awaitFinal waits until L1 has finalized a batch. A backlog may take long, so the wait fails only if the finalized
// head stalls.
func (c *cluster) awaitFinal(ctx context.Context, batch uint64) error {
	for finalized := uint64(0); finalized < batch; {
		if err := await(ctx, recoveryLimit, func(ctx context.Context) error {
			s, err := c.leaderStatus(ctx)
			if err != nil {
				return err
			}
			if s.GetHeads().GetFinalized() <= finalized {
				return fmt.Errorf("heads %v, halts %q, failing duties %v", s.GetHeads(), s.GetHalts(), s.GetFailing())
			}
			finalized = s.GetHeads().GetFinalized()
			return nil
		}); err != nil {
			return fmt.Errorf("batch %d does not become final: %w", batch, err)
		}
	}
	return nil
}

// newestBatch returns the number of the batch that has the newest transition.
func (c *cluster) newestBatch(ctx context.Context) (number uint64, err error) {
	err = await(ctx, recoveryLimit, func(ctx context.Context) error {
		s, failed := c.leaderStatus(ctx)
		if number = s.GetOpenBatch().GetNumber(); s.GetOpenBatch().GetTransitions() == 0 {
			number--
		}
		return failed
	})
	return number, err
}

// checkAnchors compares the receipts with the batches that L1 names and the archive has, and returns their number.
func (c *cluster) checkAnchors(ctx context.Context, accepted []history.Submission) (batches int, err error) {
	newest, err := c.newestBatch(ctx)
	if err != nil {
		return 0, err
	}
	if err = c.awaitFinal(ctx, newest); err != nil {
		return 0, err
	}
	var commits []layer1.CommitEvent
	if err = await(ctx, recoveryLimit, func(ctx context.Context) (failed error) {
		commits, failed = c.l1.contract.Commits(ctx, 0, c.l1.chain.Head().Number)
		return failed
	}); err != nil {
		return 0, fmt.Errorf("read the commits on L1: %w", err)
	}
	chain, err := history.Anchored(ctx, commits, archiveDir, false)
	if err != nil {
		return 0, err
	}
	return len(chain), history.MatchPayloads(accepted, chain)
}
