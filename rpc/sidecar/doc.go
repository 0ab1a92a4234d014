// Package sidecar runs the sequencer's loop for a matching engine in another process, so that an engine in any language
// needs no client of its own.
//
//	e, err := sidecar.Start(ctx, "./engine --verbose", sidecar.Options{Timeout: 10 * time.Second, Stderr: os.Stderr})
//	defer e.Close()
//	err = e.Run(ctx, c, client.CoreConfig{Name: "a"}, sidecar.Checked)
//
// rpc/proto/holdfast/v1/engine.proto has the messages, and deploy/manual/integrate/engine.md the protocol.
//
// Traders' orders come from the engine's process, and in checked mode go back to it to be executed. That round trip
// gives one place the order of execution, so the engine never sees what a policy rejects, and needs no rule for where
// a deposit falls between its orders.
//
// An engine that has failed once is never called again: its state is unknown, and a false checksum from it would halt
// anchoring. A supervisor starts the sidecar again, and a standby leads meanwhile.
package sidecar
