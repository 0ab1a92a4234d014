// Package prover is the reference client of the prover queue. A worker leases a batch, fetches the guest's input, has it
// proved, and submits the proof.
//
//	holdfast prove-worker --exec ./my-prover --parallel 2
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
//	standard input     the guest's input (package guest has its layout)
//	environment        HOLDFAST_BATCH            number of the batch
//	                   HOLDFAST_HEADER_HASH      hash of its header, 64 hex digits
//	                   HOLDFAST_SYSTEM           sp1, risc0, ziren or development
//	                   HOLDFAST_PROGRAM          verifying key's hash or image id, 64 hex digits
//	                   HOLDFAST_PROGRAM_VERSION  program version
//	                   HOLDFAST_PUBLIC_VALUES    public values (journal) that the program must write, hex
//	                   HOLDFAST_MAX_PROOF_BYTES  longest proof that is taken
//	standard output    the proof's bytes, selector first, and nothing else
//	standard error     for people; it is passed on
//	exit status        0 with a proof; any other gives the job back
//	SIGTERM            the job is lost or the worker ends; SIGKILL follows after 10 s
//
// # How a worker handles a job
//
// A worker extends its lease after each third of the lease's time. If the lease has expired or was lost with its leader, the
// worker leases the same batch again. If that fails, or if the lease ended for another reason, it stops the job. A finished proof
// is kept and submitted under a new lease, so a proof outlives the leader that ordered it.
//
// A worker that has to end gives its job back; the lease of one that crashes expires. A worker refuses an input that belongs to
// another batch than the leased one.
//
// All workers of one process have the same name, and each has an id of its own. Run ends with its context, after the
// wanted number of recorded proofs, or with an error that a retry cannot fix.
package prover
