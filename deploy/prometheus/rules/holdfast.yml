# Alerts of a Holdfast cluster. One job is one cluster.
#
# What the cursor knows (heads, verdicts, halts, anchors) is replicated: every replica exports the same, but one
# that is behind or cut off exports old values. So rules about wrong states take the worst replica, and rules about
# stalls take the freshest one.
groups:
  - name: holdfast-freshest
    # The freshest replica is the leader, or without one the replica that has applied the most. The lowest value would
    # not do: a replica that was cut off while nothing waited exports 0 for ever, and would hide the stall. The index
    # alone would not do either: a recovered cluster begins a new log, below the index of a survivor that still runs.
    # A watcher has no log, and is never left out.
    rules:
      - record: not_freshest:holdfast_raft_applied_index
        expr: >-
          (
            holdfast_raft_applied_index
            and holdfast_raft_accepting == 0
            and on (job) holdfast_raft_accepting == 1
          )
          or
          (
            holdfast_raft_applied_index < on (job) group_left max by (job) (holdfast_raft_applied_index)
            unless on (job) holdfast_raft_accepting == 1
          )
      - record: freshest:holdfast_l1_block_age_seconds
        expr: holdfast_l1_block_age_seconds unless on (job, instance) not_freshest:holdfast_raft_applied_index
      - record: freshest:holdfast_head_lag_seconds
        expr: holdfast_head_lag_seconds unless on (job, instance) not_freshest:holdfast_raft_applied_index
      - record: freshest:holdfast_deposit_lag_seconds
        expr: holdfast_deposit_lag_seconds unless on (job, instance) not_freshest:holdfast_raft_applied_index
      - record: freshest:holdfast_exit_deadline_elapsed_ratio
        expr: holdfast_exit_deadline_elapsed_ratio unless on (job, instance) not_freshest:holdfast_raft_applied_index
      - record: freshest:holdfast_anchor_pending_seconds
        expr: holdfast_anchor_pending_seconds unless on (job, instance) not_freshest:holdfast_raft_applied_index
      - record: freshest:holdfast_open_batch_transitions
        expr: holdfast_open_batch_transitions unless on (job, instance) not_freshest:holdfast_raft_applied_index

  - name: holdfast-consistency
    rules:
      - alert: HoldfastDivergence
        expr: max by (job, layers, finding) (holdfast_verdict{finding=~"divergent|foreign|reverted",layers!="audit"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.layers }} is {{ $labels.finding }}"
          description: >-
            The checker found a batch that two layers or replicas state differently, that L1 holds without an intent of
            ours, or that L1 reverted. This is not lag. Run `holdfast verify consistency`: the detail names the batch and
            what ends it. Do not restart or delete anything before the evidence is copied.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDivergence.md
      - alert: HoldfastShortfall
        # Each replica compares the contract's money for itself, so any one of them counts.
        expr: max by (job, asset) (holdfast_solvency_asset{finding="shortfall"}) == 1
        for: 30s # a replica's L1 endpoint may show funds a block later than the import that they cover
        labels: {severity: critical}
        annotations:
          summary: "the contract of {{ $labels.job }} cannot pay all that is owed of asset {{ $labels.asset }}"
          description: >-
            Whoever claims last is not paid. `holdfast verify consistency` shows the missing amount and its cause.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastShortfall.md
      - alert: HoldfastContractChanged
        expr: max by (job) (holdfast_contract_change_block) > 0
        labels: {severity: critical}
        annotations:
          summary: "a role, the owner, a program or a verifier of the contract of {{ $labels.job }} has changed"
          description: >-
            `holdfast cluster top` shows each change. If you did not make it, the owner's key is stolen.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastContractChanged.md
      - alert: HoldfastContractPaused
        expr: max by (job) (holdfast_contract_paused) == 1
        labels: {severity: critical}
        annotations:
          summary: "the contract of {{ $labels.job }} is paused"
          description: >-
            It takes no commits, proofs or deposits, and the deadlines of exit requests keep running.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastContractPaused.md
      - alert: HoldfastAssetMismatch
        expr: >-
          max by (job, asset, finding) (
            holdfast_solvency_asset{finding=~"mismatch|unmatched"}
            unless ignoring (finding) holdfast_solvency_missing_units > 0
          ) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the contract and the rollup of {{ $labels.job }} disagree about asset {{ $labels.asset }}"
          description: >-
            They have different tokens or units under this id, or only the contract has it. `holdfast verify consistency` says
            which. Close the asset's deposits before somebody makes one.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastAssetMismatch.md
      - alert: HoldfastAssetUnlisted
        expr: >-
          max by (job, asset) (
            holdfast_solvency_asset{finding="unmatched"} and ignoring (finding) holdfast_solvency_missing_units > 0
          ) == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "the contract of {{ $labels.job }} does not list asset {{ $labels.asset }}, which has balances"
          description: Nobody can claim them on L1. List and fund the asset, unless it is never to be withdrawn.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastAssetUnlisted.md
      - alert: HoldfastSolvencyUnknown
        expr: >-
          max by (job, instance) (holdfast_solvency_verdict{finding="unknown"}) == 1
          or max by (job, instance) (holdfast_solvency_asset{finding="unknown"}) == 1
          or max by (job, instance) (holdfast_contract_changes_unreadable) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot check the contract's money or roles"
          description: >-
            This replica would not notice a shortfall or a changed role. `holdfast verify consistency` gives the reason.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastSolvencyUnknown.md
      - alert: HoldfastReplicaQuarantined
        expr: >-
          max by (job) (holdfast_quarantined) > 0
          or
          max by (job) (holdfast_quarantined_members and on (job, instance) holdfast_raft_accepting == 1) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replica(s) of {{ $labels.job }} computed another root than the majority"
          description: >-
            A replica quarantined itself and serves nothing. Keep its data directory as evidence, then restart it with
            an empty one. The cluster has one replica less until then.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastReplicaQuarantined.md
      - alert: HoldfastReplicaForgot
        expr: holdfast_promises_in_doubt > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and the other replicas disagree about its votes or acknowledgements"
          description: >-
            Its data directory is an older copy, another process runs on a copy, or its leader lacks committed entries.
            `holdfast cluster members list` says which. Delete no data directory before you know.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastReplicaForgot.md
      - alert: HoldfastIntakeHalted
        expr: max by (job) (holdfast_intake_halted) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} accepts no transitions: intake is halted"
          description: >-
            An operator halted it, no majority of the replicas agrees on a root, or the contract on L1 shows another
            history. `holdfast status` shows the reason and the remedy.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastIntakeHalted.md
      - alert: HoldfastLeaseEnded
        # Only the leader's view counts, because a replica that is cut off exports an old state.
        expr: >-
          max by (job) (holdfast_lease_state{state="ended"} and on (job, instance) holdfast_raft_accepting == 1) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "nobody trades on {{ $labels.job }}: no sequencer holds the lease"
          description: >-
            The lease has ended, and no standby has taken it. `holdfast cluster core status` says why it ended.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastLeaseEnded.md
      - alert: HoldfastAnchoringHalted
        expr: max by (job) (holdfast_halted{scope="anchoring"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} anchors nothing on L1: anchoring is halted"
          description: >-
            An operator halted it, or the checker found something that forbids anchoring. Orders are still taken.
            `holdfast status` shows the reason and the remedy.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastIntakeHalted.md
      - alert: HoldfastRollback
        expr: sum by (job, instance) (increase(holdfast_rollbacks_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rolled back to an earlier batch"
          description: >-
            An explicit rollback reverted acknowledged transitions; their sessions answer REVERTED. Make sure
            that somebody meant it, and that the clients submit again what they still want.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastRollback.md
      - alert: HoldfastChecksStopped
        expr: max by (job) (increase(holdfast_checks_total[5m])) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "no replica of {{ $labels.job }} compares the layers"
          description: >-
            The consistency checker does not run, so a divergence would not be seen. Look at the replicas'
            logs, then restart them one after another.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastLayerUnreadable.md
      - alert: HoldfastAuditDisagreement
        # Either the leader's record of the other replicas shows it, or a replica reports it itself.
        expr: >-
          max by (job) (holdfast_verdict{layers="audit",finding="divergent"}) == 1
          or
          max by (job) (holdfast_audit_disagrees) == 1
        labels: {severity: critical}
        annotations:
          summary: "replicas of {{ $labels.job }} see another L1 than the leader recorded"
          description: >-
            A replica's own L1 endpoints contradict the blocks, inclusions or contract that the leader recorded. Some
            endpoint is wrong or on another chain. `holdfast verify consistency` names the replica. Do not trust what the
            cluster recorded from L1 until you have found that endpoint.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastAuditDisagreement.md
      - alert: HoldfastCoreDiffers
        expr: min by (job) (holdfast_core_difference_age_seconds) < 900
        labels: {severity: warning}
        annotations:
          summary: "a trading core of {{ $labels.job }} has stated other checksums than Holdfast"
          description: >-
            An attestation or a claim differed within the last 15 minutes. The log and the audit trail name the core.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastCoreDiffers.md
      - alert: HoldfastCoreMissing
        # The attested head also stalls while the core's checksums differ. That is HoldfastDivergence.
        expr: >-
          min by (job) (freshest:holdfast_head_lag_seconds{head="attested"}) > 60
          and max by (job) (holdfast_core_required) == 1
          unless max by (job) (holdfast_verdict{layers="local_core",finding="divergent"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "the required trading core of {{ $labels.job }} does not attest: withdrawals wait"
          description: >-
            A batch has waited {{ $value | humanizeDuration }} for its attestation. Nothing unattested is anchored, so
            withdrawals and exit requests wait too. Bring the core back, or anchor without it:
            `holdfast config set core.required false`.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastCoreMissing.md
      - alert: HoldfastLayerUnreadable
        expr: max by (job, layers) (holdfast_verdict{finding="unknown",layers!="local_core"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.layers }} of {{ $labels.job }} cannot be compared"
          description: >-
            One of the two layers has not been readable for minutes, so a divergence between them would not be seen.
            `holdfast verify consistency` says which and why.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastLayerUnreadable.md
      - alert: HoldfastDataMissing
        expr: max by (job, layers) (holdfast_verdict{finding="missing"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.layers }} of {{ $labels.job }}: a batch's payload is missing"
          description: >-
            Every provider that was asked answered, and none returned the payload of a batch. It is no divergence, but
            a lost cluster could not be recovered beyond that batch. `holdfast verify consistency` names it.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDataMissing.md
      - alert: HoldfastVerificationSlow
        expr: min by (job) (holdfast_check_seconds / holdfast_check_interval_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a comparison of the layers of {{ $labels.job }} takes {{ $value | humanize }} intervals"
          description: >-
            On every replica a check takes longer than consistency.verification_interval, so a divergence is found later
            than it should be. Mostly an L1 endpoint or a DA provider is slow.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastLayerUnreadable.md

  - name: holdfast-heads
    rules:
      - alert: HoldfastHeadStalled
        # Where finality needs proofs, commits wait for more batches and for cheap blobs (5 minutes), a range stays open (10
        # more), and its proof may take two hours. A recorded proof has five minutes to reach L1.
        expr: >-
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head=~"executed|published"}) > 30
            and max by (job, head) (changes(holdfast_head_batch{head=~"executed|published"}[2m])) == 0
          )
          or
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head="committed"}) > 180
            and max by (job, head) (changes(holdfast_head_batch{head="committed"}[5m])) == 0
            and on (job) max by (job) (holdfast_anchoring) == 1
            unless (
              min by (job, head) (freshest:holdfast_head_lag_seconds{head="committed"}) <= 600
              and on (job) max by (job) (holdfast_proof_policy{policy!="execution"}) == 1
            )
          )
          or
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head="proven"}) > 180
            and max by (job, head) (changes(holdfast_head_batch{head="proven"}[5m])) == 0
            and on (job) max by (job) (holdfast_anchoring) == 1
            unless on (job) max by (job) (max_over_time(holdfast_proof_queue_batches[5m])) > 0
            unless (
              min by (job, head) (freshest:holdfast_head_lag_seconds{head="proven"}) <= 1200
              and on (job) max by (job) (holdfast_proof_policy{policy!="execution"}) == 1
            )
          )
          or
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head="finalized"}) > 3600
            and max by (job, head) (changes(holdfast_head_batch{head="finalized"}[30m])) == 0
            and on (job) max by (job) (holdfast_anchoring) == 1
            unless (
              min by (job, head) (freshest:holdfast_head_lag_seconds{head="finalized"}) <= 9000
              and on (job) max by (job) (holdfast_proof_policy{policy!="execution"}) == 1
            )
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the {{ $labels.head }} head of {{ $labels.job }} has stalled"
          description: >-
            The oldest batch that the {{ $labels.head }} head has not reached is {{ $value | humanizeDuration }} old and
            the head does not move. `holdfast status` shows which duty fails; HoldfastDutyFailing, HoldfastL1Stalled and
            HoldfastAnchoringHalted name the usual causes.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastHeadStalled.md
      - alert: HoldfastSessionsFull
        expr: max by (job) (holdfast_sessions / (holdfast_sessions_limit > 0)) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the sessions of {{ $labels.job }} are open"
          description: >-
            At 100 % no client can open another session, and a new client cannot submit. Sessions end when their client
            closes them, or after the cluster's session expiry without use. Mostly a client opens one for each request.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastSessionsFull.md
      - alert: HoldfastStateFilling
        expr: max by (job) (holdfast_records / (holdfast_records_limit > 0)) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The state of {{ $labels.job }} has {{ $value | humanizePercentage }} of its record limit"
          description: >-
            At 100 % new resting orders are rejected with `state_full`; trades with the book, cancels and withdrawals
            continue. Raise `state.max_records` if the replicas have the memory.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastMemoryHigh.md
      - alert: HoldfastWithdrawalsHigh
        expr: >-
          max by (job, asset)
          (sum without (kind) (holdfast_daily_outflow) / clamp_min(holdfast_daily_withdrawal_limit, 1)) > 0.8
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: asset {{ $labels.asset }} is at {{ $value | humanizePercentage }} of its daily withdrawal limit"
          description: >-
            A busy day, or a stolen sequencer certificate. At 100 % withdrawals are rejected; forced exits are not.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastWithdrawalsHigh.md
      - alert: HoldfastIntakeSlowed
        expr: max by (job) (holdfast_intake_slowed) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} takes fewer transitions: the zkVM layer or L1 is too far behind"
          description: >-
            More transitions wait for their execution or their commit than intake.max_unexecuted or
            intake.max_uncommitted allows. Orders beyond intake.slow_rate are refused as overload until it has caught
            up. `holdfast status` shows which head lags.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastBacklogFilling.md
      - alert: HoldfastBacklogFilling
        expr: max by (job) (holdfast_backlog_fill) >= 0.5 and max by (job) (holdfast_backlog_fill) < 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The backlog of {{ $labels.job }} is at {{ $value | humanizePercentage }} of its limit"
          description: >-
            Batches that are not final stay in every replica's memory, and execution, L1 or the provers are far behind.
            At 100 % all orders are refused. `holdfast status` shows which head lags.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastBacklogFilling.md
      - alert: HoldfastBacklogFull
        expr: max by (job) (holdfast_backlog_fill) >= 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} refuses all orders: its backlog is full"
          description: >-
            The batches that are not final have reached their limit. Orders are taken again as soon as the head that
            lags moves. `holdfast status` shows which one it is.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastBacklogFilling.md
      - alert: HoldfastMemoryHigh
        expr: holdfast_memory_live_bytes / (holdfast_memory_limit_bytes > 0) > 0.75
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanizePercentage }} of its memory"
          description: >-
            That much of the heap is in use after a garbage collection. Near 100 % the replica slows down, and then the
            kernel kills it. The other replicas hold the same state.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastMemoryHigh.md
      - alert: HoldfastSealStalled
        # The window is longer than batches.max_age, which is seconds. Prometheus must have watched for the whole of it.
        expr: >-
          max by (job) (changes(holdfast_head_batch{head="sealed"}[10m])) == 0
          and max by (job) (holdfast_head_batch{head="sealed"}) == max by (job) (holdfast_head_batch{head="sealed"} offset 10m)
          and min by (job) (min_over_time(freshest:holdfast_open_batch_transitions[10m])) > 0
          and max by (job) (holdfast_raft_accepting) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} takes orders and seals no batch"
          description: >-
            The open batch has had transitions for ten minutes. Nothing reaches the zkVM, the DA layer or L1 before it is
            sealed. The leader's log says why the duty seal fails; hand over leadership if it does not.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastHeadStalled.md
      - alert: HoldfastHeadLagging
        # With proofs it allows the same waits as HoldfastHeadStalled, and leaves the proven head to HoldfastProofsWaiting.
        expr: >-
          min by (job, head) (freshest:holdfast_head_lag_seconds{head=~"executed|published"}) > 30
          or
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head="attested"}) > 30
            unless on (job) max by (job) (holdfast_core_required) == 1
          )
          or
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head="committed"}) > 180
            and on (job) max by (job) (holdfast_anchoring) == 1
            unless (
              min by (job, head) (freshest:holdfast_head_lag_seconds{head="committed"}) <= 600
              and on (job) max by (job) (holdfast_proof_policy{policy!="execution"}) == 1
            )
          )
          or
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head="proven"}) > 180
            and on (job) max by (job) (holdfast_anchoring) == 1
            unless on (job) max by (job) (holdfast_proof_policy{policy!="execution"}) == 1
          )
          or
          (
            min by (job, head) (freshest:holdfast_head_lag_seconds{head="finalized"}) > 3600
            and on (job) max by (job) (holdfast_anchoring) == 1
            unless (
              min by (job, head) (freshest:holdfast_head_lag_seconds{head="finalized"}) <= 9000
              and on (job) max by (job) (holdfast_proof_policy{policy!="execution"}) == 1
            )
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the {{ $labels.head }} head of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          description: >-
            The head moves, but more slowly than batches are sealed. Compare holdfast_head_lag_batches over the last
            hour: if it grows, add capacity to the layer or lower the load.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastHeadStalled.md
      - alert: HoldfastDutyFailing
        expr: holdfast_duty_failures >= 5 and on (job, instance) holdfast_raft_accepting == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "duty {{ $labels.duty }} on {{ $labels.instance }} failed {{ $value }} times in a row"
          description: >-
            The leader cannot {{ $labels.duty }}. It retries without limit, so nothing is lost, but the head behind this
            duty stalls. The error is in its log.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDutyFailing.md
      - alert: HoldfastExecutionFailing
        expr: max by (job) (holdfast_execution_failures) >= 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: a replica has failed {{ $value }} times to execute a batch"
          description: >-
            The executor ran out of memory or crashed. Transitions are still taken, but nothing behind this batch is
            executed or anchored before a replica succeeds. Each replica tries again after a pause that doubles.
            holdfast_execution_failing_batch names the batch. Give one replica more memory, or roll the batch back.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastExecutionFailing.md
      - alert: HoldfastDutyHangs
        expr: holdfast_duty_step_seconds > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "duty {{ $labels.duty }} on {{ $labels.instance }} has been in one step for {{ $value | humanizeDuration }}"
          description: >-
            A step takes seconds; only a checkpoint of a large state takes longer. The head behind this duty stalls.
            After an hour the leader cancels the step and tries again.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDutyFailing.md
      - alert: HoldfastProofsWaiting
        # A proof by a real prover may take an hour; while batches wait for one, the proven head is this alert's matter.
        expr: max by (job) (holdfast_proof_queue_age_seconds) > 7200
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the oldest batch without a proof is {{ $value | humanizeDuration }} old"
          description: >-
            Nothing becomes final without a proof, and provers do not keep up or do not work. `holdfast proof queue`
            shows the batches that wait, who holds them, and what each prover did.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastProofsWaiting.md
      - alert: HoldfastNoProver
        expr: >-
          max by (job) (holdfast_proof_prover_silence_seconds) > 300
          and on (job) max by (job) (holdfast_proof_policy{policy!="execution"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: no prover has asked for work for {{ $value | humanizeDuration }}"
          description: >-
            Nothing becomes final without a proof. Start `holdfast proof worker`, or read its log.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastProofsWaiting.md
      - alert: HoldfastProofStuck
        expr: max by (job) (holdfast_proof_jobs_overdue) > 0 or max by (job) (holdfast_proof_job_failures) > 2
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: a proof is overdue, or fails again and again"
          description: >-
            A prover hangs or crashes, and no later batch becomes final. `holdfast proof queue` shows the job, its
            provers and its last failure.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastProofsWaiting.md
      - alert: HoldfastProofsRefused
        expr: sum by (job) (increase(holdfast_proof_leases_total{outcome=~"invalid|malformed"}[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: provers submit invalid proofs"
          description: >-
            A prover runs another program or version than zkvm.program names, is broken, or is hostile. Its proofs are
            refused and it waits longer each time; others get its batches. `holdfast proof queue` names it.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastProofsWaiting.md
      - alert: HoldfastDepositsWaiting
        # Finality takes L1 about 13 minutes; an hour means that it has stopped, or that a deposit cannot be credited.
        expr: min by (job) (freshest:holdfast_deposit_lag_seconds) > 3600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "a deposit of {{ $labels.job }} has waited {{ $value | humanizeDuration }} to be credited"
          description: >-
            The L1 queue is first in, first out: a deposit that cannot be credited blocks later ones. Nothing is
            lost. The duty credit says why, if it is the deposit; otherwise L1's finality has stalled.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDepositsWaiting.md
      - alert: HoldfastExitRequestLate
        expr: >-
          min by (job) (freshest:holdfast_exit_deadline_elapsed_ratio) >= 0.1
          unless on (job) max by (job) (holdfast_contract_frozen) == 1
        labels: {severity: critical}
        annotations:
          summary: "an exit request of {{ $labels.job }} has used {{ $value | humanizePercentage }} of its time"
          description: >-
            No verified batch has consumed the request. After its deadline anybody can freeze the contract, which ends the
            exchange for good. `holdfast status` shows the deadline, and what is halted or failing.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastExitRequestLate.md
      - alert: HoldfastContractFrozen
        expr: max by (job) (holdfast_contract_frozen) == 1
        labels: {severity: critical}
        annotations:
          summary: "the contract of {{ $labels.job }} is frozen"
          description: >-
            An exit request missed its deadline. The cluster is halted for good, and users take their money from the contract.
            They need proofs, so keep a replica or a watcher running.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastContractFrozen.md

  - name: holdfast-quorum
    rules:
      - alert: HoldfastClusterDown
        # The other rules need a replica's metrics. The three parts: no target of a job answers (the Prometheus operator
        # adds the label container); a job of any name had replicas and has none now; Prometheus has only other targets.
        expr: >-
          max by (job) (up{job=~"holdfast.*",job!~".*watcher.*"} or up{container="holdfast"}) == 0
          or (group by (job) (last_over_time(holdfast_raft_accepting[24h])) unless on (job) holdfast_raft_accepting)
          or (absent(up{job=~"holdfast.*"} or up{container="holdfast"} or last_over_time(holdfast_records[24h])) and on () up)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'no replica of {{ or $labels.job "Holdfast" }} answers'
          description: >-
            Prometheus gets no metrics from any replica, so no other alert can fire. Either the cluster is down, or
            Prometheus cannot reach it. `holdfast status` tells which.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastClusterDown.md
      - alert: HoldfastNoLeader
        expr: max by (job) (holdfast_raft_accepting) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "no replica of {{ $labels.job }} takes writes"
          description: >-
            No leader has been accepting for more than 15 s; an election takes about one. Count the replicas that run
            and reach each other: a majority is needed.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastNoLeader.md
      - alert: HoldfastNothingCommitted
        # A stalled leader steps down, so the gauge of one replica may never stay high.
        expr: max by (job) (max_over_time(holdfast_raft_commit_stalled_seconds[30s])) > 5
        for: 45s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has a leader, and commits nothing"
          description: >-
            No order is acknowledged, because too few followers take the leader's entries. `holdfast cluster members list`
            says which.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastNoLeader.md
      - alert: HoldfastVoterMissing
        expr: holdfast_raft_voters % 2 == 0 and holdfast_raft_accepting == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has an even number of voters"
          description: >-
            A resync or a replacement has not ended, so the cluster tolerates one fault less than it should.
            `holdfast cluster members list` shows which member has no vote.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastReplicaDown.md
      - alert: HoldfastQuorumAtRisk
        expr: >-
          holdfast_raft_voters > 1
          and holdfast_raft_voters_reachable == floor(holdfast_raft_voters / 2) + 1
          and holdfast_raft_accepting == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the next lost replica of {{ $labels.job }} stops writes"
          description: >-
            The leader {{ $labels.instance }} reaches no more voters than the majority needs. Bring the missing replica
            back before anything else is touched; do not restart another one.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastReplicaDown.md
      - alert: HoldfastReplicaDown
        expr: up{job=~"holdfast.*"} == 0 or (up == 0 and on (job) holdfast_raft_accepting)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: >-
            The replica's HTTP address cannot be scraped: the process is gone, hangs, or is cut off. Its log says why
            it exited. It catches up by itself once it runs again.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastReplicaDown.md
      - alert: HoldfastReplicaBehind
        expr: >-
          max by (job, peer) (holdfast_raft_peer_lag_entries and on (job, instance) holdfast_raft_accepting == 1) > 5000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "replica {{ $labels.peer }} is {{ $value }} entries behind the leader"
          description: >-
            It is down, or applies more slowly than the leader commits: look at its disk (holdfast_raft_log_write_seconds)
            and CPU. It does not count towards a safe restart of another replica until it has caught up.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastReplicaDown.md
      - alert: HoldfastClockSkewed
        expr: >-
          abs(holdfast_clock_skew_seconds) > 2
          or (abs(holdfast_log_time_lead_seconds) > 60 and on (job, instance) holdfast_raft_accepting == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a clock is off by {{ $value | humanizeDuration }}"
          description: >-
            This replica's clock differs from the other voters', or the log's time differs from all of theirs. The log
            follows no single clock: writes, batches and sessions continue. Correct the clock before it leads alone.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastClockSkewed.md
      - alert: HoldfastDiskFull
        expr: holdfast_disk_refusing == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes no transitions: a disk is full"
          description: >-
            Free space is below disk.reserve_bytes on this replica or, if it leads, on so many voters that nothing could be
            committed. Clients get DISK_FULL, reads continue. `holdfast status` names the limit. It ends by itself when
            space is free again.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDiskFull.md
      - alert: HoldfastDiskFilling
        # Below twice the reserve, or there within a day at the pace of the last six hours. A replica that has run for less
        # than two hours says little about its pace: the log grows to its budget first.
        expr: >-
          holdfast_disk_free_bytes < 2 * holdfast_disk_reserve_bytes
          or
          (
            predict_linear(holdfast_disk_free_bytes[6h], 24 * 3600) < holdfast_disk_reserve_bytes
            and count_over_time(holdfast_disk_free_bytes[15m] offset 2h) > 0
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} is filling"
          description: >-
            Soon it takes no transitions any more. Free some space or enlarge the file system before that: `holdfast status`
            shows what the Raft store takes, the rest is the archive's or others'.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDiskFull.md
      - alert: HoldfastArchiveFilling
        # As HoldfastDiskFilling, for an archive in a directory. A bucket reports no free space.
        expr: >-
          min by (job) (
            holdfast_archive_free_bytes < 2 * holdfast_disk_reserve_bytes
            or
            (holdfast_archive_free_bytes and holdfast_archive_free_inodes < holdfast_archive_inodes / 10)
            or
            (
              holdfast_archive_free_bytes
              and predict_linear(holdfast_archive_free_bytes[6h], 24 * 3600) < 0
              and count_over_time(holdfast_archive_free_bytes[15m] offset 2h) > 0
            )
          )
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "the archive of {{ $labels.job }} is full, or will be soon: {{ $value | humanize1024 }}B are left"
          description: >-
            The cluster anchors no batch that it cannot archive, and writes no checkpoint. Enlarge the file system of
            da.archive, or free space on it. If many bytes are left, it lacks inodes.
            Do not remove batches: a recovery needs them.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastArchiveFilling.md
      - alert: HoldfastDiskSlow
        expr: holdfast_raft_log_write_slowest_seconds > 0.5 or holdfast_raft_commit_stalled_seconds > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} writes its log slowly, or commits nothing"
          description: >-
            Writes to the log took longer than half a second, or a leader has had entries for five seconds of which none
            was committed. A leader with a slow disk hands over to a replica whose disk is not slow, if there is one; one
            whose write does not return within disk.hang_limit exits.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDiskSlow.md

  - name: holdfast-l1
    rules:
      - alert: HoldfastL1Stalled
        expr: >-
          min by (job) (freshest:holdfast_l1_block_age_seconds) > 90
          or
          (max by (job) (holdfast_anchoring) == 1 and max by (job) (holdfast_l1_block{level="latest"}) == 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} sees no new L1 block"
          description: >-
            The newest L1 block followed is old, or none was ever seen. Orders are taken, sealed and executed; nothing
            is anchored. Ask the endpoints for their block number: either they are down or behind, or L1 has stalled.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastL1Stalled.md
      - alert: HoldfastSingleCopy
        expr: max by (job) (holdfast_da_single_copy_batches) > 0 unless max by (job) (holdfast_da_archive_only) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} recent batches of {{ $labels.job }} are left at one DA provider"
          description: >-
            Every other provider was asked and does not return the batch's payload. What the archive lost is archived
            again by itself; what the primary lost is only in the archive. Find out why the provider lost it.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDataMissing.md
      - alert: HoldfastCheckpointOld
        expr: max by (job) (holdfast_checkpoint_age_seconds and holdfast_checkpoint_due == 1)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "the newest checkpoint of {{ $labels.job }} is {{ $value | humanizeDuration }} old"
          description: >-
            The next one is overdue, so a recovery takes longer. `holdfast status` shows why the leader's duty
            `checkpoint` fails.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastCheckpointOld.md
      - alert: HoldfastBackupOld
        expr: max by (job) (holdfast_backup_age_seconds) > 172800
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has had no backup for {{ $value | humanizeDuration }}"
          description: >-
            Losing the disks and the archive would lose more. Run `holdfast backup`, and check the job that should.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastBackupOld.md
      - alert: HoldfastRebuildAtRisk
        # A failed read can only lower this, and is repeated after about ten minutes.
        expr: max by (job) (holdfast_rebuild_left_seconds) < 7 * 24 * 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: L1 alone can rebuild the state for only {{ $value | humanizeDuration }}"
          description: >-
            After that, users who exit without the operator need an archive. Run `holdfast backup checkpoint publish`.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastRebuildAtRisk.md
      - alert: HoldfastAnchorPending
        expr: min by (job, kind) (freshest:holdfast_anchor_pending_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "a {{ $labels.kind }} transaction of {{ $labels.job }} waits for {{ $value | humanizeDuration }}"
          description: >-
            L1 has not included it. The leader replaces it with higher fees up to l1.max_fee_gwei; at the cap, or
            without funds in the account, it waits. Compare the fee cap with L1's base fee and look at the balance.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastAnchorPending.md
      - alert: HoldfastL1AnotherChain
        expr: max by (job) (holdfast_l1_another_chain) == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "the L1 endpoints of {{ $labels.job }} serve another chain than the one that was followed"
          description: >-
            The chain was reset, another network answers behind the same URL, or the contract is gone. Nothing is anchored.
            `holdfast status` names what shows it, and how the halt ends.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastL1Stalled.md
      - alert: HoldfastL1FeeCapReached
        expr: >-
          max by (job) (holdfast_l1_base_fee_gwei / (holdfast_l1_max_fee_gwei > 0)) >= 1
          or max by (job) (holdfast_l1_bid_capped) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "L1's fees are above a cap of {{ $labels.job }}: nothing new is anchored"
          description: >-
            Orders are taken, sealed and executed. Anchoring resumes by itself when L1 is cheaper. If that takes too long,
            raise the cap that the leader's log names: on gas, on the tip or on blobs.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastAnchorPending.md
      - alert: HoldfastL1KeyUsedElsewhere
        expr: sum by (job) (increase(holdfast_l1_transactions_total{outcome="foreign_nonce"}[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "somebody else sends transactions with an L1 key of {{ $labels.job }}"
          description: >-
            L1 includes a transaction of the submitter's or prover's account that this cluster did not sign. Another
            process uses the key, or it was stolen. Find out which, and replace the key.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastL1KeyUsedElsewhere.md
      - alert: HoldfastL1FundsLow
        # An empty account spends nothing, so it has no pace. It counts as empty below 200,000 gas at the fee cap.
        expr: >-
          min by (job, kind) (holdfast_l1_funds_seconds) / 86400 < 7
          or
          (
            max by (job, kind) (holdfast_l1_spent_ether) == 0
            and min by (job, kind) (holdfast_l1_balance_ether) < on (job) group_left max by (job) (holdfast_l1_max_fee_gwei) * 200000 / 1e9
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the {{ $labels.kind }} account of {{ $labels.job }} has ether for {{ $value | printf \"%.1f\" }} days"
          description: >-
            The account on L1 that sends these anchors is empty, or will be then at the pace of the last day. Without ether
            anchoring stops. Send it some.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastAnchorPending.md
      - alert: HoldfastL1BudgetLow
        expr: max by (job) (sum by (job, instance) (holdfast_l1_spent_ether) / on (job, instance) (holdfast_l1_budget_ether > 0)) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has spent {{ $value | humanizePercentage }} of its L1 budget of the day"
          description: >-
            At 100 % no new anchor is begun until the day's spending is below l1.daily_budget_gwei again.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastAnchorPending.md

  - name: holdfast-security
    rules:
      - alert: HoldfastCertificateExpiring
        expr: >-
          holdfast_tls_certificate_expires_seconds < 14 * 24 * 3600
          or label_replace(holdfast_tls_authority_expires_seconds < 14 * 24 * 3600, "of", "authority", "", "")
          or label_replace(holdfast_tls_clients_expire_seconds < 14 * 24 * 3600, "of", "client", "", "")
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a certificate at {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: >-
            It is the replica's own, unless the label "of" says authority or client. When it expires, the connections
            that rest on it close. A replica loads a new one from its tls.directory, without a restart.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastCertificateExpiring.md
      - alert: HoldfastCertificateReloadFailing
        expr: holdfast_tls_reload_failing == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load the new files of its tls.directory"
          description: >-
            The old certificate stays in use until it expires, and would not survive a restart. The replica's log says
            what is wrong with the new files.
          runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastCertificateExpiring.md
