// Package compat keeps a request from a leader that would drop one of its fields, and so do something else.
//
//	guard := compat.Guard{Timeout: 5 * time.Second}
//	conn, err := grpc.NewClient(address, append(guard.DialOptions(), others...)...)
//
// Protocol buffers ignore unknown fields, and during a rolling upgrade the leader is the last replica to learn new
// ones. The cluster's minimum version cannot decide alone, because a new leader knows its fields before the activation.
//
// # Adding a field to a request
//
// Give the field or enum value a row in additions, with the first fsm.Version of which every release has it. The row
// is guarded, unless a comment can say why an older replica does no harm. The messages of a new method need no rows,
// because an older replica refuses the method: list them in testdata/original.txt.
package compat

import "google.golang.org/protobuf/reflect/protoreflect"

// addition is a field or an enum value that a request gained after its method was released.
type addition struct {
	version uint32 // the first fsm.Version that knows it
	// harm is what an older leader would do with the request. A field that has one is guarded: it is not sent to such a
	// leader. Only a method that the leader answers can be guarded.
	harm string
}

// OnceLineage is the field in which a SubmitOnce names its lineage.
const OnceLineage = "holdfast.v1.SubmitOnceRequest.lineage"

var additions = map[protoreflect.FullName]addition{
	"holdfast.v1.AcknowledgeRevertedRequest.session": {3, "drop the rollback's entries for all readers"},
	"holdfast.v1.UpdateMarket.keep_fees":             {3, "set the market's fees to 0"},
	"holdfast.v1.ResumeRequest.cause":                {4, "end the halts of all causes"},

	// An older replica refuses the request: it knows no such kind or head, or misses the account or the size.
	"holdfast.v1.Amend.keep_size":           {version: 5},
	"holdfast.v1.GetAccountRequest.address": {version: 2},
	"holdfast.v1.HEAD_ATTESTED":             {version: 3},
	"holdfast.v1.Transition.inbox_exit":     {version: 3},
	"holdfast.v1.Transition.open_account":   {version: 3},
	"holdfast.v1.Transition.return_deposit": {version: 3},
	"holdfast.v1.Transition.transfer":       {version: 3},
	"holdfast.v1.Withdraw.from_fees":        {version: 3},

	// An older replica refuses the request for its empty header hash, and the clients attest the next seal.
	"holdfast.v1.AttestRequest.differs_at": {version: 5},

	// They are valid only under a lease that needs this minimum version.
	"holdfast.v1.Submission.claim": {version: 3},
	"holdfast.v1.Claim.rejection":  {version: 4},

	// The answer says what was granted, and the clients check it before they submit.
	"holdfast.v1.OpenSessionRequest.refuse_used_ids_ms": {version: 2},
	"holdfast.v1.OpenSessionRequest.stop_on_rollback":   {version: 3},
	"holdfast.v1.ResumeSessionRequest.stop_on_rollback": {version: 3},
	"holdfast.v1.LeadRequest.protocol":                  {version: 4},

	// The first receipt reports a stale sequence too.
	"holdfast.v1.ResumeSessionRequest.next_sequence": {version: 3},

	// A read changes nothing, and the clients' waits correct an older replica's answer by the receipt.
	"holdfast.v1.FinalityRequest.rejected": {version: 5},

	// A read changes nothing, and its answer shows what it covers.
	"holdfast.v1.Proof.version":                      {version: 2},
	"holdfast.v1.ProveRequest.first_only":            {version: 2},
	"holdfast.v1.AuditRequest.archived":              {version: 3},
	"holdfast.v1.GetAccountRequest.after":            {version: 3},
	"holdfast.v1.GetBatchRequest.archived":           {version: 3},
	"holdfast.v1.ListWithdrawalsRequest.ask_l1":      {version: 3},
	"holdfast.v1.RevertedMark.more":                  {version: 3},
	"holdfast.v1.WatchRevertedRequest.from_rollback": {version: 3},

	// They only inform the provers' queue, and a worker checks which job it gets.
	"holdfast.v1.LeaseJobRequest.ranges":      {version: 3},
	"holdfast.v1.LeaseJobRequest.resume_only": {version: 3},
	"holdfast.v1.LeaseJobRequest.running_ms":  {version: 3},
	"holdfast.v1.ReleaseLeaseRequest.failure": {version: 3},

	// They permit what an older leader does anyway.
	"holdfast.v1.ReconcileRequest.keep_disputed":               {version: 4},
	"holdfast.v1.Amend.add_size":                               {version: 6},
	"holdfast.v1.OpenSessionRequest.continue_after_rollback":   {version: 6},
	"holdfast.v1.ResumeSessionRequest.continue_after_rollback": {version: 6},

	// The clients set it in every request, so a guard would stop trading. A follower checks it for an older leader.
	OnceLineage: {version: 4},
}
