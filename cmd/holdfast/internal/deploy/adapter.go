package deploy

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// CheckAdapter refuses an address that takes no proofs, unless the chain is for development.
func CheckAdapter(flag string, adapter layer1.Program, version uint32, chainID uint64) error {
	if adapter.Kind != layer1.AdapterExecution || layer1.IsDevelopmentChain(chainID) {
		return nil
	}
	return exitcode.Usagef("%s is %s, which is no adapter for proofs, and version %d would depend on it: "+
		"give the adapter that `holdfast contract verifier` printed", flag, output.AddressText(adapter.Adapter), version)
}

// ProbeAdapter refuses an adapter whose verifier is unusable. On a real chain, a probe without a result is a problem
// for the guard of a command that makes a contract depend on the adapter.
func ProbeAdapter(ctx context.Context, client *layer1.Client, adapter layer1.Program) (problems []string, _ error) {
	switch err := layer1.NewContract(client, [20]byte{}).Probe(ctx, adapter); { // it asks the adapter alone
	case errors.Is(err, layer1.ErrUnusableVerifier):
		return nil, exitcode.Usagef(
			"%v; no contract may depend on it: check the verifier's address and the program's key", err)
	case err == nil || layer1.IsDevelopmentChain(client.ChainID()):
		return nil, nil
	default:
		return []string{fmt.Sprintf("the verifier is untested, and a contract pays nothing without one that works "+
			"(%v): check its address, or use another L1 endpoint", err)}, nil
	}
}
