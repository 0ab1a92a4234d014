package main

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The deposit is on L1 before its account is looked up. So a failed lookup is no error: a script would deposit again.

const (
	lookupLimit    = 3 * time.Second // of one lookup; a deposit needs no cluster
	lookupInterval = 250 * time.Millisecond
)

// depositAccount finds the account of an address in the cluster of a lineage, and waits for a first deposit to open it.
// The id is nil if the account is not known. text says the result in words.
func depositAccount(ctx context.Context, rem *remote, address string, lineage [16]byte, wait time.Duration) (id *uint64, text string) {
	later := "; `holdfast account " + address + "` shows it"
	brief := rem.within(min(rem.timeout, lookupLimit))
	for end := time.Now().Add(wait); ; pause(ctx, lookupInterval) {
		found, err := findAccount(ctx, brief, address)
		switch {
		case err == nil && lineage != [16]byte{} && !bytes.Equal(found.GetPosition().GetLineage(), lineage[:]):
			return nil, "unknown, because the cluster at --endpoints does not anchor in this contract"
		case err == nil:
			return new(found.GetAccount().GetId()), fmt.Sprint(found.GetAccount().GetId())
		case time.Now().Before(end) && ctx.Err() == nil:
		case wire.ErrorDetails(err).Reason == wire.ReasonNotFound:
			return nil, "a new one, which gets its id when the deposit is credited" + later
		default:
			return nil, "unknown, because the cluster at --endpoints gave no answer" + later
		}
	}
}
