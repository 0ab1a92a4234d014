//go:build linux

package process_test

import (
	"encoding/json"
	"fmt"
	"math/big"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

const byOwner = " --key-file keys/guardian --config cluster/node1/holdfast.yaml"

func solvencyIncidents() []incident {
	return []incident{{
		name: "token blacklists the contract", fires: []string{"HoldfastShortfall asset=9"},
		spares: []string{"HoldfastAnchoringHalted"},
		cause: func(w *watched) func() {
			tell, contract := w.depositUnrulyToken(), w.contract.Address()
			tell("setBlacklisted(address,bool)", contract[:], []byte{1})
			return func() { tell("setBlacklisted(address,bool)", contract[:], nil) }
		},
	}, {
		name: "token cannot be read", fires: []string{"HoldfastSolvencyUnknown"},
		cause: func(w *watched) func() {
			tell := w.depositUnrulyToken()
			tell("setReading(uint8)", []byte{1})
			return func() { tell("setReading(uint8)", nil) }
		},
	}, {
		name: "owner lists a token under a wrong id", fires: []string{"HoldfastAssetMismatch finding=mismatch"},
		cause: func(w *watched) func() {
			owner, err := signer.NewKey(embedded.DevKey(2))
			must(w.t, err)
			_, err = w.contract.Send(w.t.Context(), owner, w.contract.ListTokenOrder(quoteAsset+1, [20]byte{}, 10))
			must(w.t, err)
			return func() { w.operate(fmt.Sprint("contract deposits close --asset ", quoteAsset+1, byOwner)) }
		},
	}, {
		name: "imported ether is not listed", fires: []string{"HoldfastAssetUnlisted"}, standing: true,
		spares: []string{"HoldfastShortfall", "HoldfastAssetMismatch"},
		cause: func(w *watched) func() {
			list := fmt.Sprint("contract list-token --token eth --scale 9 --asset ", quoteAsset, byOwner)
			return func() { w.operate(list) }
		},
	}, {
		name: "contract is paused", fires: []string{"HoldfastContractPaused"},
		cause: func(w *watched) func() {
			w.operate("contract pause" + byOwner)
			return func() { w.operate("contract unpause" + byOwner) }
		},
	}, {
		name: "owner names another guardian", fires: []string{"HoldfastContractChanged"},
		cause: func(w *watched) func() {
			w.operate("contract roles --guardian " + w.key("stranger", strangerKey) + byOwner)
			changed := w.l1.Head().Number
			return func() { w.operate(fmt.Sprint("config set l1.reviewed_block ", changed)) }
		},
	}}
}

// depositUnrulyToken makes a token asset 9, and deposits some of it. tell calls the token.
func (w *watched) depositUnrulyToken() (tell func(signature string, args ...[]byte)) {
	ctx, holder := w.t.Context(), embedded.DevAddress(strangerKey)
	signer, err := signer.NewKey(embedded.DevKey(strangerKey))
	must(w.t, err)
	l1, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{w.l1.URL()}, ChainID: w.l1.ChainID(), Timeout: time.Minute,
	})
	must(w.t, err)
	w.t.Cleanup(l1.Close)
	var artifact struct {
		Contracts map[string]struct{ Bin string }
	}
	must(w.t, json.Unmarshal([]byte(source(w.t, "sync/layer1/contract/testdata/Fixtures.json")), &artifact))
	token, err := layer1.Transact(ctx, l1, signer, nil, nil,
		common.FromHex(artifact.Contracts["testdata/Fixtures.sol:UnrulyToken"].Bin))
	must(w.t, err)
	tell = func(signature string, args ...[]byte) {
		data := crypto.Keccak256([]byte(signature))[:4]
		for _, arg := range args {
			data = append(data, common.LeftPadBytes(arg, 32)...)
		}
		_, failed := layer1.Transact(ctx, l1, signer, &token.Contract, nil, data)
		must(w.t, failed)
	}
	tell("setBalance(address,uint256)", holder[:], []byte{100})
	w.operate(fmt.Sprintf("market asset register --asset 9 --token 0x%x --decimals 6", token.Contract))
	w.operate(fmt.Sprintf("contract list-token --asset 9 --token 0x%x --scale 0", token.Contract) + byOwner)
	_, _, err = w.contract.Deposit(ctx, signer, token.Contract, holder, big.NewInt(100))
	must(w.t, err)
	return tell
}
