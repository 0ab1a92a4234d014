package cursor

import "strconv"

func nameFrom(names []string, v uint8) string {
	if int(v) < len(names) {
		return nameOr(names[v], v)
	}
	return nameOr("", v)
}

// nameOr returns the name, or the value's number if it has none.
func nameOr(name string, v uint8) string {
	if name == "" {
		return "value_" + strconv.Itoa(int(v))
	}
	return name
}

// upTo lists the values of an enumeration, which begin at 1.
func upTo[T ~uint8](last T) (all []T) {
	for v := range last {
		all = append(all, v+1)
	}
	return all
}

func (s Status) String() string {
	return nameFrom([]string{"", "pending", "included", "at_depth", "failed"}, uint8(s))
}

func (k Kind) String() string { return nameFrom([]string{"", "commit", "verify"}, uint8(k)) }

var auditKindNames = [...]string{
	"", "genesis", "epoch", "rollback", "reorg", "halt", "resume", "quarantine", "verdict", "activation",
	"anchor_failed", "order", "operator", "adoption", "reconciliation", "taken_back", "outcome", "lease",
}

const lastAuditKind = AuditKind(len(auditKindNames) - 1)

func (k AuditKind) String() string { return nameFrom(auditKindNames[:], uint8(k)) }
