package ledger

import pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"

// Rule 7. A withdrawal is doubtful if L1 had not verified it at a recovery, at a dispute, or when its batch was
// reverted. It stays so until the operator consents to a payout that was shown after that, and that had it.

// doubt makes the unverified withdrawals among some transitions doubtful.
func doubt(transitions []*node) {
	for _, n := range transitions {
		n.doubtful = n.withdrawals > n.parent.withdrawals && !n.verified
	}
}

// Disputed records that the cluster has halted for a dispute.
func (c *Cluster) Disputed() {
	defer c.l.lock()()
	doubt(c.now().tip.after(0))
}

// Consented records the operator's consent to a payout that was just shown. It checks that the payout has the doubtful
// withdrawals of the whole history, or with rollsBack those up to the payout's last batch.
func (c *Cluster) Consented(p *pb.Payout, rollsBack bool) {
	defer c.l.lock()()
	end := c.now().tip
	if rollsBack {
		end = c.now().batch.at(p.GetLastBatch()).end
	}
	left := map[uint32]uint64{}
	for _, paid := range p.GetAssets() {
		left[paid.GetAsset()] = paid.GetAmount()
	}
	for _, n := range end.after(0) {
		if !n.doubtful || n.verified {
			continue
		}
		if n.Amount > left[n.Asset] {
			c.l.failf("rule 7: the payout %v lacks transition %d (%+v)", p, n.sequence, n.Transition)
		}
		left[n.Asset], n.doubtful = left[n.Asset]-n.Amount, false
	}
}

// Verifying checks a transaction with which a cluster has L1 verify the history up to a batch. Only the first call for
// a transaction counts, because a later doubt cannot recall it.
func (l *Ledger) Verifying(tx, batch [32]byte) {
	defer l.lock()()
	if l.verifying[tx] {
		return
	}
	l.verifying[tx] = true
	for n := l.batch(batch).end; !n.verified; n = n.parent {
		if n.doubtful {
			l.failf("rule 7: transition %d (%v) is sent for verification without a consent", n.sequence, n.Kind)
		}
	}
}
