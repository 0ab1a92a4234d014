//go:build linux

package process_test

// Each fault is done from outside to processes of the program as it is shipped.

import (
	"context"
	"fmt"
	"math/big"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/clock"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// incident is a fault with its alerts.
type incident struct {
	name string
	// fires are alerts that must fire, each with any labels. Others may fire too, because the shortened limits are tight
	// for a busy machine. spares are names of alerts that must not.
	fires, spares []string
	options       options
	prepare       func(w *watched) // before the replicas start; may be nil
	standing      bool             // every watched cluster has the fault from its start
	book          bool             // the history begins with a book, instead of imports
	// cause does the fault. heal is nil if the fault is an event, whose alerts end by themselves.
	cause func(w *watched) (heal func())
}

func incidents() []incident {
	return slices.Concat(proofIncidents(), replicaIncidents(), diskIncidents(), layerIncidents(), coreIncidents(),
		chainIncidents(), moneyIncidents(), solvencyIncidents(), exitIncidents(), operatorIncidents())
}

func replicaIncidents() []incident {
	return []incident{{
		name: "follower dies", fires: []string{"HoldfastReplicaDown instance=node3", "HoldfastQuorumAtRisk"},
		cause: func(w *watched) func() {
			w.kill(w.node3)
			return func() { w.start(w.node3) }
		},
	}, {
		name: "voter is demoted", fires: []string{"HoldfastVoterMissing"},
		cause: func(w *watched) func() {
			w.runBlock([]string{w.commandLine("cluster members demote node3")})
			return func() { w.runBlock([]string{w.commandLine("cluster members promote node3")}) }
		},
	}, {
		name: "majority dies", fires: []string{"HoldfastNoLeader"}, spares: []string{"HoldfastQuorumAtRisk"},
		cause: func(w *watched) func() {
			w.kill(w.node2)
			w.kill(w.node3)
			return func() { w.start(w.node2); w.start(w.node3) }
		},
	}, {
		name: "all replicas die", fires: []string{"HoldfastClusterDown"},
		cause: func(w *watched) func() {
			for _, r := range w.replicas {
				w.kill(r)
			}
			return func() { w.start(w.node1); w.start(w.node2); w.start(w.node3) }
		},
	}, {
		name: "follower is suspended", fires: []string{"HoldfastReplicaBehind peer=node3"},
		cause: func(w *watched) func() {
			w.signal(w.node3, syscall.SIGSTOP)
			w.submit("burst", slices.Repeat([]command.Transition{smallOrder(probeAccount)}, 5001)...)
			return func() { w.signal(w.node3, syscall.SIGCONT) }
		},
	}, {
		name: "clock is an hour ahead", fires: []string{"HoldfastClockSkewed instance=node3"},
		cause: func(w *watched) func() {
			must(w.t, clock.Shift(w.node3.process.Pid(), time.Hour))
			return func() { must(w.t, clock.Shift(w.node3.process.Pid(), 0)) }
		},
	}, {
		name: "bit flips in memory", fires: []string{"HoldfastReplicaQuarantined"},
		cause: func(w *watched) func() {
			w.node3.flipInMemory(w.t, markedBalance, 2)
			w.submit("marked", smallOrder(markedAccount))
			return func() { w.killAndWipe(w.node3); w.start(w.node3) }
		},
	}, {
		name: "directory comes back from a backup", fires: []string{"HoldfastReplicaForgot instance=node3"},
		cause: func(w *watched) func() {
			w.kill(w.node3)
			w.runBlock([]string{"cp -a cluster/node3/data backup"})
			w.start(w.node3)
			w.awaitCaughtUp()
			w.kill(w.node2) // otherwise the others fill node3 at once
			w.submit("after the backup", smallOrder(probeAccount))
			w.killAndWipe(w.node3)
			w.runBlock([]string{"mv backup cluster/node3/data"})
			w.start(w.node3)
			return func() { w.start(w.node2) }
		},
	}}
}

func diskIncidents() []incident {
	return []incident{{
		name: "disk fills", fires: []string{"HoldfastDiskFull instance=node3", "HoldfastDiskFilling instance=node3"},
		options: options{env: []string{"HOLDFAST_DISK_RESERVE_BYTES=128MiB"}},
		prepare: func(w *watched) { w.mountSmall(filepath.Join(w.node3.dir, "data"), "400m") },
		cause:   func(w *watched) func() { return w.fill(filepath.Join(w.node3.dir, "data"), 110<<20) },
	}, {
		name: "only follower refuses entries", fires: []string{"HoldfastNothingCommitted"},
		options: options{env: []string{"HOLDFAST_DISK_RESERVE_BYTES=128MiB"}},
		prepare: func(w *watched) { w.mountSmall(filepath.Join(w.node3.dir, "data"), "400m") },
		cause: func(w *watched) func() {
			free := w.fill(filepath.Join(w.node3.dir, "data"), 10<<20)
			w.kill(w.node2)
			return func() { free(); w.start(w.node2) }
		},
	}, {
		name: "disk is slow", fires: []string{"HoldfastDiskSlow instance=node3"},
		cause: func(w *watched) func() {
			return w.background("strace", "--follow-forks", "--attach", strconv.Itoa(w.node3.process.Pid()), "--output", os.DevNull,
				"--trace", "fsync,fdatasync", "--inject", "fsync,fdatasync:delay_enter=700ms")
		},
	}, {
		name: "archive fills", fires: []string{"HoldfastArchiveFilling", "HoldfastDutyFailing duty=publish", "HoldfastHeadStalled head=published"},
		options: options{env: []string{"HOLDFAST_DISK_RESERVE_BYTES=8MiB"}},
		prepare: func(w *watched) { w.mountSmall(filepath.Join(w.home, "archive"), "32m") },
		cause:   func(w *watched) func() { return w.fill(filepath.Join(w.home, "archive"), 0) },
	}}
}

func layerIncidents() []incident {
	return []incident{{
		name: "executors cannot start", fires: []string{"HoldfastExecutionFailing", "HoldfastIntakeSlowed", "HoldfastHeadStalled head=executed"},
		options: options{env: []string{"HOLDFAST_INTAKE_MAX_UNEXECUTED=30"}},
		prepare: func(w *watched) {
			must(w.t, os.Link(binary(w.t), filepath.Join(w.dir, "holdfast")))
			for _, r := range w.replicas {
				r.program = filepath.Join(w.dir, "holdfast")
			}
		},
		cause: func(w *watched) func() {
			must(w.t, os.Remove(w.node1.program))
			for _, r := range w.replicas { // and the executors that run end
				_ = exec.CommandContext(w.t.Context(), "pkill", "-KILL", "--parent", strconv.Itoa(r.process.Pid())).Run() // it may have none
			}
			return func() { must(w.t, os.Link(binary(w.t), w.node1.program)) }
		},
	}, {
		name: "archive loses batches", fires: []string{"HoldfastDataMissing"},
		options: options{env: []string{"HOLDFAST_DA_CENSUS_INTERVAL=0s"}}, // the census would archive the few batches again
		cause: func(w *watched) func() {
			w.awaitHeads("a finalized batch", func(h *pb.Heads) bool { return h.GetFinalized() > 0 })
			lost, err := filepath.Glob(filepath.Join(w.home, "archive", "*", "*.batch"))
			must(w.t, err)
			rename := func(from, to string) {
				for _, name := range lost {
					must(w.t, os.Rename(name+from, name+to))
				}
			}
			rename("", ".lost")
			return func() { rename(".lost", "") }
		},
	}, {
		name: "archive takes no checkpoint", fires: []string{"HoldfastCheckpointOld"},
		options: options{env: []string{"HOLDFAST_CHECKPOINTS_BATCHES=2"}},
		cause: func(w *watched) func() {
			dir := filepath.Join(w.home, "archive", "checkpoints")
			for os.WriteFile(dir, nil, 0o600) != nil { // a file in the directory's place
				_ = os.RemoveAll(dir) // a checkpoint in flight may make it again
			}
			return func() { must(w.t, os.Remove(dir)) }
		},
	}, {
		name: "last backup is old", fires: []string{"HoldfastBackupOld"},
		cause: func(w *watched) func() {
			backUp := "backup --config " + filepath.Join(w.home, "node1", "holdfast.yaml") + " --out " + w.t.TempDir()
			w.operate(backUp)
			notes, err := filepath.Glob(filepath.Join(w.home, "archive", "backups", "*"))
			must(w.t, err)
			must(w.t, os.WriteFile(notes[0], []byte(`{"made_ms": 1}`), 0o600))
			return func() { w.operate(backUp) }
		},
	}, {
		name: "alt-DA server loses batches", fires: []string{"HoldfastSingleCopy"},
		options: options{env: []string{"HOLDFAST_DA_PRIMARY=altda", "HOLDFAST_DA_CENSUS_INTERVAL=300ms"}},
		prepare: func(w *watched) {
			w.altDA = newFaultyServer(w.t, altserver.New(altserver.Options{MaxInputs: 1 << 10, MaxBytes: 1 << 20}))
			for _, r := range w.replicas {
				r.env = append(r.env, "HOLDFAST_DA_ALTDA="+w.altDA.url)
			}
		},
		cause: func(w *watched) func() {
			heal := override([]*faultyServer{w.altDA}, func(out http.ResponseWriter, r *http.Request, _ http.Handler) { http.NotFound(out, r) })
			return func() { // by now the replicas have released the first batches, and another one leads
				w.awaitHeads("ten more batches", func(h *pb.Heads) bool { return h.GetSealed() > h.GetCommitted()+10 })
				w.operate("cluster leader transfer --member node2")
				w.awaitValue(w.node2, "holdfast_da_single_copy_batches", 1)
				heal()
			}
		},
	}}
}

func coreIncidents() []incident {
	return []incident{{
		name: "required core is missing", fires: []string{"HoldfastCoreMissing"},
		spares: []string{"HoldfastDivergence", "HoldfastLayerUnreadable"},
		cause: func(w *watched) func() {
			w.operate("config set core.required true")
			return func() { w.operate("config set core.required false") }
		},
	}, {
		name: "sequencer is gone", fires: []string{"HoldfastLeaseEnded"},
		cause: func(w *watched) func() {
			_, err := w.client.Lead(w.t.Context(), &pb.LeadRequest{Holder: "engine", DurationMs: 100})
			must(w.t, err)
			return func() { w.operate("cluster core release --reason test") }
		},
	}, {
		name:  "required core drifts",
		fires: []string{"HoldfastDivergence layers=local_core", "HoldfastAnchoringHalted", "HoldfastCoreDiffers"},
		cause: func(w *watched) func() {
			w.operate("config set core.name engine")
			w.operate("config set core.required true")
			s, err := w.status(w.t.Context(), w.node1)
			must(w.t, err)
			newest := client.OfBatch(s.GetHeads().GetSealed())
			sealed, err := w.client.WaitFor(w.t.Context(), newest, pb.Head_HEAD_SEALED)
			must(w.t, err)
			wrong := &pb.AttestRequest{
				Core: "engine", HeaderHash: sealed.GetFinality().GetHeaderHash(), Checksums: &pb.Checksums{Orders: 1},
			}
			_, err = client.Ask(w.t.Context(), w.client, pb.NewCoreServiceClient, pb.CoreServiceClient.Attest, wrong)
			must(w.t, err)
			return func() { w.operate("cluster resume --scope anchoring --cause core_dispute --reason test") }
		},
	}}
}

// awaitValue waits until a metric of a replica has reached a value.
func (w *watched) awaitValue(r *replica, name string, least float64) {
	w.t.Helper()
	awaitEvery(w.t, 250*time.Millisecond, name+" of "+r.id, func(ctx context.Context) error {
		v, err := r.metric(ctx, name)
		if err == nil && v < least {
			err = fmt.Errorf("it is %v", v)
		}
		return err
	})
}

func proofIncidents() []incident {
	proofs := options{init: []string{"--proofs", "development"}} // without a prover no batch is verified, so the guardian can revert each
	prover := func(w *watched, how ...string) (stop func()) {
		return w.background(binary(w.t),
			append([]string{"proof", "worker", "--endpoints", w.node1.rpc, "--parallel", "4"}, how...)...)
	}
	revert := func(w *watched) {
		w.awaitHeads("three committed batches", func(h *pb.Heads) bool { return h.GetCommitted() >= 3 })
		w.operate("contract revert --from 3 --key-file keys/guardian --config cluster/node1/holdfast.yaml")
	}
	return []incident{{
		name: "no prover runs", fires: []string{"HoldfastProofsWaiting", "HoldfastNoProver"},
		spares: []string{"HoldfastProofsRefused"}, options: proofs,
		cause: func(w *watched) func() { return func() { prover(w, "--prover", "development") } },
	}, {
		name: "prover is broken", fires: []string{"HoldfastProofsRefused"}, options: proofs,
		cause: func(w *watched) func() {
			w.awaitValue(w.node1, "holdfast_proof_queue_batches", 4)
			defer prover(w, "--exec", "echo nonsense")()
			w.awaitValue(w.node1, `holdfast_proof_leases_total{outcome="malformed"}`, 4)
			return nil
		},
	}, {
		name: "prover crashes", fires: []string{"HoldfastProofStuck"}, spares: []string{"HoldfastProofsRefused"}, options: proofs,
		cause: func(w *watched) func() {
			stop := prover(w, "--exec", "false")
			return func() { stop(); prover(w, "--prover", "development") }
		},
	}, {
		name: "guardian takes batches back", fires: []string{"HoldfastDivergence finding=reverted", "HoldfastAnchoringHalted"}, options: proofs,
		cause: func(w *watched) func() {
			revert(w)
			return func() { w.operate("recover reconcile --re-anchor --reason test") }
		},
	}, {
		name: "operator rolls back", fires: []string{"HoldfastRollback"}, options: proofs,
		cause: func(w *watched) func() {
			revert(w)
			w.operate("recover reconcile --batch 2 --reason test")
			w.operate("cluster resume --scope all --reason test")
			return nil
		},
	}}
}

func chainIncidents() []incident {
	faulty := func(f embedded.Fault) func(w *watched) func() {
		return func(w *watched) func() {
			w.l1.SetFault(f)
			return func() { w.l1.SetFault(embedded.FaultNone) }
		}
	}
	return []incident{{
		name: "L1 is down", cause: faulty(embedded.FaultUnavailable),
		fires: []string{
			"HoldfastL1Stalled", "HoldfastLayerUnreadable", "HoldfastDutyFailing duty=follow",
			"HoldfastHeadStalled head=committed", "HoldfastHeadLagging head=committed",
		},
	}, {
		name:  "L1 is down and the leader has a clock that is an hour behind", // the rule takes the leader's ages
		fires: []string{"HoldfastHeadLagging head=committed", "HoldfastClockSkewed instance=node1"},
		cause: func(w *watched) func() {
			must(w.t, clock.Shift(w.node1.process.Pid(), -time.Hour))
			heal := faulty(embedded.FaultUnavailable)(w)
			return func() { heal(); must(w.t, clock.Shift(w.node1.process.Pid(), 0)) }
		},
	}, {
		name: "L1 hangs without a timeout", fires: []string{"HoldfastChecksStopped", "HoldfastDutyHangs duty=follow"},
		options: options{env: []string{"HOLDFAST_L1_REQUEST_TIMEOUT=1h"}}, cause: faulty(embedded.FaultHang),
	}, {
		name: "L1 is slow", fires: []string{"HoldfastVerificationSlow"},
		cause: func(w *watched) func() {
			return override(w.endpoints, func(out http.ResponseWriter, r *http.Request, usual http.Handler) {
				if harness.Sleep(r.Context(), 1200*time.Millisecond) { // the fault itself: the latency of each call
					usual.ServeHTTP(out, r)
				}
			})
		},
	}, {
		name: "L1 builds no blocks", fires: []string{"HoldfastL1Stalled", "HoldfastAnchorPending kind=commit"},
		cause: func(w *watched) func() {
			w.l1.Stall(true)
			return func() { w.l1.Stall(false) }
		},
	}, {
		name: "L1 finalizes nothing", fires: []string{"HoldfastDepositsWaiting", "HoldfastHeadStalled head=finalized"},
		cause: func(w *watched) func() {
			w.operate("contract list-token --asset 1 --token eth --scale 9 --key-file keys/guardian --config cluster/node1/holdfast.yaml")
			w.operate("contract deposits open --asset 1 --force" + byOwner) // nobody funds the test's imports
			heal := w.stopFinality()
			w.key("trader", strangerKey)
			w.operate("deposit 1000 --asset 1 --key-file keys/trader --config cluster/node1/holdfast.yaml")
			return heal
		},
	}, {
		name: "L1 is reset", fires: []string{"HoldfastL1AnotherChain", "HoldfastAnchoringHalted"},
		cause: func(w *watched) func() { return w.anotherChain(w.endpoints...) },
	}, {
		name: "follower has another L1", fires: []string{"HoldfastAuditDisagreement"}, spares: []string{"HoldfastDivergence"},
		cause: func(w *watched) func() { return w.anotherChain(w.endpoints[2]) },
	}}
}

func moneyIncidents() []incident {
	return []incident{{
		name: "L1 is congested", fires: []string{"HoldfastL1FeeCapReached"},
		options: options{env: []string{"HOLDFAST_L1_MAX_FEE_GWEI=1", "HOLDFAST_L1_MAX_TIP_GWEI=1"}},
		cause: func(w *watched) func() {
			for range 600 { // an invalid instruction uses up all gas: three of these fill a block, and the base fee rises
				w.send(strangerKey, types.LegacyTx{Data: []byte{0xfe}, Gas: 16_000_000, GasPrice: gwei(4)})
			}
			return w.l1.DropPending
		},
	}, {
		name: "key is used elsewhere", fires: []string{"HoldfastL1KeyUsedElsewhere"},
		cause: func(w *watched) func() {
			w.transfer(submitterKey, strangerKey, gwei(1))
			return nil
		},
	}, {
		name: "account is empty at the start", fires: []string{"HoldfastL1FundsLow kind=verify"},
		cause: func(w *watched) func() {
			w.killAll()
			w.transfer(proverKey, strangerKey, new(big.Int).Sub(w.settledBalance(proverKey), gwei(transferGas*transferPrice)))
			if left := w.settledBalance(proverKey); left.Sign() != 0 {
				w.t.Fatalf("%v wei are left", left)
			}
			w.restart()
			return func() { w.transfer(strangerKey, proverKey, gwei(1e9)) }
		},
	}, {
		name: "budget is too small", fires: []string{"HoldfastL1BudgetLow"},
		cause: func(w *watched) func() { return w.restart("HOLDFAST_L1_DAILY_BUDGET_GWEI=100") },
	}}
}

func operatorIncidents() []incident {
	return []incident{{
		name: "operator halts", fires: []string{"HoldfastIntakeHalted", "HoldfastAnchoringHalted"}, spares: []string{"HoldfastDivergence"},
		cause: func(w *watched) func() {
			w.operate("cluster halt --reason test")
			return func() { w.operate("cluster resume --scope all --reason test") }
		},
	}, {
		name: "batches may grow too old", fires: []string{"HoldfastSealStalled"},
		cause: func(w *watched) func() { return w.restart("HOLDFAST_BATCHES_MAX_AGE=1h") },
	}, {
		name: "client leaks sessions", fires: []string{"HoldfastSessionsFull"},
		options: options{env: []string{"HOLDFAST_SESSIONS_MAX_SESSIONS=64"}},
		cause: func(w *watched) func() {
			for range 58 {
				w.submit("leaks")
			}
			return func() { w.operate("cluster sessions end --owner leaks") }
		},
	}, {
		name: "state nears its limit", fires: []string{"HoldfastStateFilling"},
		cause: func(w *watched) func() {
			w.operate("config set state.max_records 1")
			return func() { w.operate("config unset state.max_records") }
		},
	}, {
		name: "backlog grows", fires: []string{"HoldfastBacklogFilling"},
		options: options{env: []string{"HOLDFAST_INTAKE_MAX_BACKLOG_BYTES=400KiB"}},
		cause:   (*watched).stopFinality,
	}, {
		name: "backlog reaches its limit", fires: []string{"HoldfastBacklogFull"},
		options: options{env: []string{"HOLDFAST_INTAKE_MAX_BACKLOG_BYTES=200KiB"}},
		cause:   (*watched).stopFinality,
	}, {
		name: "memory is short", fires: []string{"HoldfastMemoryHigh"},
		cause: func(w *watched) func() { return w.restart("GOMEMLIMIT=260MiB") },
	}, {
		name: "withdrawals reach their limit", fires: []string{"HoldfastWithdrawalsHigh"},
		cause: func(w *watched) func() {
			w.operate("config set risk.daily_withdrawals.1 10")
			w.operate(fmt.Sprintf("withdraw 9 --account %d --asset 1", markedAccount))
			return func() { w.operate("config unset risk.daily_withdrawals.1") }
		},
	}, {
		name: "certificates are neglected", options: options{tls: true, env: []string{"HOLDFAST_TLS_RELOAD_INTERVAL=500ms"}},
		fires: []string{"HoldfastCertificateExpiring instance=node2", "HoldfastCertificateReloadFailing instance=node3"},
		cause: func(w *watched) func() {
			w.operate("cluster tls rotate cluster/node2/tls --authority cluster/ca --days 1")
			path := filepath.Join(w.node3.dir, "tls", mtls.CertificateFile)
			whole, err := os.ReadFile(path)
			must(w.t, err)
			must(w.t, os.WriteFile(path, whole[:len(whole)/4], 0o600))
			return func() {
				w.operate("cluster tls rotate cluster/node2/tls --authority cluster/ca")
				must(w.t, os.WriteFile(path, whole, 0o600))
			}
		},
	}}
}
