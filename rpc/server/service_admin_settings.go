package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// ListSettings implements pb.AdminServiceServer.
func (a *adminService) ListSettings(ctx context.Context, req *pb.ListSettingsRequest) (*pb.ListSettingsResponse, error) {
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.forwarder, pb.NewAdminServiceClient, pb.AdminServiceClient.ListSettings, req)
	}
	if _, err := a.cfg.Cluster.ReadBarrier(ctx); err != nil {
		return nil, err
	}
	resp := &pb.ListSettingsResponse{}
	for _, s := range cursor.Settings() {
		resp.Settings = append(resp.Settings, a.setting(s))
	}
	limits := a.cfg.Machine.Status().Genesis.Limits // nobody can change these two
	resp.Settings = append(resp.Settings,
		&pb.Setting{Name: "versions.recent", Value: fmt.Sprint(limits.RecentVersions), Source: "genesis"},
		&pb.Setting{Name: "versions.max_bytes", Value: fmt.Sprint(limits.RetainedBytes), Source: "genesis"})
	resp.Settings = append(resp.Settings, a.withdrawalLimits()...)
	return resp, nil
}

// ChangeSetting implements pb.AdminServiceServer.
func (a *adminService) ChangeSetting(ctx context.Context, req *pb.ChangeSettingRequest) (*pb.ChangeSettingResponse, error) {
	if strings.HasPrefix(req.GetName(), WithdrawalLimitKey) {
		return a.changeWithdrawalLimit(ctx, req)
	}
	if strings.HasPrefix(req.GetName(), symbolKey) {
		return a.changeSymbol(ctx, req)
	}
	change, err := parseSettingChange(req)
	if err != nil {
		return nil, err
	}
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.forwarder, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, req)
	}
	switch {
	case change.Setting == cursor.SettingReviewedBlock:
		err = a.checkReviewed(change.Value)
	case change.Setting == cursor.SettingPreferredLeaders && !change.Unset:
		change.Text, err = a.memberNames(change.Text)
	}
	if err != nil {
		return nil, err
	}
	before := a.setting(change.Setting)
	if _, err = record(ctx, a.cfg.Cluster, a.cfg.Machine, change); err != nil {
		return nil, err
	}
	return &pb.ChangeSettingResponse{Before: before, After: a.setting(change.Setting)}, nil
}

// memberNames checks a list of members, and returns it without spaces and repetitions.
func (a *adminService) memberNames(list string) (string, error) {
	var members, names []string
	for _, m := range a.cfg.Cluster.Membership().Members {
		members = append(members, m.ID)
	}
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.TrimSpace(name); !slices.Contains(members, name) {
			return "", &wire.FieldError{Field: "value", Problem: fmt.Sprintf(
				"names %q; must name members, with commas between them: %s", name, strings.Join(members, ", "))}
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ","), nil
}

// setting returns the value in force at this replica, and its source.
func (a *adminService) setting(s cursor.Setting) *pb.Setting {
	genesis, c := a.cfg.Machine.Status().Genesis, a.cfg.Machine.Cursor()
	source := "genesis"
	value, ofGenesis := genesisSetting(genesis.Limits, s)
	switch {
	case s == cursor.SettingRecords:
		value, source = c.DefaultRecords(), "default"
	case s == cursor.SettingDepositDepth:
		value = uint64(genesis.DepositDepth)
	case s == cursor.SettingReviewedBlock, s == cursor.SettingPreferredLeaders:
		source = "default"
	case s == cursor.SettingCoreRequired && genesis.CoreRequired:
		value = 1
	case s == cursor.SettingCoreRequired:
		value, source = 1, "default"
	case s == cursor.SettingCoreName:
	case !ofGenesis:
		value, source = a.cfg.Settings[s], "file"
	}
	value, given := c.Setting(s, value)
	if given {
		source = "operator"
	}
	text := SettingText(s, value) + FractionText(c.Fraction(s))
	if !given {
		text = cmp.Or(a.cfg.Fractions[s.Key()], text)
	}
	switch s { //nolint:exhaustive // the others are numbers
	case cursor.SettingCoreName:
		text, _ = c.TextSetting(s, cmp.Or(genesis.CoreName, cursor.NoCore))
	case cursor.SettingPreferredLeaders:
		text, _ = c.TextSetting(s, "")
	}
	return &pb.Setting{Name: s.Key(), Value: text, Source: source}
}

