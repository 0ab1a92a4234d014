package testdata

import (
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// Gateway returns the creation code of a TestGateway with a route to this verifier.
func Gateway(verifier [20]byte) []byte {
	return append(Code("TestGateway"), common.LeftPadBytes(verifier[:], 32)...)
}

// StopGateway returns the call after which a TestGateway reverts every proof with this data.
func StopGateway(reason []byte) []byte {
	offset, length := common.Hash{31: 32}, common.BigToHash(big.NewInt(int64(len(reason))))
	return slices.Concat(crypto.Keccak256([]byte("stop(bytes)"))[:4], offset[:], length[:], reason)
}

// RouteIsFrozen returns the error with which SP1's gateway refuses a proof whose route is frozen.
func RouteIsFrozen() []byte {
	return slices.Concat(crypto.Keccak256([]byte("RouteIsFrozen(bytes4)"))[:4], make([]byte, 32))
}
