package output

// Values as the cells of tables show them.

import (
	"cmp"
	"encoding/hex"
	"strconv"
	"time"
)

// ShortHash abbreviates a hash for a table.
func ShortHash(b []byte) string {
	if len(b) == 0 {
		return "-"
	}
	return hex.EncodeToString(b[:min(len(b), 6)])
}

// TimeText formats milliseconds since the Unix epoch, in UTC.
func TimeText(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }

// DashZero formats a number, and 0 as a dash.
func DashZero(n uint64) string {
	if n == 0 {
		return "-"
	}
	return strconv.FormatUint(n, 10)
}

// OrDash returns s, or a dash if s is empty.
func OrDash(s string) string { return cmp.Or(s, "-") }

// YesNo formats a boolean.
func YesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// RemovedText is the label of what a command has removed, or in a dry run would remove.
func RemovedText(dryRun bool) string {
	if dryRun {
		return "would remove"
	}
	return "removed"
}

// AddressText formats an L1 address as 0x and hexadecimal digits.
func AddressText(a [20]byte) string { return "0x" + hex.EncodeToString(a[:]) }

// TokenText is the inverse of arg.Token.
func TokenText(token [20]byte) string {
	if token == ([20]byte{}) {
		return "eth"
	}
	return AddressText(token)
}