// genesisSetting returns the value that the limits of a genesis have for a setting; ok is false if a genesis has none.
func genesisSetting(l command.Limits, s cursor.Setting) (value uint64, ok bool) {
	value, ok = map[cursor.Setting]uint64{
		cursor.SettingSessionInFlight: uint64(l.SessionInFlight), cursor.SettingSessions: uint64(l.Sessions),
		cursor.SettingSessionExpiry: uint64(l.SessionExpiryMs),
	}[s]
	return value, ok
}

// SettingText returns a setting's value as the API writes it.
func SettingText(s cursor.Setting, value uint64) string {
	switch s { //nolint:exhaustive // the others are plain numbers
	case cursor.SettingSessionExpiry:
		return (time.Duration(value) * time.Millisecond).String()
	case cursor.SettingLogLevel:
		return cursor.LogLevels()[value]
	case cursor.SettingCoreRequired:
		return strconv.FormatBool(value == 1)
	}
	return strconv.FormatUint(value, 10)
}

// FractionText returns the point and the digits that so many wei add to a number of gwei; nothing for 0.
func FractionText(wei uint64) string {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf(".%09d", wei), "0"), ".")
}

// cutFraction splits a number of gwei at its point. It leaves any other text whole.
func cutFraction(text string) (whole string, wei uint64) {
	whole, digits, _ := strings.Cut(text, ".")
	if digits == "" || len(digits) > 9 {
		return text, 0
	}
	wei, err := strconv.ParseUint(digits+strings.Repeat("0", 9-len(digits)), 10, 64)
	if err != nil {
		return text, 0
	}
	return whole, wei
}

// settingValue is the inverse of SettingText. It does not check the setting's bounds.
func settingValue(s cursor.Setting, text string) (value uint64, ok bool) {
	switch s { //nolint:exhaustive // the others are plain numbers
	case cursor.SettingSessionExpiry:
		d, err := time.ParseDuration(text)
		return uint64(d.Milliseconds()), err == nil && d >= 0
	case cursor.SettingLogLevel:
		i := slices.Index(cursor.LogLevels(), text)
		return uint64(i), i >= 0
	case cursor.SettingCoreRequired:
		i := slices.Index([]string{"false", "true"}, text)
		return uint64(i), i >= 0
	}
	value, err := strconv.ParseUint(text, 10, 64)
	return value, err == nil
}

// parseSettingChange checks a ChangeSetting call.
func parseSettingChange(req *pb.ChangeSettingRequest) (cursor.Configured, error) {
	i := slices.Index(cursor.SettingKeys(), req.GetName())
	if i < 0 {
		return cursor.Configured{}, &wire.FieldError{
			Field: "name", Problem: fmt.Sprintf("is %q; must be one of %s, %sASSET",
				req.GetName(), strings.Join(cursor.SettingKeys(), ", "), WithdrawalLimitKey),
		}
	}
	s := cursor.Settings()[i]
	if req.GetValue() == "" {
		return cursor.Configured{Setting: s, Unset: true}, nil
	}
	if s == cursor.SettingCoreName {
		return cursor.Configured{Setting: s, Text: req.GetValue()}, checkCoreName("value", req.GetValue())
	}
	if s == cursor.SettingPreferredLeaders {
		return cursor.Configured{Setting: s, Text: req.GetValue()}, checkLength("value", req.GetValue(), 1, cursor.MaxText)
	}
	whole, wei := req.GetValue(), uint64(0)
	if s.IsFeeCap() {
		whole, wei = cutFraction(whole)
	}
	value, ok := settingValue(s, whole)
	if least, most := s.Bounds(); !ok || value < least && wei == 0 || value > most {
		want := SettingText(s, least) + " to " + SettingText(s, most)
		switch s { //nolint:exhaustive // the others are ranges
		case cursor.SettingLogLevel:
			want = "one of " + strings.Join(cursor.LogLevels(), ", ")
		case cursor.SettingCoreRequired:
			want = "true or false"
		case cursor.SettingMaxFee, cursor.SettingMaxTip, cursor.SettingMaxBlobFee:
			want = "a number of gwei above 0, with at most nine digits after the point"
		}
		return cursor.Configured{}, &wire.FieldError{Field: "value", Problem: fmt.Sprintf("is %q; %s must be %s", req.GetValue(), s.Key(), want)}
	}
	return cursor.Configured{Setting: s, Value: value, Wei: wei}, nil
}
