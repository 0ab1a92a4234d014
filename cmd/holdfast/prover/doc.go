// Package prover is the reference client of the prover queue. A worker leases a batch, fetches the guest's input, has it
// proved, and submits the proof.
//
// # Provers
//
// [Development] executes the guest natively and makes a development proof of the result. [SP1] runs cmd/prover-sp1
// through [Exec]. Exec runs any program, so it can attach a prover of any system. The program
// has this contract:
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
// # Rules
//
// A worker extends its lease after each third of the lease's time. If the lease ends, the worker stops the job. A finished
// proof is kept and submitted under a new lease, so a proof outlives the leader that ordered it. A worker that has to end
// gives its job back. It refuses an input that belongs to another batch than the leased one.
//
// All workers of one process have the same name, and each has an id of its own. Run ends with its context, after the
// wanted number of recorded proofs, or with an error that a retry cannot fix.
package prover
