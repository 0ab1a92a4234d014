package server

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A symbol is changed like a setting, so it needs the operator's role and is audited. It is read with its asset or
// market, not by ListSettings.

const symbolKey = "symbols."

// SymbolKey returns the name of the setting that holds a symbol: symbols.asset.ID or symbols.market.ID.
func SymbolKey(l cursor.Listing) string { return symbolKey + strings.ReplaceAll(l.String(), " ", ".") }

// changeSymbol is ChangeSetting for a name that begins with symbolKey.
func (a *adminService) changeSymbol(
	ctx context.Context, req *pb.ChangeSettingRequest,
) (*pb.ChangeSettingResponse, error) {
	kind, digits, _ := strings.Cut(strings.TrimPrefix(req.GetName(), symbolKey), ".")
	id, err := strconv.ParseUint(digits, 10, 32)
	if err != nil || id == 0 || kind != "asset" && kind != "market" {
		problem := fmt.Sprintf("is %q; must be symbols.asset.ID or symbols.market.ID", req.GetName())
		return nil, &wire.FieldError{Field: "name", Problem: problem}
	}
	change := cursor.Named{Listing: cursor.Listing{Market: kind == "market", ID: uint32(id)}, Symbol: req.GetValue()}
	if err = cursor.CheckSymbol(change.Symbol); err != nil && change.Symbol != "" {
		return nil, &wire.FieldError{Field: "value", Problem: fmt.Sprintf("is %q; a symbol %v", change.Symbol, err)}
	}
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.forwarder, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, req)
	}
	if err = a.cfg.Machine.Cursor().CanName(change); err != nil {
		return nil, fail(wire.ReasonRefused, "%v", err)
	}
	before := a.cfg.Machine.Cursor().Symbol(change.Listing)
	if _, err = record(ctx, a.cfg.Cluster, a.cfg.Machine, change); err != nil {
		return nil, err
	}
	return &pb.ChangeSettingResponse{
		Before: symbolSetting(change.Listing, before), After: symbolSetting(change.Listing, change.Symbol),
	}, nil
}

func symbolSetting(l cursor.Listing, symbol string) *pb.Setting {
	if symbol == "" {
		return &pb.Setting{Name: SymbolKey(l), Source: "default"}
	}
	return &pb.Setting{Name: SymbolKey(l), Value: symbol, Source: "operator"}
}
