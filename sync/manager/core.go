package manager

import "context"

// coreStep records whether the trading core is required, where the default does not suffice. The configuration may turn
// the default off. Otherwise a dispute that began under an older release, or that a recovery has inherited, must halt
// anchoring like a new one.
func (r *replica) coreStep(ctx context.Context) (bool, error) {
	cur := r.parts.Machine.Cursor()
	setting, due := cur.RequireCore(nil)
	if r.config.CoreOptional {
		setting, due = cur.WaiveCore()
	}
	if !due {
		return false, nil
	}
	return true, r.record(ctx, setting)
}
