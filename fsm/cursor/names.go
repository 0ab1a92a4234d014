package cursor

import "strconv"

func nameFrom(names []string, v uint8) string {
	if int(v) < len(names) && names[v] != "" {
		return names[v]
	}
	return "value_" + strconv.Itoa(int(v))
}

func (s Status) String() string {
	return nameFrom([]string{"", "pending", "included", "at_depth", "failed"}, uint8(s))
}

func (k Kind) String() string { return nameFrom([]string{"", "commit", "verify"}, uint8(k)) }

func (k AuditKind) String() string {
	return nameFrom([]string{
		"", "genesis", "epoch", "rollback", "reorg", "halt", "resume", "quarantine", "verdict", "activation", "anchor_failed", "order",
		"operator", "adoption", "reconciliation", "taken_back", "outcome",
	}, uint8(k))
}
