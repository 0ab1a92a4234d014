package alert

import "time"

// exitElapsed is a share of the time from an exit request to its deadline.
var exitElapsed = threshold{"holdfast_exit_deadline_elapsed_ratio", ">=", 0.1}

func contractFrozen(f *Facts, fire fireFunc) {
	if c := f.Status.GetContract(); c.GetFrozen() {
		fire("", "the contract is frozen at batch %d: users take their money from it directly", c.GetFrozenBatch())
	}
}

// exitRequestLate ends at the freeze, after which no request can be served.
func exitRequestLate(f *Facts, fire fireFunc) {
	c := f.Status.GetContract()
	if !c.GetFrozen() && exitElapsed.crossedBy(float64(c.GetUrgentExitElapsedPercent())/100) {
		fire("", "exit request %d has used %d%% of its time; without a verified batch anybody can freeze the contract at %s",
			c.GetUrgentExit(), c.GetUrgentExitElapsedPercent(),
			time.UnixMilli(c.GetUrgentExitDeadlineMs()).UTC().Format(time.RFC3339))
	}
}
