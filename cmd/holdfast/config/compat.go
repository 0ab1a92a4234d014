package config

// Every configuration that a release accepted still works. Release 0.1.0 left values to the YAML library. Release 0.2.0
// read their text itself, and replaced typographic characters everywhere. So:
//
//   - A form that only 0.1.0 accepted has its old meaning. The exception is a leading zero, which is decimal here as
//     in every flag, and not octal.
//   - A form that both accepted has the meaning of 0.2.0, but paths and URLs keep their typographic characters.
//   - If a path is missing or an empty directory, and a release read it as one that is not, that one is used.
//     Otherwise a replica would begin an empty history next to its data.
//
// Each of these cases gives a warning. A warning never repeats a text, which may be a secret.

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/textfile/yamltext"
)

// firstNumbers are the whole numbers of 0.1.0, which read 0100 as octal and cut fractions off. Later keys refuse
// fractions.
const firstNumbers = `
	disk.reserve_bytes disk.budget_bytes disk.log_budget_bytes raft.clean_up_voters raft.max_in_flight
	raft.max_entry_bytes raft.snapshot_entries raft.trailing_entries rpc.max_message_bytes rpc.max_streams
	rpc.stream_window rpc.fill_history rpc.max_rate rpc.max_byte_rate intake.max_unexecuted intake.max_uncommitted
	intake.slow_rate sessions.max_in_flight sessions.max_sessions versions.recent versions.max_bytes
	batches.max_transitions batches.max_bytes consistency.tolerance_threshold.batches
	consistency.tolerance_threshold.blocks l1.quorum l1.chain_id l1.confirmations l1.max_fee_gwei
	l1.max_blob_fee_gwei l1.batches_per_anchor l1.anchors_in_flight l1.blob_wait_batches l1.blob_patience
	da.max_blobs da.max_calldata_bytes checkpoints.batches checkpoints.keep zkvm.program.version
	zkvm.max_inputs_bytes risk.deposit_depth`

// listIndex matches the position of an element in a path.
var listIndex = regexp.MustCompile(`\[\d+\]`)

// firstReading returns what 0.1.0 made of a value that replaces v, if it accepted it.
func firstReading(n ast.Node, v reflect.Value, path string) (reflect.Value, bool) {
	switch {
	case n == nil, v.Kind() == reflect.Slice && isSection(reflect.Zero(v.Type().Elem())):
		return v, false
	case isNumber(v) && !slices.Contains(strings.Fields(firstNumbers), listIndex.ReplaceAllString(path, "")):
		return v, false
	}
	old := reflect.New(v.Type())
	old.Elem().Set(v)
	return old.Elem(), yamltext.Decode(n, old.Interface()) == nil
}

func isNumber(v reflect.Value) bool { return v.Kind() == reflect.Int || v.CanUint() }

// tolerate takes back the faults of a value, which begin at index from, if 0.1.0 accepted it.
func (d *decoder) tolerate(from int, n ast.Node, v reflect.Value, path string) {
	if len(d.faults) == from || d.strict {
		return
	}
	old, ok := firstReading(n, v, path)
	if !ok {
		return
	}
	v.Set(old)
	d.faults = d.faults[:from]
	problem := "is read as in release 0.1.0: write the plain value, without a tag, an anchor, an alias or a comment"
	if isNumber(v) {
		problem = fmt.Sprintf("is read as %v, as in release 0.1.0: write the number that you mean in plain digits", v)
	}
	d.warn(d.at(n, path, problem))
	if v.Kind() == reflect.String {
		d.reconcileText(n, v, path)
	}
}

// reconcile compares a scalar that was just read into v with the readings of the releases.
func (d *decoder) reconcile(n ast.Node, v reflect.Value, path string) {
	if v.Kind() != reflect.String {
		if old, ok := firstReading(n, v, path); ok && !old.Equal(v) {
			problem := fmt.Sprintf("is %v, which release 0.1.0 read as %v: write it in plain digits", v, old)
			d.warn(d.at(n, path, problem))
		}
		return
	}
	d.reconcileText(n, v, path)
	if n.Type() == ast.StringType || n.Type() == ast.LiteralType {
		return
	}
	switch old, ok := firstReading(n, v, path); { // of a text that looks like a number or a truth value
	case !ok || old.Equal(v):
	case !namesFile(path, v.String()) && !nodeID.MatchString(v.String()): // such as True, which 0.2.0 refused as a name
		v.Set(old)
		d.warn(d.at(n, path, fmt.Sprintf("is read as %s, as in release 0.1.0: write that, in quotes", old)))
	default:
		d.differs(n, v, path, old.String(), fmt.Sprintf("release 0.1.0 read it as %s; put it in quotes", old))
	}
}

