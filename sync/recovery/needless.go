package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// Needless says why starting the replicas gives as much as a plan of [PlanNewest]; it is empty if that does not.
func (p *Plan) Needless(ctx context.Context) (string, error) {
	if intact := p.intactVoters(); len(intact) > len(p.config.Cluster.Peers)/2 {
		return fmt.Sprintf("a majority is intact (%s), and no source has more: start the replicas, any others with "+
			"empty data directories", strings.Join(intact, ", ")), nil
	}
	if waits, err := p.Offered(ctx); !waits || err != nil {
		return "", err
	}
	return "the cluster has been recovered already, and no replica has taken that state yet: start them all", nil
}

// intactVoters returns the voters that can start on their directories, if the plan would continue with one of those.
func (p *Plan) intactVoters() (intact []string) {
	holder := p.history.State.Lineage
	if p.whole == nil || p.whole.kind != decide.Directory || p.Report.Lost.LastSequence > p.sequence ||
		holder != p.lineage && holder != [16]byte{} {
		return nil
	}
	if slices.ContainsFunc(p.whole.Decisions.Cursor.Halts(), func(h cursor.HaltRecord) bool {
		return h.Kind != cursor.HaltOperator // the remedy of any other may be a recovery
	}) {
		return nil
	}
	for _, v := range p.config.Cluster.Peers {
		if slices.ContainsFunc(p.candidates, func(c *candidate) bool {
			return c.held.Node == v.ID && c.status.Lineage == p.lineage && undamaged(c.start.directory)
		}) {
			intact = append(intact, v.ID)
		}
	}
	return intact
}

// undamaged reports whether a replica would accept a directory. A recovery can read some that it would not.
func undamaged(dir string) bool {
	o, err := storage.OpenOffline(dir)
	if err != nil {
		return false
	}
	first, last, err := o.Range()
	for index := max(first, 1); index <= last && err == nil; index++ {
		_, err = o.Record(index)
	}
	damage, unread := o.Damage()
	return errors.Join(err, unread, o.Close()) == nil && len(damage) == 0
}

// Offered reports whether the contract's lineage has an intact offer that nobody has taken, and to which the plan's
// sources add nothing.
func (p *Plan) Offered(ctx context.Context) (bool, error) {
	archive, s := p.config.Set.Archive(), p.history.State
	m, files := p.recoveredStates[s.Lineage], 0
	if m == nil || m.Sequence < p.sequence {
		return false, nil
	}
	err := archive.Entries(ctx, offerDirectory(s.Lineage), func(da.Entry) error {
		files++
		return nil
	})
	if err != nil || files != 1 {
		return false, err
	}
	o, err := readOffer(ctx, archive, offerDirectory(s.Lineage)+offerFile, p.authority())
	state := checkpointCandidate("the offered state", recoveredStates(archive), m)
	if err == nil {
		_, err = p.load(ctx, state)
	}
	if mayPass(err) {
		return false, err
	}
	same := func(v voter, p storage.Peer) bool { return v.ID == p.ID && v.Address == p.Addr }
	adds := func(c *candidate) bool { return objects(c.Decisions, state.Decisions) }
	return err == nil && !slices.ContainsFunc(p.candidates, adds) && mayOffer(o.signer, s) && o.LastHash == s.LastHash &&
		slices.EqualFunc(o.Voters, p.config.Cluster.Peers, same), nil
}

// For so long, a leader that takes orders may write no mark, to a directory and to a bucket.
const directoryMarkWait, bucketMarkWait = 3 * time.Second, 33 * time.Second

// MarksGrow reports whether the cluster that has the contract still writes high-water marks, which shows one that
// trades out of the caller's reach. If the last mark is recent, it waits until the next one is due.
func MarksGrow(ctx context.Context, c Config) (bool, error) {
	seen, err := c.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return false, err
	}
	archive, wait := c.Set.Archive(), bucketMarkWait
	if archive.IsDirectory() {
		wait = directoryMarkWait
	}
	by := Authority{ChainID: c.Genesis.ChainID, Contract: c.Genesis.Contract}
	first, err := ReadMarks(ctx, archive, seen.State.Lineage, by, seen.State.Submitter)
	if err == nil {
		err = pause(ctx, wait-max(0, time.Since(time.UnixMilli(first.Latest.TimeMs))))
	}
	if err != nil {
		return false, err
	}
	next, err := ReadMarks(ctx, archive, seen.State.Lineage, by, seen.State.Submitter)
	return next.Latest.Sequence > first.Latest.Sequence, err
}
