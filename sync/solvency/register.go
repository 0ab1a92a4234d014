package solvency

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// CheckAsset returns what L1 has against an asset that is about to be registered, each problem in words.
func (m *Monitor) CheckAsset(ctx context.Context, id uint32, own state.Asset) (problems []string, err error) {
	client, listed := m.config.Client, layer1.Reserve{}
	if own.Token != ([20]byte{}) {
		has, failed := client.HasCode(ctx, own.Token, layer1.Latest)
		if failed != nil {
			return nil, failed
		}
		if !has {
			problems = append(problems,
				fmt.Sprintf("there is no code at 0x%x on chain %d", own.Token[:], client.ChainID()))
		}
	}
	if listed.Decimals, listed.HasDecimals, err = client.TokenDecimals(ctx, own.Token, layer1.Latest); err != nil {
		return nil, err
	}
	if listed.Token, err = m.contract.Token(ctx, id, layer1.Latest); err != nil {
		return nil, err
	}
	other, err := m.contract.AssetOf(ctx, own.Token, layer1.Latest)
	if err != nil {
		return nil, err
	}
	if other != 0 && other != id {
		problems = append(problems, fmt.Sprintf("the contract lists this token as asset %d", other))
	}
	if why := contradiction(&own, &listed); listed.Listed && why != "" {
		problems = append(problems, why)
	} else if listed.HasDecimals && own.Decimals > listed.Decimals {
		problems = append(problems, fmt.Sprintf("the token has only %d decimals, so no scale fits", listed.Decimals))
	}
	return problems, nil
}
