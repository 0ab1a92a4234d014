package layer1_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen"
)

// The verifier of every published key passes the probe, also behind a gateway. A verifier that can accept no proof, or
// accepts a false one, is unusable. An endpoint that is down is no finding.
func TestProbe(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{ChainID: 5})
	client := newClient(t, chain.ChainID(), chain.URL())
	reader := layer1.NewContract(client, [20]byte{})
	send := func(to *[20]byte, data []byte) (created [20]byte) {
		whileMining(t, chain, func(ctx context.Context) error {
			r, err := layer1.Transact(ctx, client, devSigner(t, ownerKey), to, nil, data)
			created = r.Contract
			return err
		})
		return created
	}
	deploy := func(v proof.OnChain, key [32]byte, at [20]byte) (p layer1.Program, verifier [20]byte) {
		whileMining(t, chain, func(ctx context.Context) error {
			d, err := layer1.DeployVerifier(ctx, client, devSigner(t, ownerKey), v, key, at)
			if verifier = d.Verifier; err == nil {
				p, err = reader.Adapter(ctx, d.Adapter)
			}
			return err
		})
		return p, verifier
	}
	program := [32]byte{0, 1}
	versions, verifiers := map[string]proof.OnChain{}, map[string][20]byte{}
	var gateway [20]byte
	var routed layer1.Program
	for _, key := range specimen.Keys(t) {
		of, err := key.OnChain()
		if err != nil {
			t.Fatal(err)
		}
		v := of[0]
		direct, verifier := deploy(v, program, [20]byte{})
		versions[v.String()], verifiers[v.String()] = v, verifier
		gateway = send(nil, testdata.Gateway(verifier))
		routed, _ = deploy(v, program, gateway)
		for p, want := range map[layer1.Program]bool{direct: false, routed: true} {
			withdrawable, failed := reader.Withdrawable(t.Context(), p)
			if failed = errors.Join(failed, reader.Probe(t.Context(), p)); failed != nil || withdrawable != want {
				t.Errorf("%s, behind a gateway %t: withdrawable %t, %v", v.Version, want, withdrawable, failed)
			}
		}
	}

	unusable := func(p layer1.Program, says string) {
		t.Helper()
		err := reader.Probe(t.Context(), p)
		if !errors.Is(err, layer1.ErrUnusableVerifier) || !strings.Contains(err.Error(), says) {
			t.Errorf("want an unusable verifier, with %q: %v", says, err)
		}
	}
	paused := slices.Concat(common.FromHex("08c379a0"), common.Hash{31: 32}.Bytes(), common.Hash{31: 6}.Bytes(),
		common.RightPadBytes([]byte("paused"), 32))
	for says, reason := range map[string][]byte{
		"RouteIsFrozen": testdata.RouteIsFrozen(), "no reason": nil, `"paused"`: paused, "0x01020304": {1, 2, 3, 4},
	} {
		send(&gateway, testdata.StopGateway(reason))
		unusable(routed, says)
	}
	v61, otherRoot := versions["sp1 v6.1"], versions["sp1 v6.1"]
	otherRoot.Root[31] ^= 1
	_, ofOtherRoot := deploy(otherRoot, program, [20]byte{})
	for says, verifier := range map[string][20]byte{
		"WrongVerifierSelector": verifiers["sp1 v6.0"],
		"InvalidRoot":           ofOtherRoot,
		"accepts a false proof": send(nil, common.FromHex("60016000f3")), // its code is STOP
	} {
		p, _ := deploy(v61, program, verifier)
		unusable(p, says)
	}
	outsideField, _ := deploy(v61, [32]byte{0xff}, verifiers["sp1 v6.1"])
	unusable(outsideField, "InputTooLarge")

	chain.SetFault(embedded.FaultUnavailable)
	if err := reader.Probe(t.Context(), routed); err == nil || errors.Is(err, layer1.ErrUnusableVerifier) {
		t.Errorf("without an endpoint: %v", err)
	}
}
