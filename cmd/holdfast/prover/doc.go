// Package prover is the reference client of the prover queue. A worker leases a job, fetches the guest's input, has it
// proved, and submits the proof.
//
//	holdfast proof worker --exec ./my-prover --parallel 2
//
// That command calls [Run] with a client of the cluster and a [Prover]. A prover also works without a cluster, as in the
// package's example:
//
//	p := prover.Exec{Command: []string{"sh", "-c", `printf "proof of batch $HOLDFAST_BATCH from $(cat)"`}}
//	proof, err := p.Prove(ctx, prover.Job{Batch: 7, Input: []byte("its input"), MaxProofBytes: 64})
//
// # Provers
//
// [Development] executes the guest natively and makes a development proof of the result. [SP1] runs cmd/prover-sp1 through
// [Exec]. Exec runs any program, so it can attach a prover of any system. The program has this contract:
//
//	standard input     the guest's input (package guest has its layout), of one batch or of a range
//	environment        HOLDFAST_BATCH            number of the batch; of a range, the last one
//	                   HOLDFAST_FIRST_BATCH      first batch of a range; otherwise the same number
//	                   HOLDFAST_HEADER_HASH      hash of the last header, 64 hex digits
//	                   HOLDFAST_SYSTEM           sp1, risc0, ziren or development
//	                   HOLDFAST_PROGRAM          verifying key's hash or image id, 64 hex digits
//	                   HOLDFAST_PROGRAM_VERSION  program version
//	                   HOLDFAST_PUBLIC_VALUES    public values (journal) that the program must write, hex
//	                   HOLDFAST_MAX_PROOF_BYTES  longest proof that is taken
//	standard output    the proof's bytes, selector first, and nothing else
//	standard error     for people; it is passed on
//	exit status        0 with a proof; 75 if the prover is unavailable, whatever the job is; any other without a
//	                   proof is a failure, which the leader counts
//	SIGTERM            the job is lost or has timed out, or the worker ends; SIGKILL follows after 10 s
//
// A well-formed proof on standard output is submitted even if the program prints more, fails afterwards, or has not
// exited 10 s later. The signals go to every process that the program has started, and none outlives the job. If the
// worker itself is killed, so is the program's process group.
//
// # How a worker handles a job
//
// A worker extends its lease after each third of the lease's time. If the lease has expired or was lost with its leader, the
// worker leases the same job again, and its prover continues meanwhile. It stops the prover if the job no longer waits, if an
// operator has revoked the lease, and after [Config].JobTimeout. A finished proof is kept and submitted under a new lease, so a
// proof outlives the leader that ordered it.
//
// The input of one batch may have 256 MiB, and is held in memory. That of a range may have 1 GiB, and is written to a file in the
// directory for temporary files.
//
// A worker that has to end gives its job back; the lease of one that crashes expires. A worker refuses an input that belongs to
// another batch than the leased one.
//
// All workers of one process have the same name, and each has an id of its own. Run ends with its context, after the
// wanted number of recorded proofs, or with an error that a retry cannot fix.
package prover
