package da

// Invariants of this file: a batch is in the archive before any other provider gets it. The cargo of a commit transaction is a
// function of payloads and configuration.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Limits of the envelopes in one commit transaction's call data, in bytes.
const (
	defaultCalldataBytes = 100_000
	maxCalldataBytes     = 120_000
)

// ParseProvider reads a provider's name as ProviderID.String writes it.
func ParseProvider(name string) (ProviderID, error) {
	for _, p := range []ProviderID{ProviderArchive, ProviderBlob, ProviderCalldata, ProviderAltDA} {
		if p.String() == name {
			return p, nil
		}
	}
	return 0, fmt.Errorf("da: %q is none of archive, blob, calldata and altda", name)
}

// Config names the providers that payloads are published to and read from.
type Config struct {
	// Primary is the provider that gets the envelopes in addition to the archive; ProviderArchive means no other one.
	Primary ProviderID
	// Codec of all published envelopes.
	Codec Codec
	// LimitBytes is the size of the largest payload that is published or read; 0 means DefaultLimitBytes.
	LimitBytes int
	// ArchiveURL is the URL of the archive's bucket. Every batch goes there first.
	ArchiveURL string
	// LazyArchive makes Open return without contacting the archive (ArchiveOptions.Lazy).
	LazyArchive bool
	// MaxBlobs that one commit transaction carries, 1 to 6; 0 means 6.
	MaxBlobs int
	// MaxCalldataBytes of envelopes that one commit transaction carries; 0 means 100,000.
	MaxCalldataBytes int
	// Beacon is the consensus client that blobs are read from. It is required if the primary is blob. Otherwise it
	// serves to read older batches that were committed with blobs.
	Beacon BeaconConfig
	// AltDA is the alt-DA server. It is required if the primary is altda. Otherwise it serves to read older batches.
	// Its limit is the one above.
	AltDA AltDAConfig
}

// Validate reports everything that is wrong with the configuration.
func (c *Config) Validate() error {
	var errs []error
	if c.Primary < ProviderArchive || c.Primary > ProviderAltDA {
		errs = append(errs, fmt.Errorf("unknown primary %s", c.Primary))
	}
	if _, err := Pack(c.Codec, nil); err != nil {
		errs = append(errs, err)
	}
	if c.LimitBytes < 0 {
		errs = append(errs, fmt.Errorf("limit of %d bytes", c.LimitBytes))
	}
	if c.ArchiveURL == "" {
		errs = append(errs, errors.New("no archive: every batch is archived before it is committed"))
	}
	if c.MaxBlobs < 0 || c.MaxBlobs > MaxBlobs {
		errs = append(errs, fmt.Errorf("%d blobs in one transaction, 1 to %d are possible", c.MaxBlobs, MaxBlobs))
	}
	if c.MaxCalldataBytes < 0 || c.MaxCalldataBytes > maxCalldataBytes {
		errs = append(errs, fmt.Errorf("%d bytes of envelopes in call data, at most %d are possible", c.MaxCalldataBytes, maxCalldataBytes))
	}
	if c.Primary == ProviderBlob || len(c.Beacon.Endpoints) > 0 {
		errs = append(errs, c.Beacon.Validate())
	}
	if c.Primary == ProviderAltDA || c.AltDA.URL != "" {
		errs = append(errs, c.AltDA.Validate())
	}
	return errors.Join(errs...)
}

// cargoLimit returns how many bytes of envelopes one commit transaction carries, if the primary is stored on L1.
func (c *Config) cargoLimit() int {
	if c.Primary == ProviderCalldata {
		return cmp.Or(c.MaxCalldataBytes, defaultCalldataBytes)
	}
	return cmp.Or(c.MaxBlobs, MaxBlobs) * BlobCapacity
}

// maxExpansion is more than any codec adds to a payload that fills a transaction and cannot be compressed.
const maxExpansion = 64

// PayloadLimit returns the size up to which every payload fits into one commit transaction; 0 if the primary is not
// stored on L1.
func (c *Config) PayloadLimit() int {
	if !c.Primary.Carried() {
		return 0
	}
	return max(c.cargoLimit()-EnvelopeHeaderSize-maxExpansion, 1)
}

