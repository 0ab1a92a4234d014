// Package queue hands out jobs to be proved, and records which prover has which job. A job is one batch, or a range of them.
//
//	q := queue.New(queue.Config{Waiting: unproved})
//	q.Begin(term)
//	lease, err := q.Assign(queue.Request{Prover: "alice", Worker: worker})
//	claimed, err := q.Claim(lease.ID) // the proof has come: the caller verifies and records it
//	q.Finish(claimed, queue.Recorded)
//
// # Duties of the caller
//
//   - Call [Queue.Begin] and [Queue.End] with each leadership, and [Queue.Finish] after each successful [Queue.Claim].
//   - Do not call the queue from [Config].Waiting. That runs with the queue's lock held, so that no lease is compared with an
//     older list than the one it was given from.
//
// All methods may be called concurrently. Time is the process's clock.
//
// # Rules
//
//   - The oldest job that no worker holds is handed out first. A range goes only to a worker that asks for ranges.
//   - A job that has been held for [Config].Overdue goes to a second worker as well: at once if it is the oldest job,
//     otherwise when no job is free. The first proof ends both leases.
//   - A [Job].Divisible job that has failed twice goes only to workers that resume it. Once no worker holds it,
//     [Waiting].Halve tells the caller to halve it. After an expired lease, its worker has [Config].Lease to resume.
//   - A lease ends when it is released, when its proof was recorded, and when its batch no longer waits: after a rollback, or
//     after a proof that came another way. It also ends when it was not extended for [Config].Lease. After [Config].MaxHold it
//     ends however often it was extended, so that no worker keeps a batch for ever without proving it.
//   - A worker holds one lease at most; asking again gives the same one, so that a lost answer costs nothing.
//   - A lease names the leader's term. One of another term is refused as [Stale]. A worker that is proving the job, or has
//     its proof, then asks the new leader for that job with [Request].ResumeOnly, and gets it even if another worker holds it.
//     So that no other worker begins it again meanwhile, a new leader keeps the waiting jobs back for [Config].Grace.
//   - A proof that does not hold, or an expired lease, is a strike against the prover: it waits [Config].FirstBackoff, then
//     twice as long for each further strike, up to [Config].MaxBackoff. A recorded proof ends that. Others get its batch
//     at once.
//   - One prover holds at most [Config].MaxLeases batches, and at most [Config].MaxProvers provers are known; those that
//     have been silent longest and hold nothing are forgotten first.
//
// # Verification
//
// The queue verifies nothing. [Queue.Claim] begins a submission: until [Queue.Finish] the lease neither expires nor takes a second
// submission, so one lease costs one verification at a time, and a wrong proof costs its prover the lease. Submissions of
// a lease that has its proof recorded answer [ErrRecorded].
//
// # Names
//
// A lease belongs to its worker: only a call with the worker's random bytes extends or ends it, so no prover can end another's
// lease by guessing numbers. Provers are told apart by name. Without identities on the wire a caller can claim any name, and hold
// more batches under many names. That cannot make a wrong proof pass, but it can delay proofs; so give provers certificates.
//
// # Why the queue is not replicated
//
// A [Queue] holds the leases and a record of each prover, and nothing else. It asks the caller each time which batches wait for
// a proof, and that follows from replicated state. So a new leader begins with an empty queue, and the leases of the earlier
// leader end by themselves.
package queue
