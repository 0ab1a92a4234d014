package exactjson

import (
	"strings"
	"sync"
)

// counters names the 64-bit integers that stay JSON numbers. An entry has one of these forms:
//
//	name         a field, wherever it is
//	_suffix      every field whose name ends so
//	parent/name  a field of that object, or of the objects in that list; without a parent, of the document itself
//	parent/*     every number in that list or map
//
// Name the parent if an amount or an id has the same name elsewhere: a candle's "open" is a price.
const counters = "" +
	// Times, and sizes of data.
	"_ms _us _seconds paused_since days_left urgent_exit_elapsed_percent " +
	"bytes _bytes free_inodes length moved " +
	// Positions in the log, in a session, and in the history.
	"index _index term sequence _sequence number offset first last next from to lag applied known_committed " +
	"oldest rollback reconciliation stopped_by_rollback acknowledged epoch " +
	// Orders are numbered as they arrive. Client ids are not, and a session's reference uses its high bits.
	"order_id maker_order_id taker_order_id order/id orders/id bids/id asks/id bid_orders/id ask_orders/id " +
	// Batches.
	"batch _batch batches sealed attested executed published committed proven verified finalized " +
	"last_committed last_verified l1_verified l1_finalized active_from held_back diverged checked " +
	"heads/* versions/* missing/* alone/* da_batches/* batches_sealed batches_attested batches_executed " +
	"batches_published batches_committed batches_proven batches_finalized executed_lag executed_lag_halfway " +
	// L1.
	"block _block chain_id nonce gas gas_used estimated_gas inbox _inbox inbox_consumed inbox_length " +
	"pending_exits urgent_exit unprovable_withdrawals unprovable_withdrawals/* " +
	// Counts.
	"count total done /open most ended sessions receipts entries failures rollbacks not_final unsealed " +
	"transitions trades records accounts markets /orders book/orders leaves chunks frames payloads kinds/* position " +
	"rejections omitted_rejections batches_without_annex batches_without_l1_transactions undivided_batches/* " +
	"unknown_transitions placed_orders protected_orders " +
	"corrected proved failed expired refused_invalid refused_malformed waiting_total " +
	// Counts of benchmarks, drills and devnets.
	"transitions_submitted transitions_acknowledged transitions_accepted transitions_rejected acknowledged_lost " +
	"acknowledged_pending lost_beyond_l1 anchors_doubled anchors_duplicated served updates too_slow instructions " +
	"sha256_calls cycles stalls unplanned_elections outcomes_unknown collections recording/*"

var counterSet = sync.OnceValue(func() map[string]bool { //nolint:gochecknoglobals // constant
	set := map[string]bool{}
	for entry := range strings.FieldsSeq(counters) {
		set[entry] = true
	}
	return set
})

// IsCounter reports whether a field is listed as a counter. The numbers in a list have the list as their parent, and no name.
func IsCounter(parent, name string) bool {
	set, suffix := counterSet(), name[max(0, strings.LastIndexByte(name, '_')):]
	return set[name] || set[suffix] || set[parent+"/"+name] || set[parent+"/*"]
}
