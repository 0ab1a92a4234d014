package recovery

// A recovery without a directory offers its state to the voters through the archive, and each takes it when it starts
// (join.go).
//
//	signed statement bytes ("HFOF" | SHA-256 of the rest) | offer in JSON

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

const (
	offerPrefix = "offers/"
	offerFile   = "offer"
	offerMagic  = "HFOF"
	maxOffer    = 1 << 20
)

// offer says which replicas begin with a recovered state.
type offer struct {
	State    string         `json:"state"`  // its name, which begins with the lineage
	SHA256   archive.Digest `json:"sha256"` // of its snapshot
	Term     uint64         `json:"term"`
	Cluster  string         `json:"cluster"`
	Voters   []voter        `json:"voters"`
	Replaces []string       `json:"replaces"` // the lineages whose directories are set aside
	L1Block  uint64         `json:"l1_block"` // that the recovery read last
	LastHash archive.Digest `json:"last_hash"`
	Holder   string         `json:"holder"` // the contract's lineage when the recovery was planned
	Report   string         `json:"report"`

	signer [20]byte
}

type voter struct {
	ID         string `json:"id"`
	Address    string `json:"address"`
	RPCAddress string `json:"rpc_address"`
}

func (o *offer) lineage() [16]byte {
	name, _ := archive.ParseName(o.State)
	return name.Lineage
}

func offerDirectory(lineage [16]byte) string { return fmt.Sprintf("%s%x/", offerPrefix, lineage) }

func mayOffer(account [20]byte, s layer1.State) bool {
	return account == s.Guardian || account == s.Submitter
}

// offerSigner returns the signer of the plan's offer, or why there can be none.
func (p *Plan) offerSigner() (layer1.Signer, error) {
	switch signer := cmp.Or(p.config.TakeOver, p.config.Submitter); {
	case p.config.Contract == nil || signer == nil || !p.request.UsesEverySource():
		return nil, errors.New("recovery: name a directory: replicas take a state from the archive only if it is " +
			"signed, and L1 confirms it")
	case !mayOffer(signer.Address(), p.history.State):
		return nil, fmt.Errorf("recovery: the key is of %x, which is neither the contract's guardian %x nor its "+
			"submitter", signer.Address(), p.history.State.Guardian)
	default:
		return signer, nil
	}
}

// keepState writes a recovered state to the archive.
func (p *Plan) keepState(ctx context.Context, s *renewed) (*archive.Manifest, error) {
	content := replay.Piped(s.write)
	m, _, err := archive.RecoveredStates(p.config.Set.Archive()).Create(ctx,
		archive.Source{Snapshot: content, Term: s.term, Node: "recovery", NowMs: time.Now().UnixMilli()})
	if err = errors.Join(err, content.Close()); err != nil {
		return nil, fmt.Errorf("recovery: write the state to the archive: %w", err)
	}
	return m, nil
}

// offer signs and writes the offer of a state that is in the archive.
func (p *Plan) offer(ctx context.Context, s *renewed, m *archive.Manifest) error {
	signer, err := p.offerSigner()
	if err != nil {
		return err
	}
	var report bytes.Buffer
	_ = p.Report.Text(&report)
	o := offer{
		State: m.Name(), SHA256: m.SHA256, Term: s.term, Cluster: p.config.Cluster.Cluster, L1Block: s.l1Block,
		LastHash: p.history.State.LastHash, Holder: hexOf(p.history.State.Lineage[:]),
		Report: string(report.Next(maxOffer / 8)),
	}
	for _, v := range p.config.Cluster.Peers {
		o.Voters = append(o.Voters, voter{v.ID, v.Addr, v.RPCAddr})
	}
	if o.Replaces, err = p.replaced(ctx); err != nil {
		return err
	}
	encoded, err := json.Marshal(o)
	if err != nil {
		return err
	}
	by := p.authority()
	signed, err := layer1.SignStatement(ctx, signer, by.ChainID, by.Contract, archive.HashStatement(offerMagic, encoded))
	if err != nil {
		return fmt.Errorf("recovery: sign the state: %w", err)
	}
	if err = p.work.forgetLineage(); err != nil { // first, so that no later run can give this lineage another state
		return err
	}
	var w command.Writer
	w.Bytes(signed, archive.MaxSigned)
	return p.config.Set.Archive().Put(ctx, offerDirectory(s.lineage)+offerFile, append(w.Buf, encoded...))
}

// replaced returns every lineage that is known to be older than the recovery.
func (p *Plan) replaced(ctx context.Context) (names []string, _ error) {
	marked, err := archive.MarkedLineages(ctx, p.config.Set.Archive())
	for _, lineage := range slices.Concat(p.knownLineages(), marked, slices.Collect(maps.Keys(p.recoveredStates))) {
		names = append(names, hexOf(lineage[:]))
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// readOffer reads an offer, whoever has signed it.
func readOffer(ctx context.Context, store *da.Archive, name string, by archive.Authority) (*offer, error) {
	raw, err := store.Get(ctx, name, maxOffer)
	if err != nil {
		return nil, err
	}
	in := command.NewReader(raw)
	statement, signer, err := layer1.OpenStatement(in.Bytes(archive.MaxSigned), by.ChainID, by.Contract)
	o, encoded := &offer{signer: signer}, raw[len(raw)-in.Remaining():]
	if err != nil || !bytes.Equal(statement, archive.HashStatement(offerMagic, encoded)) || json.Unmarshal(encoded, o) != nil ||
		name != offerDirectory(o.lineage())+offerFile {
		return nil, fmt.Errorf("%w: %s is no signed offer for this contract", archive.ErrDamaged, name)
	}
	return o, nil
}

// seed writes the offered state to a directory. taken is called when all of it is read, before a replica can use it.
func (o *offer) seed(ctx context.Context, store *da.Archive, to storage.Config, taken func() error) error {
	states := archive.RecoveredStates(store)
	m, err := states.Load(ctx, o.State)
	if err != nil {
		return err
	}
	if m.SHA256 != o.SHA256 {
		return fmt.Errorf("%w: %s is not the state that was signed", archive.ErrDamaged, o.State)
	}
	c := storage.SeedConfig{
		Cluster: o.Cluster, LogStore: to.LogStore, Lineage: o.lineage(), Index: m.Index, Term: o.Term,
	}
	for _, v := range o.Voters {
		c.Peers = append(c.Peers, storage.Peer{ID: v.ID, Addr: v.Address, RPCAddr: v.RPCAddress})
	}
	return storage.Seed(to.DataDir, c, func(w io.Writer) error {
		content, err := states.Open(ctx, m)
		if err != nil {
			return err
		}
		_, err = io.Copy(w, content)
		if err = errors.Join(err, content.Close()); err != nil {
			return err
		}
		return taken()
	})
}