// reconcileText deals with typographic characters in and around the text that v holds.
func (d *decoder) reconcileText(n ast.Node, v reflect.Value, path string) {
	text := v.String()
	d.texts[path] = text
	plain, visible := plainPunctuation.Replace(text), strings.ReplaceAll(text, "\u200b", "")
	inURL := strings.Contains(text, "://") && plain != visible
	free := namesFile(path, text) || inURL || strings.HasSuffix(path, ".env")
	switch typed, known := d.typed[path]; {
	case !d.inFile: // no release changed these characters in an override
	case plain != text && !free: // a name, an address or a choice, or a URL with an invisible space: invalid as typed
		v.SetString(plain)
		d.warn(d.at(n, path, "has typographic quotes or spaces, which are read as plain ones: replace them"))
	case plain != text:
		d.differs(n, v, path, plain, "release 0.2.0 replaced its typographic quotes and spaces by plain ones")
	case known && typed != text && namesFile(path, text):
		d.differs(n, v, path, typed, "release 0.1.0 took the typographic quotes or spaces around it as part of it")
	}
}

// differs warns that a release read a text as other, and says how. It takes other if the disk has more there.
func (d *decoder) differs(n ast.Node, v reflect.Value, path, other, how string) {
	problem := "had another meaning: " + how
	if namesFile(path, v.String()) && d.presence(v.String()) < d.presence(other) {
		v.SetString(other)
		problem = fmt.Sprintf("is missing or empty, so %q is used: %s", diskPath(other), how)
	}
	d.warn(d.at(n, path, problem))
}

// namesFile reports whether a key's value names a file or a directory.
func namesFile(path, value string) bool {
	_, key := cutLast(listIndex.ReplaceAllString(path, ""))
	paths := strings.Fields("data_dir directory cache_dir keys file keystore passphrase tls archive")
	return slices.Contains(paths, key) || strings.HasPrefix(value, "file:")
}

// diskPath returns the path in a value that is a path, a reference to a file, or a file URL.
func diskPath(value string) string {
	if path, isURL := strings.CutPrefix(value, "file://"); isURL {
		path, _, _ = strings.Cut(path, "?")
		return path
	}
	return strings.TrimPrefix(value, "file:")
}

// How much is at a path.
const (
	missing = iota
	emptyDirectory
	occupied // or unreadable
)

func (d *decoder) presence(value string) int {
	entries, err := os.ReadDir(absolute(d.dir, diskPath(value)))
	switch {
	case value == "" || os.IsNotExist(err):
		return missing
	case err == nil && (len(entries) == 0 || len(entries) == 1 && entries[0].Name() == "lost+found"):
		return emptyDirectory
	}
	return occupied
}

// warnOfTipCap warns if a configuration chooses a cap for fees and leaves tips a lower one, which 0.1.0 did not have.
func (d *decoder) warnOfTipCap() {
	fee, tip := d.config.L1.capOf(cursor.SettingMaxFee), d.config.L1.capOf(cursor.SettingMaxTip)
	onlyFee := d.given["l1.max_fee_gwei"] && !d.given["l1.max_tip_gwei"]
	if d.config.Anchoring() && onlyFee && fee.inWei().Cmp(tip.inWei()) > 0 {
		d.warn(Fault{Path: "l1.max_tip_gwei", Problem: fmt.Sprintf(
			"is not set, so tips are capped at %s gwei; in release 0.1.0 only l1.max_fee_gwei (%s) capped them: set it",
			tip, fee)})
	}
}

// warnOfChecksums warns of each address whose letter case is not that of EIP-55, which releases up to 0.2.0 did not
// check. No money is sent to such an address: a mistyped one names no contract, no signer's account and no submitter.
func (d *decoder) warnOfChecksums() {
	check := func(path, address string) {
		_, malformed := ParseAddress(strings.ToLower(address))
		if _, err := ParseAddress(address); err != nil && malformed == nil {
			d.warn(Fault{Path: path, Problem: err.Error()})
		}
	}
	check("l1.contract", d.config.L1.Contract)
	check("l1.submitter_key.account", d.config.L1.SubmitterKey.Account)
	check("l1.prover_key.account", d.config.L1.ProverKey.Account)
	for i, address := range d.config.Consistency.AcceptedSubmitters {
		check(fmt.Sprintf("consistency.accepted_submitters[%d]", i), address)
	}
}

// continuesInit reports whether a repeated section only adds to the zkvm.genesis_version that `holdfast init` wrote.
// In release 0.2.0 that command wrote no section zkvm, so the runbook for proofs appended one.
func (d *decoder) continuesInit(n ast.Node, path string) bool {
	section, ok := n.(ast.MapNode)
	if !ok || path != "zkvm" {
		return false
	}
	for given := range d.given {
		if strings.HasPrefix(given, "zkvm.") && given != "zkvm.genesis_version" {
			return false
		}
	}
	for it := section.MapRange(); it.Next(); {
		if it.Key().GetToken().Value == "genesis_version" {
			return false
		}
	}
	return true
}
