package setup

import (
	"context"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const beaconProbeTimeout = 20 * time.Second

// warnOfBeacon warns if --beacon serves no blobs. It refuses nothing: the URL may work only on the replicas' hosts, and
// it can be corrected without another contract.
func warnOfBeacon(ctx context.Context, out *output.Printer, client *layer1.Client, base *config.Config) {
	cfg, err := node.DAConfig(base)
	if err != nil || len(cfg.Beacon.Endpoints) == 0 { // the URL may be in a file or a variable of those hosts
		return
	}
	ctx, cancel := context.WithTimeout(ctx, beaconProbeTimeout)
	defer cancel()
	for _, f := range doctor.Beacon(ctx, client, cfg.Beacon) {
		if f.State == doctor.Wrong {
			out.Progress("warning: no batch counts as committed until --beacon works: %s; %s", f.Found, f.Next)
		}
	}
}
