package contract_test

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/vm/runtime"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// The bindings make call data and decode answers. Here a bare EVM runs the contract, and refuses a pause by a stranger.
func Example() {
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	osaka := *params.AllDevChainProtocolChanges // which gains forks, and their gas prices, with each release
	osaka.AmsterdamTime, osaka.BogotaTime = nil, nil
	evm := &runtime.Config{ChainConfig: &osaka, GasLimit: 10_000_000}
	_, verifier, _, err := runtime.Create(common.FromHex(contract.ExecutionOnlyVerifierMetaData.Bin), evm)
	check(err)
	holdfast := contract.NewHoldfast()
	owner, submitter, prover, guardian := common.Address{1}, common.Address{2}, common.Address{3}, common.Address{4}
	arguments := holdfast.PackConstructor(owner, submitter, prover, guardian, [32]byte{}, 1, verifier, 0)
	_, address, _, err := runtime.Create(append(common.FromHex(contract.HoldfastMetaData.Bin), arguments...), evm)
	check(err)

	answer, _, err := runtime.Call(address, holdfast.PackInspect(0), evm)
	check(err)
	seen, err := holdfast.UnpackInspect(answer)
	check(err)
	fmt.Println("last committed batch:", seen.State.LastCommitted)

	answer, _, reverted := runtime.Call(address, holdfast.PackPause(), evm)
	reason, err := holdfast.UnpackError(answer)
	check(err)
	fmt.Printf("%v: %T\n", reverted, reason)
	// Output:
	// last committed batch: 0
	// execution reverted: *contract.HoldfastNotGuardian
}
