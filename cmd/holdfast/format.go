package main

// Values as the cells of tables show them.

import (
	"cmp"
	"encoding/hex"
	"strconv"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
)

// shortHash abbreviates a hash for a table.
func shortHash(b []byte) string {
	if len(b) == 0 {
		return "-"
	}
	return hex.EncodeToString(b[:min(len(b), 6)])
}

// timeText formats milliseconds since the Unix epoch, in UTC.
func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }

func dashZero(n uint64) string {
	if n == 0 {
		return "-"
	}
	return strconv.FormatUint(n, 10)
}

func orDash(s string) string { return cmp.Or(s, "-") }

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func removedText(dryRun bool) string {
	if dryRun {
		return "would remove"
	}
	return "removed"
}

func addressText(a [20]byte) string { return "0x" + hex.EncodeToString(a[:]) }

// tokenText is the inverse of tokenFlag.
func tokenText(token [20]byte) string {
	if token == ([20]byte{}) {
		return "eth"
	}
	return addressText(token)
}

// percent formats a fee, which is in millionths.
func percent(fee uint32) string { return units.Asset{Decimals: 4}.Whole(uint64(fee)) + "%" }