// Set is all providers of a configuration. It may be used concurrently.
type Set struct {
	// Reader asks the archive first, because it is near. Then it asks for the blobs and the call data on L1, and last the
	// alt-DA server.
	Reader *Reader
	// Primary reads only from the primary. It serves to fetch and decode a payload before its batch counts as committed.
	Primary *Reader

	config  Config
	archive *Archive
	altda   *AltDA  // nil without one
	beacon  *Beacon // likewise
	hash    BlobHasher
}

// Open opens the configured providers. chain finds commit transactions, and hash makes versioned hashes. Without an L1 both are
// nil, and the primary must then be archive or altda. Close closes the archive.
func Open(ctx context.Context, config Config, chain Chain, hash BlobHasher) (*Set, error) {
	if err := config.Validate(); err != nil {
		return nil, fmt.Errorf("da: configuration: %w", err)
	}
	if config.Primary.Carried() && (chain == nil || hash == nil) {
		return nil, fmt.Errorf("da: configuration: %s needs an L1", config.Primary)
	}
	config.MaxBlobs = cmp.Or(config.MaxBlobs, MaxBlobs)
	config.MaxCalldataBytes = cmp.Or(config.MaxCalldataBytes, defaultCalldataBytes)
	config.LimitBytes = limitOr(config.LimitBytes)
	config.AltDA.LimitBytes = config.LimitBytes
	s := &Set{config: config, hash: hash}
	fetchers, err := s.remote(chain)
	if err != nil {
		return nil, err
	}
	s.archive, err = OpenArchive(ctx, config.ArchiveURL, ArchiveOptions{
		Codec: config.Codec, LimitBytes: config.LimitBytes, Lazy: config.LazyArchive,
	})
	if err != nil {
		return nil, err
	}
	fetchers = append([]Fetcher{s.archive}, fetchers...)
	s.Reader = NewReader(fetchers...)
	s.Primary = NewReader(slices.DeleteFunc(slices.Clone(fetchers), func(f Fetcher) bool { return f.ID() != config.Primary })...)
	return s, nil
}

// remote makes all fetchers except the archive.
func (s *Set) remote(chain Chain) ([]Fetcher, error) {
	var out []Fetcher
	if chain != nil && s.hash != nil && len(s.config.Beacon.Endpoints) > 0 {
		var err error
		if s.beacon, err = NewBeacon(s.config.Beacon, s.hash); err != nil {
			return nil, err
		}
		out = append(out, NewBlobs(chain, s.beacon, s.config.LimitBytes))
	}
	if chain != nil {
		out = append(out, NewCalldata(chain, s.config.LimitBytes))
	}
	if s.config.AltDA.URL != "" {
		var err error
		if s.altda, err = NewAltDA(s.config.AltDA); err != nil {
			return nil, err
		}
		out = append(out, s.altda)
	}
	return out, nil
}

// Close closes the archive.
func (s *Set) Close() error { return s.archive.Close() }

// PrimaryID returns the configured primary.
func (s *Set) PrimaryID() ProviderID { return s.config.Primary }

// PayloadLimit is [Config.PayloadLimit]. A nil Set has no limit.
func (s *Set) PayloadLimit() int {
	if s == nil {
		return 0
	}
	return s.config.PayloadLimit()
}

// AltDA returns the alt-DA server; nil without one.
func (s *Set) AltDA() *AltDA { return s.altda }

// Beacon returns the consensus clients; nil without one.
func (s *Set) Beacon() *Beacon { return s.beacon }

// Archive returns the archive, for recovery by header hash.
func (s *Set) Archive() *Archive { return s.archive }

// Parcel is a batch that waits to be committed.
type Parcel struct {
	Header  batch.Header
	Payload []byte
	Refs    []cursor.Ref // from [Archive.Publish], and from [Upload.Publish] if alt-DA is the primary
}

