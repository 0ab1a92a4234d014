package cursor

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// An operator's value of a setting overrides the genesis and every replica's configuration. A cursor without such values
// has the encoding and the digest that minimum version 1 knows.

// Setting is a key of the configuration that an operator may change while the cluster runs. Its values never change their
// meaning.
type Setting uint8

// The settings.
const (
	SettingSessionInFlight Setting = 1 + iota
	SettingSessions
	SettingSessionExpiry // milliseconds
	SettingMaxFee        // gwei, like the three after it
	SettingMaxTip
	SettingMaxBlobFee
	SettingDailyBudget
	SettingLogLevel     // an index of LogLevels
	SettingRecords      // no file has this key
	SettingCoreRequired // 0 or 1
	SettingCoreName     // a text
	SettingDepositDepth // blocks; 0 for finality
	// SettingReviewedBlock is the L1 block up to which changes of the contract's roles and programs raise no alert. No
	// file has this key.
	SettingReviewedBlock
	SettingPreferredLeaders // a text: the names of replicas, with commas between them; no file has this key
)

// MaxRecords is the highest value of SettingRecords. The rest of a tree's slots are for its older versions.
const MaxRecords = 1_000_000_000

// RecordLimit states how many records the replicas' memory holds, as the leader sees it. It is the default of
// SettingRecords. It comes through the log because all replicas must reject the same transitions, whatever memory each
// of them has.
type RecordLimit struct{ Records uint64 }

// DefaultRecords returns the value of SettingRecords unless an operator gives one.
func (c *Cursor) DefaultRecords() uint64 { return cmp.Or(c.recordLimit.Records, MaxRecords) }

func (e *RecordLimit) fields(c *codec) { c.uint(&e.Records) }

func (e RecordLimit) apply(c *Cursor, _ Context) error {
	if e.Records == 0 || e.Records > MaxRecords {
		return ErrMalformed
	}
	c.recordLimit = e
	return nil
}

// settingRules declares the settings. The package comment says how to add one.
var settingRules = [...]struct {
	key         string
	since       uint32 // the minimum version from which an operator may change it
	least, most uint64
}{
	SettingSessionInFlight:  {"sessions.max_in_flight", 2, 1, 1 << 20},
	SettingSessions:         {"sessions.max_sessions", 2, 1, 1 << 24},
	SettingSessionExpiry:    {"sessions.expiry", 2, 1, math.MaxInt64 / 1_000_000},
	SettingMaxFee:           {"l1.max_fee_gwei", 2, 1, math.MaxUint64},
	SettingMaxTip:           {"l1.max_tip_gwei", 2, 1, math.MaxUint64},
	SettingMaxBlobFee:       {"l1.max_blob_fee_gwei", 2, 1, math.MaxUint64},
	SettingDailyBudget:      {"l1.daily_budget_gwei", 2, 0, math.MaxUint64},
	SettingLogLevel:         {"log.level", 2, 0, 3},
	SettingRecords:          {"state.max_records", 2, 1, MaxRecords},
	SettingCoreRequired:     {"core.required", 3, 0, 1},
	SettingCoreName:         {"core.name", 3, 1, MaxCoreName},
	SettingDepositDepth:     {"risk.deposit_depth", 3, 0, math.MaxUint32},
	SettingReviewedBlock:    {"l1.reviewed_block", 3, 0, math.MaxUint64},
	SettingPreferredLeaders: {"raft.preferred_leaders", 6, 1, MaxText},
}

const lastSetting = Setting(len(settingRules) - 1)

// Settings returns all settings.
func Settings() []Setting { return upTo(lastSetting) }

// SettingKeys returns the keys of all settings, in the order of Settings.
func SettingKeys() (keys []string) {
	for _, s := range Settings() {
		keys = append(keys, s.Key())
	}
	return keys
}

// LogLevels returns the names of the values of SettingLogLevel.
func LogLevels() []string { return []string{"debug", "info", "warn", "error"} }

// Key returns the setting's key in a configuration.
func (s Setting) Key() string { return settingRules[s].key }

// isText reports whether the setting's value is a text, not a number.
func (s Setting) isText() bool { return s == SettingCoreName || s == SettingPreferredLeaders }

// IsFeeCap reports whether the setting is a price in gwei, which may have a fraction.
func (s Setting) IsFeeCap() bool {
	return s == SettingMaxFee || s == SettingMaxTip || s == SettingMaxBlobFee
}

