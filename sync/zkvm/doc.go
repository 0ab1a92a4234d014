// Package zkvm is the second layer: it executes every sealed batch again, in a program that knows nothing but a witness, and
// states the resulting root. This is execution, not proof, and every place that shows a result says so.
//
//	executor, err := zkvm.Open(ctx, zkvm.Config{CacheDir: dir})
//	task, err := zkvm.Prepare(source, 1, deployment) // the guest's input for batch 1, and the replica's own net diff
//	result, err := executor.Execute(ctx, task.Input)
//	err = task.Judge(result, err) // nil, or an error that names the fields and keys that differ
//
// The package's example runs this. A prover takes the same input ([InputOf]) and gives the same journal, and package proof
// verifies its proof. Package evidence keeps the data by which a mismatch can be investigated.
//
// # Duties of the caller
//
//   - Call [Prepare] while the replica keeps the versions before and after the batch.
//   - Pass every answer through [Task.Judge].
//   - Never anchor a batch after a [*DivergenceError] or a [*RefusalError]. All other errors are about the executor, and another
//     attempt may succeed ([Executor.Execute] lists them).
//   - In a replica, use [OpenProcesses] in place of [Open].
//
// # Guest and artifact
//
// The program is cmd/guest around sync/zkvm/guest. Two forms of it are committed in program/VERSION/, each packed with
// zstd next to its [Manifest]: the wasm module that the executor runs, and the RISC-V executable that the SP1 zkVM
// proves, with its key. Every batch is executed in the program that its header names.
//
// Stock Go builds both. build/overlay.go and build/translate.go say how its output becomes a program for SP1, and
// build/SOUNDNESS.md why SP1's prover cannot choose a result. Package rv64im runs that program without SP1; a test compares its
// output with the executor's. cmd/prover-sp1 runs and proves it in SP1 itself.
//
// # Released programs
//
// A version is released once its manifests name a commit. Its files never change after that: contracts hold its key,
// and even a new comment line in a package that the guest links, or another patch release of Go, would give another
// key.
//
//   - `go generate ./sync/zkvm` builds the newest version only while it is unreleased, with the Go version that
//     build/main.go pins.
//   - TestReleasedProgramsArePinned holds the hashes, the id and the key of each released version.
//   - `go run ./sync/zkvm/build reproduce` builds each one again, from the commit and with the Go version in its
//     manifest.
//   - Today's source must give the same results as every committed program, and refuse the same batches. Tests compare
//     them on recorded and generated order flows (sp1_test.go) and on random transitions, valid and invalid
//     (fsm/state/internal/flow).
//
// So fsm/state, fsm/tree, fsm/batch, fsm/command and the guest may be edited freely while results stay the same. Such
// an edit reaches provers with the next version. Other results need a new version.
//
// # Adding a program version
//
//  1. Raise guest.ProgramVersion, and fsm.Version unless that is still unreleased, so that older builds stop at the
//     activation.
//  2. Change the rules for the new version only (fsm/state, "Adding a kind or changing a rule").
//  3. Run `go generate ./sync/zkvm`. Until the release, repeat this after each change to the guest's packages.
//  4. To release it, run `make prover` and generate again, because only SP1 derives the key. Add "commit" to both
//     manifests, with the full hash of a commit on the main branch that has these programs. Add a row to
//     TestReleasedProgramsArePinned, and raise [ProgramVersion], so that `holdfast init` takes it.
//
// # Executor
//
// wazero compiles a module once per process (0.7 s, or 35 ms with a cache directory). Each execution has an instance
// of its own, with a memory that never grows beyond the cap. The guest sees WASI's inert defaults (a clock that only
// counts calls, fixed randomness, no files, no arguments) and the host module "holdfast":
//
//	input_size() u32                          bytes of the input
//	input_read(dst)                           copies the input to dst
//	sha256_blocks(digests, blocks, n)         n digests of 32 bytes for n blocks of 64
//	pulse()                                   called now and then
//	output(src, size)                         the result, once
//	refuse(code, src, size)                   why there is none
//
// An execution ends early only in host calls, when its context has ended: compiled code carries no other check,
// because that makes it several times slower. The guest calls pulse every few hundred transitions, and its input is
// bounded, so that is soon. Nothing that an execution gives depends on time, on other executions or on the machine.
//
// deploy/manual/reference/figures.md has its speed.
//
// # Why not execute in the replica's process
//
// The Go scheduler does not preempt compiled guest code. Inside a replica it would hold up the garbage collector, and every
// goroutine that waits for the same processor. So [Processes] runs the executor in separate processes. The replica starts them
// with its own program, and [Serve] runs in them (serve.go has the protocol). A process ends with its standard input, and so
// with its parent.
//
// On Linux a process runs with the policy for idle work and in a session of its own. An execution that gets too little processor
// time is begun again in a process of normal priority, and those of the next minute begin there.
//
// The replica makes the tasks itself, from the versions that it keeps, in a thread of low priority (sync/aside). It takes only
// the output from a process, and judges that itself.
//
// # Memory and time
//
// The state machine bounds what a batch may cost (fsm.MaxBatchCost), so that it executes within 512 MiB and 5 s on one core.
// A process has a limit of its own on its memory, RLIMIT_DATA: DefaultProcessMemoryBytes for the guest, and as much for the
// rest. In a cgroup with a memory limit, the parent lowers that limit before each execution to less than the group has
// free, so the execution fails before the kernel kills anything. If the machine runs out of memory, the kernel kills
// executors first.
//
// Below the minimum version fsm.BoundedBatches a batch may need more. Such an execution fails, and is begun again
// with LargeMemoryBytes once no other execution is in flight. A batch is never in two processes at a time. Measured by
//
//	go test ./sync/zkvm -run '^$' -bench Bound -benchtime 1x
//
// with the groups that cost most: market orders that sweep a book, cancels, new orders and transfers, of 200,000
// accounts that lie far apart in the tree.
package zkvm
