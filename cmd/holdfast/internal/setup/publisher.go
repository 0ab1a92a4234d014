package setup

import (
	"bytes"
	"context"
	"fmt"
	"math/big"
	"os"
	"path/filepath"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// publisherKey is the name of the file with l1.publisher_key. The account has no role and only ether for fees, so the
// key is not encrypted. Each replica's directory has a copy, which thus reaches its host.
const publisherKey = "publisher.key"

// takePublisher makes the account that pays for checkpoints on L1. It returns nil if the contract p needs none.
func takePublisher(dir string, p *layer1.DeployParams, base *config.Config, report *initReport) (layer1.Signer, error) {
	if !production.NeedsPublisher(p, base) {
		return nil, nil //nolint:nilnil // only some rollups need one
	}
	signer, err := takeKey("", "", filepath.Join(dir, publisherKey), &base.L1.PublisherKey)
	if err == nil {
		report.Publisher = output.AddressText(signer.Address())
	}
	return signer, err
}

// fundPublisher gives a publisher without ether a tenth of the submitter's, and one ether at most.
func fundPublisher(
	ctx context.Context, out *output.Printer, client *layer1.Client, submitter layer1.Signer, publisher [20]byte,
) error {
	has, err := client.Balance(ctx, publisher, layer1.Latest)
	if err != nil || has.Sign() > 0 {
		return err
	}
	share, err := client.Balance(ctx, submitter.Address(), layer1.Latest)
	if err != nil {
		return err
	}
	if most := big.NewInt(params.Ether); share.Div(share, big.NewInt(10)).Cmp(most) > 0 {
		share = most
	}
	out.Progress("sending %s ether from the submitter to %s, which pays for checkpoints on L1",
		cost.Ether(share), output.AddressText(publisher))
	if _, err = layer1.Transact(ctx, client, submitter, &publisher, share, nil); err != nil {
		return fmt.Errorf("fund the publisher: %w", err)
	}
	return nil
}

// copyPublisherKey gives the replica in dir its own copy of the key, if there is one.
func copyPublisherKey(dir string, key *config.Key) error {
	if !key.Given() {
		return nil
	}
	text, err := os.ReadFile(key.File)
	key.File = filepath.Join(dir, publisherKey)
	if old, missing := os.ReadFile(key.File); err == nil && missing == nil && !bytes.Equal(old, text) {
		err = fmt.Errorf("%s has another key, whose account may hold ether: move it away", key.File)
	}
	if err == nil {
		err = os.WriteFile(key.File, text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("copy the publisher's key: %w", err)
	}
	return nil
}
