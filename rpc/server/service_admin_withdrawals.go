package server

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// WithdrawalLimitKey followed by an asset's id is the name of the setting that holds the asset's daily withdrawal limit.
const WithdrawalLimitKey = "risk.daily_withdrawals."

// withdrawalLimits returns the settings of the assets that have a limit.
func (a *adminService) withdrawalLimits() (settings []*pb.Setting) {
	for _, o := range a.cfg.Machine.Cursor().Outflows(a.cfg.Cluster.TimeMs()) {
		settings = append(settings, &pb.Setting{
			Name: withdrawalLimitName(o.Asset), Value: strconv.FormatUint(o.Daily, 10), Source: "operator",
		})
	}
	return settings
}

func withdrawalLimitName(asset uint32) string { return fmt.Sprint(WithdrawalLimitKey, asset) }

func (a *adminService) withdrawalLimit(asset uint32) *pb.Setting {
	for _, s := range a.withdrawalLimits() {
		if s.GetName() == withdrawalLimitName(asset) {
			return s
		}
	}
	return &pb.Setting{Name: withdrawalLimitName(asset), Value: "unlimited", Source: "default"}
}

// changeWithdrawalLimit is ChangeSetting for a name that begins with WithdrawalLimitKey.
func (a *adminService) changeWithdrawalLimit(
	ctx context.Context, req *pb.ChangeSettingRequest,
) (*pb.ChangeSettingResponse, error) {
	change, err := parseWithdrawalLimit(req)
	if err != nil {
		return nil, err
	}
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.forwarder, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, req)
	}
	before := a.withdrawalLimit(change.Asset)
	if !change.Unset && before.GetSource() == "default" {
		if err = a.checkNewLimit(change.Asset); err != nil {
			return nil, err
		}
	}
	if _, err = record(ctx, a.cfg.Cluster, a.cfg.Machine, change); err != nil {
		return nil, err
	}
	return &pb.ChangeSettingResponse{Before: before, After: a.withdrawalLimit(change.Asset)}, nil
}

// checkNewLimit refuses an asset that is not registered: a mistyped id would leave the intended asset without a limit.
func (a *adminService) checkNewLimit(asset uint32) error {
	if len(a.withdrawalLimits()) == cursor.MaxWithdrawalLimits {
		return fail(wire.ReasonRefused, "at most %d assets can have a withdrawal limit", cursor.MaxWithdrawalLimits)
	}
	return a.cfg.Machine.Read(func(r *fsm.Reader) error {
		if _, ok := r.Asset(asset); !ok {
			return &wire.FieldError{Field: "name", Problem: fmt.Sprintf("names asset %d, which is not registered", asset)}
		}
		return nil
	})
}

func parseWithdrawalLimit(req *pb.ChangeSettingRequest) (change cursor.WithdrawalLimited, err error) {
	asset, err := strconv.ParseUint(strings.TrimPrefix(req.GetName(), WithdrawalLimitKey), 10, 32)
	if err != nil || asset == 0 {
		return change, &wire.FieldError{
			Field: "name", Problem: fmt.Sprintf("is %q; must end in an asset's id, as in %s1", req.GetName(), WithdrawalLimitKey),
		}
	}
	change = cursor.WithdrawalLimited{Asset: uint32(asset), Unset: req.GetValue() == ""}
	if change.Unset {
		return change, nil
	}
	if change.Daily, err = strconv.ParseUint(req.GetValue(), 10, 64); err != nil {
		return change, &wire.FieldError{
			Field: "value", Problem: fmt.Sprintf("is %q; must be a whole number of the asset's smallest units", req.GetValue()),
		}
	}
	return change, nil
}
