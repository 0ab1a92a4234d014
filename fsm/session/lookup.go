package session

// Receipt returns the answer that a repetition of the sequence number would
// get. It changes nothing, not even the session's idle time. Executed numbers
// answer Duplicate, unused ones Gap.
func (t *Table) Receipt(id, sequence uint64) Receipt {
	answer := Receipt{Session: id, Sequence: sequence}
	if t.Reverted(id, sequence) {
		answer.Status = Reverted
		return answer
	}
	if k := t.keys.bySequence[sequence]; k != nil && id == t.keys.session {
		return t.keyReceipt(k).Receipt
	}
	i, ok := t.find(id)
	if !ok {
		answer.Status = UnknownSession
		if id != 0 && id < t.next && (id != t.keys.session || sequence <= t.keys.last) {
			answer.Status = Expired
		}
		return answer
	}
	r := t.sessions[i]
	switch {
	case r.lease == leaseEnded && sequence >= r.next:
		answer.Status = Fenced
	case sequence == 0 || sequence >= r.next:
		answer.Status = Gap
	case sequence <= r.low:
		answer.Status = Acknowledged
	default:
		answer = r.receipt(sequence).Receipt
		answer.Status = Duplicate
	}
	return answer
}