// Bounds returns the setting's smallest and largest value; for a text, its length in bytes.
func (s Setting) Bounds() (least, most uint64) { return settingRules[s].least, settingRules[s].most }

// Configured states that an operator gave a setting a value, or with Unset took the value back.
type Configured struct {
	Setting Setting
	Value   uint64 // 0 with Unset
	Unset   bool
	Text    string // in place of Value if the setting is a text; empty with Unset
	Wei     uint64 // a fee cap's fraction of a gwei; with it Value may be 0
}

const (
	weiPerGwei = 1_000_000_000
	// withFraction is set in the byte of the setting if Wei follows, so that values without one keep their encoding.
	withFraction   = 0x80
	fractionsSince = 3 // minimum version
)

func (e *Configured) fields(c *codec) {
	tag := e.Setting
	if e.Wei > 0 {
		tag |= withFraction
	}
	enum(c, &tag, lastSetting|withFraction)
	if c.r != nil {
		e.Setting = tag &^ withFraction
	}
	c.uint(&e.Value)
	c.flag(&e.Unset)
	if e.Setting.isText() {
		c.text(&e.Text)
	}
	if tag&withFraction != 0 {
		c.uint(&e.Wei)
	}
	known := e.Setting != 0 && e.Setting <= lastSetting && (tag&withFraction != 0) == (e.Wei > 0)
	if c.r != nil && c.r.Err() == nil && !known {
		c.r.Fail(command.ErrValue)
	}
}

func (e Configured) since() uint32 {
	if e.Setting > lastSetting {
		return always // no version takes it
	}
	if e.Wei > 0 {
		return fractionsSince
	}
	return settingRules[e.Setting].since
}

func (e Configured) valid() bool {
	if e.Setting == 0 || e.Setting > lastSetting {
		return false
	}
	if e.Wei > 0 {
		return e.Setting.IsFeeCap() && e.Wei < weiPerGwei && !e.Unset && e.Text == ""
	}
	if e.Unset {
		return e.Value == 0 && e.Text == ""
	}
	least, most := e.Setting.Bounds()
	if n := uint64(len(e.Text)); e.Setting.isText() {
		return e.Value == 0 && least <= n && n <= most
	}
	return e.Text == "" && least <= e.Value && e.Value <= most
}

func (e Configured) apply(c *Cursor, at Context) error {
	if !e.valid() {
		return ErrMalformed
	}
	next := slices.DeleteFunc(slices.Clone(c.settings), func(old Configured) bool { return old.Setting == e.Setting })
	if !e.Unset {
		next = append(next, e)
		slices.SortFunc(next, func(a, b Configured) int { return cmp.Compare(a.Setting, b.Setting) })
	}
	c.settings = next
	c.settleCore(at)
	return nil
}

// Setting returns the value that an operator gave a setting. If there is none, it returns otherwise and false.
func (c *Cursor) Setting(s Setting, otherwise uint64) (value uint64, given bool) {
	for _, e := range c.settings {
		if e.Setting == s {
			return e.Value, true
		}
	}
	return otherwise, false
}

// Fraction returns the wei that an operator's value of a fee cap has above its whole gwei.
func (c *Cursor) Fraction(s Setting) uint64 {
	if i := slices.IndexFunc(c.settings, func(e Configured) bool { return e.Setting == s }); i >= 0 {
		return c.settings[i].Wei
	}
	return 0
}

// TextSetting is [Cursor.Setting] for a setting whose value is a text.
func (c *Cursor) TextSetting(s Setting, otherwise string) (value string, given bool) {
	if i := slices.IndexFunc(c.settings, func(e Configured) bool { return e.Setting == s }); i >= 0 {
		return c.settings[i].Text, true
	}
	return otherwise, false
}

// PreferredLeaders returns the replicas that should lead, the first choice first.
func (c *Cursor) PreferredLeaders() []string {
	if names, given := c.TextSetting(SettingPreferredLeaders, ""); given {
		return strings.Split(names, ",")
	}
	return nil
}

func (c *codec) settings(p *[]Configured) {
	list(c, p, int(lastSetting), 3, func(c *codec, e *Configured) { e.fields(c) })
	if c.r == nil {
		return
	}
	canonical := true
	for i, e := range *p {
		canonical = canonical && e.valid() && !e.Unset && (i == 0 || (*p)[i-1].Setting < e.Setting)
	}
	if !canonical && c.r.Err() == nil {
		c.r.Fail(command.ErrValue)
	}
}
