package doctor

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// payloads checks the archive and the other DA providers.
func (x *examination) payloads(ctx context.Context) []Finding {
	cfg, err := node.DAConfig(x.cfg)
	if err != nil {
		return []Finding{wrong("da", "name the file or the environment variable that holds the URL", "%v", err)}
	}
	out := x.archive(ctx, cfg)
	if len(cfg.Beacon.Endpoints) > 0 && x.l1 != nil {
		out = append(out, Beacon(ctx, x.l1, cfg.Beacon)...)
	}
	if cfg.AltDA.URL != "" {
		out = append(out, x.altDA(ctx, cfg))
	}
	return out
}

const archiveKey = "da.archive"

func (x *examination) archive(ctx context.Context, cfg da.Config) []Finding {
	dir := x.cfg.ArchiveDirectory()
	if dir == "" {
		return []Finding{x.tryArchive(ctx, cfg, "the bucket")}
	}
	if x.cfg.DA.Archive == "" && x.directory.err != nil {
		return []Finding{note(archiveKey, "not examined: it is in node.data_dir")}
	}
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		if x.cfg.DA.Archive == "" && x.neverStarted() {
			return []Finding{good(archiveKey, "%s does not exist yet; the first start creates it", dir)}
		}
		return []Finding{wrong(archiveKey, da.ErrNoDirectory.Error(), "%s does not exist", dir)}
	}
	out := []Finding{x.tryArchive(ctx, cfg, dir)}
	if on, err := storage.FileSystemOf(dir); err == nil {
		out = append(out, x.checkFreeSpace(archiveKey, dir, on.Free))
		if on.FreeInodes < on.Inodes/10 {
			out = append(out, note(archiveKey, "only %d of %d inodes are free for %s, and each batch takes one",
				on.FreeInodes, on.Inodes, dir))
		}
	}
	return out
}

// tryArchive makes the calls that a replica makes, on an object of its own. If a running replica keeps its archive in
// its data directory, it only reads.
func (x *examination) tryArchive(ctx context.Context, cfg da.Config, where string) Finding {
	const next = "correct da.archive, or this user's rights and credentials for it (deploy/manual/operate/stores.md)"
	a, err := da.OpenArchive(ctx, cfg.ArchiveURL, da.ArchiveOptions{Codec: cfg.Codec})
	if err != nil {
		return wrong(archiveKey, next, "%v", err)
	}
	defer a.Close() //nolint:errcheck // all writes are complete
	name := "doctor-" + x.cfg.Node.ID + "-" + rand.Text()
	if x.directory.Running && x.cfg.DA.Archive == "" {
		if _, err = a.Head(ctx, name, 1); err != nil && !errors.Is(err, da.ErrAbsent) {
			return wrong(archiveKey, next, "%s cannot be read: %v", where, err)
		}
		return good(archiveKey, "%s can be read", where)
	}
	if err = a.Probe(ctx, name); err != nil {
		return wrong(archiveKey, next, "%s: %v", where, err)
	}
	if warning := a.Warning(); warning != "" {
		return note(archiveKey, "%s can be written and read, but %s", where, warning)
	}
	return good(archiveKey, "%s can be written and read", where)
}

// Beacon asks each consensus client for a real blob, of a block that is unlikely to change.
func Beacon(ctx context.Context, l1 *layer1.Client, cfg da.BeaconConfig) []Finding {
	const key = "da.beacon"
	at, err := l1.Block(ctx, layer1.Safe)
	if errors.Is(err, layer1.ErrNoFinality) {
		at, err = l1.Block(ctx, layer1.Latest)
	}
	if err != nil {
		return []Finding{note(key, "not examined: this needs an L1 that answers")}
	}
	b, err := da.NewBeacon(cfg, kzg.NewProver().Hash)
	if err != nil {
		return []Finding{wrong(key, "correct da.beacon", "%v", err)}
	}
	var hashes [][32]byte
	withBlob, hash, none := l1.RecentBlob(ctx, at.Number)
	if none == nil {
		at, hashes = withBlob, [][32]byte{hash}
	}
	var out []Finding
	for _, a := range b.ProbeBlobs(ctx, at.Ref(), hashes) {
		status, _ := errors.AsType[*da.StatusError](a.Err)
		switch {
		case a.Err == nil && none != nil:
			out = append(out, note(key, "%s answers; whether it serves blobs is not examined: %v", a.Provider, none))
		case a.Err == nil:
			out = append(out, good(key, "%s has the blobs of L1 block %d", a.Provider, at.Number))
		case errors.Is(a.Err, da.ErrLate): // a replica waits much longer
			out = append(out, note(key, "%s answers; whether it serves blobs is not examined: "+
				"it needs more time than --timeout", a.Provider))
		case errors.Is(a.Err, da.ErrAbsent), status != nil && status.Status == http.StatusServiceUnavailable: // Lodestar's
			out = append(out, wrong(key, "once it has synced, have the consensus client keep whole blobs: "+
				"`--semi-supernode` in Lighthouse and Prysm, `--semiSupernode` in Lodestar, `--light-supernode` in Nimbus, "+
				"`--p2p-subscribe-all-custody-subnets-enabled` in Teku",
				"%s does not have the blobs of L1 block %d: %v", a.Provider, at.Number, a.Err))
		default:
			out = append(out, wrong(key, "start that consensus client, or correct da.beacon", "%s does not answer: %v", a.Provider, a.Err))
		}
	}
	return out
}

// altDA asks the alt-DA server. If that is the primary and a put is free, it also publishes a few bytes, always the
// same.
func (x *examination) altDA(ctx context.Context, cfg da.Config) Finding {
	const key, next = "da.altda", "start that server, or correct da.altda"
	p, err := da.NewAltDA(cfg.AltDA)
	if err == nil {
		err = p.Probe(ctx)
	}
	switch {
	case err != nil:
		return wrong(key, next+" and da.altda_generic", "the alt-DA server does not answer: %v", err)
	case cfg.Primary != da.ProviderAltDA:
		return good(key, "the alt-DA server answers")
	case cfg.AltDA.Generic:
		return good(key, "the alt-DA server answers; no put was tried, because it costs a fee")
	}
	switch err = p.ProbePut(ctx); {
	case err == nil:
		return good(key, "the alt-DA server stores an input and returns it")
	case ctx.Err() != nil:
		return note(key, "the alt-DA server answers, but a put takes longer than this command waits")
	}
	return wrong(key, "allow puts on that server, or set da.altda_generic if it chooses its own commitments",
		"the alt-DA server does not store an input and return it: %v", err)
}
