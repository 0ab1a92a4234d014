package conformance

// The settings change while the player holds the lease. The stream has the policy before the item that lets the core
// lead again, so the core knows of them by then, however slow it is.

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// matchUnderPolicy gives the core a rule's steps under its settings, and then those that the settings refuse.
func (p *player) matchUnderPolicy(ctx context.Context, rule *Rule) error {
	if err := p.changeSettings(ctx, rule.Settings, true); err != nil {
		return err
	}
	if err := p.match(ctx, rule); err != nil {
		return err
	}
	for _, refused := range rule.Refused {
		s := rule.Steps[len(rule.Steps)-1] // for the state, which must stay
		s.JSON, s.Code, s.Line, s.Times = refused.JSON, refused.Code, rule.Line, 1
		if err := p.matchStep(ctx, &s); err != nil {
			return err
		}
	}
	return p.changeSettings(ctx, rule.Settings, false)
}

func (p *player) changeSettings(ctx context.Context, settings map[string]string, set bool) error {
	if err := p.takeLease(ctx); err != nil {
		return err
	}
	for name, value := range settings {
		req := &pb.ChangeSettingRequest{Name: name}
		if set {
			req.Value = value
		}
		_, err := client.Ask(ctx, p.Client, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, req)
		if err != nil {
			return fmt.Errorf("change the setting %s: %w", name, err)
		}
	}
	return nil
}