// Load makes the cargo of a commit transaction for consecutive batches: for as many of the parcels, from the first, as fit. It
// has a reference for each of them. A batch whose envelope is too large for any transaction is committed alone, by its archive
// reference, so that it does not block later ones. Batches within PayloadLimit are never too large.
func (s *Set) Load(parcels []Parcel) (Cargo, error) {
	if !s.config.Primary.Carried() {
		var c Cargo
		for _, p := range parcels {
			ref, err := p.ref(s.config.Primary)
			if err != nil {
				return Cargo{}, err
			}
			c.Refs = append(c.Refs, ref)
		}
		c.Refs = c.Refs[:fitting(len(c.Refs), func(i int) int { return len(c.Refs[i].Extra) })]
		return c, nil
	}
	envelopes, err := s.pack(parcels)
	if err != nil {
		return Cargo{}, err
	}
	var c Cargo
	if s.config.Primary == ProviderBlob {
		c, err = LoadBlobs(envelopes, s.config.MaxBlobs, s.hash)
	} else {
		c, err = LoadCalldata(envelopes, s.config.MaxCalldataBytes)
	}
	if errors.Is(err, ErrTooLarge) {
		ref, rerr := parcels[0].ref(ProviderArchive)
		return Cargo{Refs: []cursor.Ref{ref}}, rerr
	}
	return c, err
}

func (p Parcel) ref(of ProviderID) (cursor.Ref, error) {
	for _, r := range p.Refs {
		if ProviderID(r.Provider) == of {
			return r, nil
		}
	}
	return cursor.Ref{}, fmt.Errorf("%w: batch %d has no reference of %s", ErrNoProvider, p.Header.Number, of)
}

// pack packs parcels until their envelopes exceed the limit of one transaction.
func (s *Set) pack(parcels []Parcel) ([]Envelope, error) {
	var envelopes []Envelope
	limit, total := s.config.cargoLimit(), 0
	for _, p := range parcels {
		e, err := Pack(s.config.Codec, p.Payload)
		if err != nil {
			return nil, fmt.Errorf("da: pack batch %d: %w", p.Header.Number, err)
		}
		envelopes = append(envelopes, e)
		if total += EnvelopeHeaderSize + len(e.Data); total > limit {
			break
		}
	}
	return envelopes, nil
}

// Rebuild makes the blobs of a signed commit transaction of these batches again; hashes are the transaction's versioned hashes.
// It tries the configured codec first, and then the others, because the configuration may have changed since. Last it tries the
// archived envelopes, because another release may have packed the payloads differently. The error is ErrRebuild if none of these
// gives the blobs, and the archive has answered: a later call would fail too.
func (s *Set) Rebuild(ctx context.Context, parcels []Parcel, hashes [][32]byte) ([]Blob, error) {
	var failed error
	try := func(envelope func(p Parcel) (Envelope, error)) []Blob {
		envelopes := make([]Envelope, len(parcels))
		for i, p := range parcels {
			var err error
			if envelopes[i], err = envelope(p); err != nil {
				failed = errors.Join(failed, fmt.Errorf("batch %d: %w", p.Header.Number, err))
				return nil
			}
		}
		cargo, err := LoadBlobs(envelopes, MaxBlobs, s.hash)
		if err != nil {
			failed = errors.Join(failed, err)
			return nil
		}
		if len(cargo.Refs) != len(parcels) || !slices.Equal(cargo.Hashes, hashes) {
			return nil
		}
		return cargo.Blobs
	}
	for _, codec := range []Codec{s.config.Codec, CodecRange, CodecZstd, CodecRaw} {
		if blobs := try(func(p Parcel) (Envelope, error) { return Pack(codec, p.Payload) }); blobs != nil {
			return blobs, nil
		}
	}
	var unread error
	blobs := try(func(p Parcel) (Envelope, error) {
		object, err := s.archive.Load(ctx, p.Header.Hash())
		unread = err
		return object.Envelope, err
	})
	if blobs != nil {
		return blobs, nil
	}
	if unread != nil && !errors.Is(unread, ErrAbsent) {
		return nil, fmt.Errorf("da: read the archived envelopes: %w", unread)
	}
	return nil, errors.Join(fmt.Errorf("%w: %d batches, %d blobs", ErrRebuild, len(parcels), len(hashes)), failed)
}
