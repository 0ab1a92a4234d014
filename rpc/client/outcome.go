package client

import (
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Outcome says what became of a transition that a [Tenure] submitted.
type Outcome string

// The outcomes.
const (
	// OutcomeAcknowledged: the transition was accepted and is replicated. Only a rollback can remove it.
	OutcomeAcknowledged Outcome = "acknowledged"
	// OutcomeRejected: the receipt's code says why. With claim_differs the core had another result, which is void.
	OutcomeRejected Outcome = "rejected"
	// OutcomeFenced: the lease ended, and the transition is not in the history. The next holder may submit it again.
	OutcomeFenced Outcome = "fenced"
	// OutcomeUnknown: no replica could say in time, and the receipt is nil. If the transition has run, the state in which
	// the next lease begins has it. With Config.RefuseUsedIDs an order can be placed again safely.
	//
	// The outcome is also unknown if a rollback has removed the transition, because it may come back. The receipt then has
	// the status REVERTED, and CoreConfig.RolledBack says when the transition is gone for good.
	OutcomeUnknown Outcome = "unknown"
)

// Outcome returns the outcome of the group's transition i.
func (r Result) Outcome(i int) Outcome {
	switch receipt := r.Receipts[i]; receipt.GetStatus() {
	case pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE:
		if receipt.GetCode() != 0 {
			return OutcomeRejected
		}
		return OutcomeAcknowledged
	case pb.ReceiptStatus_RECEIPT_STATUS_FENCED:
		return OutcomeFenced
	default:
		return OutcomeUnknown
	}
}
