package deploy

import (
	"context"
	"errors"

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

// ProbeAdapter refuses an adapter whose verifier is unusable. It only warns if the probe has no result.
func ProbeAdapter(ctx context.Context, out *output.Printer, c *layer1.Contract, adapter layer1.Program) error {
	err := c.Probe(ctx, adapter)
	if errors.Is(err, layer1.ErrUnusableVerifier) {
		return exitcode.Usagef("%v; no contract may depend on it: check the verifier's address and the program's key",
			err)
	}
	if err != nil {
		out.Progress("warning: the verifier is untested: %v", err)
	}
	return nil
}
