package solvency

import (
	"context"
	"fmt"
	"math/big"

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
	if why := contradiction(&own, &listed, ""); listed.Listed && why != "" {
		problems = append(problems, why)
	} else if listed.HasDecimals && own.Decimals > listed.Decimals {
		problems = append(problems, fmt.Sprintf("the token has only %d decimals, so no scale fits", listed.Decimals))
	} else if why = Cramped(own.Decimals, m.supply(ctx, own.Token, &listed)); why != "" {
		problems = append(problems, why)
	}
	return problems, nil
}

// supply returns how many whole tokens exist, or nil if the token does not say.
func (m *Monitor) supply(ctx context.Context, token [20]byte, x *layer1.Reserve) *big.Int {
	totalSupply := []byte{0x18, 0x16, 0x0d, 0xdd} // the selector
	out, err := m.config.Client.Call(ctx, token, totalSupply, layer1.Latest)
	if err != nil || len(out) != 32 || !x.HasDecimals {
		return nil
	}
	units := new(big.Int).SetBytes(out)
	return units.Div(units, power(x.Decimals))
}
