package doctor

import (
	"bytes"
	"context"
	"errors"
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
		out = append(out, x.beacon(ctx, cfg.Beacon)...)
	}
	if cfg.AltDA.URL != "" {
		out = append(out, x.altDA(ctx, cfg.AltDA))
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
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) { // opening the archive would create it
		if x.neverStarted() {
			return []Finding{good(archiveKey, "%s does not exist yet; the first start creates it", dir)}
		}
		return []Finding{wrong(archiveKey, "mount the archive that the other replicas use, or correct da.archive; otherwise a start creates an empty archive",
			"%s does not exist, and the cluster has run before", dir)}
	}
	out := []Finding{x.tryArchive(ctx, cfg, dir)}
	if on, err := storage.FileSystemOf(dir); err == nil {
		out = append(out, x.checkFreeSpace(archiveKey, dir, on.Free))
	}
	return out
}

// tryArchive writes an object, reads it back and removes it. If a running replica keeps its archive in its data
// directory, it only reads.
func (x *examination) tryArchive(ctx context.Context, cfg da.Config, where string) Finding {
	const next = "correct da.archive, or this user's rights and credentials for it"
	a, err := da.OpenArchive(ctx, cfg.ArchiveURL, da.ArchiveOptions{Codec: cfg.Codec})
	if err != nil {
		return wrong(archiveKey, next, "%v", err)
	}
	defer a.Close() //nolint:errcheck // all writes are complete
	name, content := "doctor-"+x.cfg.Node.ID, []byte("holdfast doctor")
	if x.directory.Running && x.cfg.DA.Archive == "" {
		if _, err = a.Head(ctx, name, 1); err != nil && !errors.Is(err, da.ErrAbsent) {
			return wrong(archiveKey, next, "%s cannot be read: %v", where, err)
		}
		return good(archiveKey, "%s can be read", where)
	}
	if err = a.Put(ctx, name, content); err != nil {
		return wrong(archiveKey, next, "%s cannot be written: %v", where, err)
	}
	back, err := a.Get(ctx, name, int64(len(content)))
	if err == nil && !bytes.Equal(back, content) {
		err = errors.New("the bytes that were read differ from those that were written")
	}
	if rerr := a.Remove(context.WithoutCancel(ctx), name); err == nil && rerr != nil {
		return wrong(archiveKey, "allow deletions, which the removal of old checkpoints needs, and remove "+name, "%s refuses to remove an object: %v", where, rerr)
	}
	if err != nil {
		return wrong(archiveKey, next, "%s cannot be read: %v", where, err)
	}
	return good(archiveKey, "%s can be written and read", where)
}

// beacon asks each consensus client for the blobs of a block that is unlikely to change.
func (x *examination) beacon(ctx context.Context, cfg da.BeaconConfig) []Finding {
	const key = "da.beacon"
	at, err := x.l1.Block(ctx, layer1.Safe)
	if errors.Is(err, layer1.ErrNoFinality) {
		at, err = x.l1.Block(ctx, layer1.Latest)
	}
	if err != nil {
		return []Finding{note(key, "not examined: this needs an L1 that answers")}
	}
	b, err := da.NewBeacon(cfg, kzg.NewProver().Hash)
	if err != nil {
		return []Finding{wrong(key, "correct da.beacon", "%v", err)}
	}
	var out []Finding
	for _, a := range b.Probe(ctx, at.Ref()) {
		switch {
		case a.Err == nil:
			out = append(out, good(key, "%s has the blobs of L1 block %d", a.Provider, at.Number))
		case errors.Is(a.Err, da.ErrAbsent):
			out = append(out, wrong(key, "have the consensus client keep whole blobs: `--semi-supernode` in Lighthouse and Prysm",
				"%s does not have the blobs of L1 block %d: %v", a.Provider, at.Number, a.Err))
		default:
			out = append(out, wrong(key, "start that consensus client, or correct da.beacon", "%s does not answer: %v", a.Provider, a.Err))
		}
	}
	return out
}

func (x *examination) altDA(ctx context.Context, cfg da.AltDAConfig) Finding {
	const key, next = "da.altda", "start that server, or correct da.altda"
	p, err := da.NewAltDA(cfg)
	if err == nil {
		err = p.Probe(ctx)
	}
	if err != nil {
		return wrong(key, next, "the alt-DA server does not answer: %v", err)
	}
	return good(key, "the alt-DA server answers")
}
