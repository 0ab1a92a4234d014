package solvency

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func TestJudge(t *testing.T) {
	const missing = "1 of 5 owed units are missing; "
	const unfunded = "1 units were neither deposited nor funded"
	const otherToken = "the contract lists token 0x0000000000000000000000000000000000000000 under this id, " +
		"not 0x0100000000000000000000000000000000000000"
	plain, mute, open := &layer1.Reserve{}, &layer1.Reserve{Err: errors.New("mute")}, &layer1.Reserve{}
	open.Open = true
	for name, c := range map[string]struct {
		asset  Asset
		r      registries
		want   Finding
		detail string
	}{
		"covered":  {Asset{Owed: 5, Held: 5, Payable: 5}, registries{reserve: plain, twin: 2}, Solvent, ""},
		"unfunded": {Asset{Owed: 5, Held: 4, Payable: 4}, registries{reserve: plain}, Shortfall, missing + unfunded},
		"not verified": {
			Asset{Owed: 5, Held: 4, Payable: 4, OwedVerified: new(uint64(4))},
			registries{reserve: plain},
			Shortfall, missing + "L1 has not verified the cause yet; " + unfunded,
		},
		"lost": {
			Asset{Owed: 5, Held: 5, Payable: 4},
			registries{reserve: plain},
			Shortfall, missing + "the token's balance is 1 units below the contract's count",
		},
		"unreadable":         {Asset{Owed: 5, Held: 5, Payable: 5}, registries{reserve: mute}, Unknown, "mute"},
		"mute, not owed":     {Asset{}, registries{reserve: mute}, Solvent, ""},
		"diverted, not owed": {Asset{}, registries{diverted: true}, Solvent, ""},
		"twin":               {Asset{}, registries{twin: 2}, Solvent, Twin(2)},
		"wrong, harmless":    {Asset{}, registries{reserve: plain, own: &state.Asset{Token: [20]byte{1}}}, Solvent, ""},
		"wrong, open": {
			Asset{}, registries{reserve: open, own: &state.Asset{Token: [20]byte{1}}}, Mismatch, otherToken,
		},
		"wrong, in use": {
			Asset{}, registries{reserve: plain, own: &state.Asset{Token: [20]byte{1}, Supply: 1}}, Mismatch, otherToken,
		},
		"unknown decimals": {Asset{}, registries{reserve: open, own: &state.Asset{Decimals: 2}}, Solvent, ""},
	} {
		if judge(&c.asset, c.r); c.asset.Finding != c.want || c.asset.Detail != c.detail {
			t.Errorf("%s: %s, %q", name, c.asset.Finding, c.asset.Detail)
		}
	}
}

func TestVerdictIsTheGravestFinding(t *testing.T) {
	a, b := Asset{ID: 1, Finding: Unmatched, Detail: "a"}, Asset{ID: 2, Finding: Mismatch, Detail: "b"}
	away := errors.New("away")
	for want, r := range map[string]Report{
		"the contract can pay all that is owed at L1 block 0": {Assets: []Asset{{}}},
		"asset 2: b":              {Assets: []Asset{a, a, b, a}},
		"asset 2: b (and 1 more)": {Assets: []Asset{b, b}},
		"away":                    {Assets: []Asset{a}, Err: away},
		"asset 2: b (as of L1 block 0; now: away)": {Assets: []Asset{b}, Err: away},
	} {
		if _, got := r.Verdict(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
