# promtool test rules deploy/prometheus/tests/*.yml
# Each alert fires in one case and stays silent in one that is close to it.
rule_files:
  - ../rules/holdfast.yml
evaluation_interval: 15s
# The recording rules come first. Without this list, promtool evaluates the groups in any order.
group_eval_order:
  [holdfast-freshest, holdfast-consistency, holdfast-heads, holdfast-quorum, holdfast-l1, holdfast-security]

tests:
  - name: a divergent batch fires at once, lag and stall never do
    interval: 15s
    input_series:
      - {series: 'holdfast_verdict{job="holdfast",instance="n1",layers="local_zkvm",finding="divergent"}', values: '0 0 1 1'}
      - {series: 'holdfast_verdict{job="holdfast",instance="n2",layers="local_zkvm",finding="divergent"}', values: '0 0 0 0'}
      - {series: 'holdfast_verdict{job="holdfast",instance="n1",layers="local_l1",finding="stalled"}', values: '1 1 1 1'}
      - {series: 'holdfast_verdict{job="holdfast",instance="n1",layers="replicas",finding="consistent"}', values: '1 1 1 1'}
    alert_rule_test:
      - {eval_time: 15s, alertname: HoldfastDivergence, exp_alerts: []}
      - eval_time: 30s
        alertname: HoldfastDivergence
        exp_alerts:
          - exp_labels: {job: holdfast, layers: local_zkvm, finding: divergent, severity: critical}
            exp_annotations:
              summary: "local_zkvm is divergent"
              description: "The checker found a batch that two layers or replicas state differently, that L1 holds without an intent of ours, or that L1 reverted. This is not lag. Run `holdfast verify consistency`: the detail names the batch and what ends it. Do not restart or delete anything before the evidence is copied."
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDivergence.md

  - name: one replica's finding about an asset is enough, and a listing may precede its registration by seconds
    interval: 15s
    input_series:
      - {series: 'holdfast_solvency_asset{job="a",instance="n1",asset="1",finding="solvent"}', values: '1x4'}
      - {series: 'holdfast_solvency_asset{job="a",instance="n2",asset="1",finding="shortfall"}', values: '1x4'}
      - {series: 'holdfast_solvency_asset{job="a",instance="n1",asset="2",finding="mismatch"}', values: '1x4'}
      - {series: 'holdfast_solvency_asset{job="a",instance="n1",asset="3",finding="unmatched"}', values: '1 stale'}
      - {series: 'holdfast_solvency_asset{job="a",instance="n1",asset="4",finding="unmatched"}', values: '1x4'}
      - {series: 'holdfast_solvency_missing_units{job="a",instance="n1",asset="4"}', values: '9x4'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"HoldfastShortfall|HoldfastAsset.*",alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastShortfall",alertstate="firing",job="a",asset="1",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastAssetMismatch",alertstate="firing",job="a",asset="2",finding="mismatch",severity="critical"}', value: 1}
          - labels: 'ALERTS{alertname="HoldfastAssetUnlisted",alertstate="firing",job="a",asset="4",severity="warning"}'
            value: 1

  - name: a pause fires at once
    interval: 1m
    input_series:
      - {series: 'holdfast_contract_paused{job="a",instance="n1"}', values: '0 1'}
      - {series: 'holdfast_contract_paused{job="b",instance="n1"}', values: '1 0'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastContractPaused",alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastContractPaused",alertstate="firing",job="a",severity="critical"}', value: 1}

  - name: a changed role fires at once; money, a token or changes that cannot be read, after five minutes
    interval: 1m
    input_series:
      - {series: 'holdfast_contract_change_block{job="a",instance="n1"}', values: '0 77 0x5'}
      - {series: 'holdfast_solvency_verdict{job="a",instance="n1",finding="unknown"}', values: '1x6'}
      - {series: 'holdfast_solvency_verdict{job="a",instance="n2",finding="unknown"}', values: '0x6'}
      - {series: 'holdfast_solvency_asset{job="a",instance="n2",asset="1",finding="unknown"}', values: '1x6'}
      - {series: 'holdfast_contract_changes_unreadable{job="a",instance="n3"}', values: '1x6'}
      - {series: 'holdfast_contract_changes_unreadable{job="a",instance="n4"}', values: '1 1 0 1 1 1 1'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"HoldfastContractChanged|HoldfastSolvencyUnknown",alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastContractChanged",alertstate="firing",job="a",severity="critical"}', value: 1}
      - expr: ALERTS{alertname=~"HoldfastContractChanged|HoldfastSolvencyUnknown",alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastSolvencyUnknown",alertstate="firing",job="a",instance="n1",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastSolvencyUnknown",alertstate="firing",job="a",instance="n2",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastSolvencyUnknown",alertstate="firing",job="a",instance="n3",severity="warning"}', value: 1}

  - name: foreign and reverted batches are divergence too
    interval: 15s
    input_series:
      - {series: 'holdfast_verdict{job="holdfast",instance="n1",layers="local_l1",finding="foreign"}', values: '1x4'}
      - {series: 'holdfast_verdict{job="holdfast",instance="n1",layers="l1_da",finding="reverted"}', values: '1x4'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastDivergence"}
        eval_time: 15s
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastDivergence",alertstate="firing",job="holdfast",layers="local_l1",finding="foreign",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastDivergence",alertstate="firing",job="holdfast",layers="l1_da",finding="reverted",severity="critical"}', value: 1}

  - name: an audit that disagrees has an alert of its own, by the record or by a replica's word
    interval: 15s
    input_series:
      - {series: 'holdfast_verdict{job="holdfast-a",instance="n1",layers="audit",finding="divergent"}', values: '0 1 1 0'}
      - {series: 'holdfast_verdict{job="holdfast-b",instance="n1",layers="audit",finding="divergent"}', values: '0x4'}
      - {series: 'holdfast_audit_disagrees{job="holdfast-b",instance="n2"}', values: '0 1 0 0'}
      - {series: 'holdfast_audit_disagrees{job="holdfast-c",instance="n2"}', values: '0x4'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastAuditDisagreement"}', eval_time: 0s, exp_samples: []}
      - expr: ALERTS{alertname=~"HoldfastAuditDisagreement|HoldfastDivergence"}
        eval_time: 15s
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastAuditDisagreement",alertstate="firing",job="holdfast-a",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastAuditDisagreement",alertstate="firing",job="holdfast-b",severity="critical"}', value: 1}
      - expr: ALERTS{alertname="HoldfastAuditDisagreement"}
        eval_time: 30s
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastAuditDisagreement",alertstate="firing",job="holdfast-a",severity="critical"}', value: 1}
      - {expr: 'ALERTS{alertname="HoldfastAuditDisagreement"}', eval_time: 45s, exp_samples: []}

  - name: a batch that a replica fails to execute again; one failure is none
    interval: 15s
    input_series:
      - {series: 'holdfast_execution_failures{job="holdfast",instance="n1"}', values: '0 1 1 1 1 1 1 2x20'}
      - {series: 'holdfast_execution_failures{job="holdfast",instance="n2"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 90s, alertname: HoldfastExecutionFailing, exp_alerts: []}
      - eval_time: 3m
        alertname: HoldfastExecutionFailing
        exp_alerts:
          - exp_labels: {job: holdfast, severity: critical}
            exp_annotations:
              summary: "holdfast: a replica has failed 2 times to execute a batch"
              description: "The executor ran out of memory or crashed. Transitions are still taken, but nothing behind this batch is executed or anchored before a replica succeeds. Each replica tries again after a pause that doubles. holdfast_execution_failing_batch names the batch. Give one replica more memory, or roll the batch back."
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastExecutionFailing.md

  - name: a layer that stays unreadable, data that stays missing; neither for a moment
    interval: 15s
    input_series:
      - {series: 'holdfast_verdict{job="holdfast-a",instance="n1",layers="local_l1",finding="unknown"}', values: '1x40'}
      - {series: 'holdfast_verdict{job="holdfast-b",instance="n1",layers="local_l1",finding="unknown"}', values: '1x8 0x32'}
      - {series: 'holdfast_verdict{job="holdfast-a",instance="n1",layers="l1_da",finding="missing"}', values: '1x40'}
      - {series: 'holdfast_verdict{job="holdfast-b",instance="n1",layers="l1_da",finding="missing"}', values: '1x4 0x36'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"HoldfastLayerUnreadable|HoldfastDataMissing|HoldfastDivergence",alertstate="firing"}', eval_time: 60s, exp_samples: []}
      - expr: ALERTS{alertname=~"HoldfastLayerUnreadable|HoldfastDataMissing|HoldfastDivergence",alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastLayerUnreadable",alertstate="firing",job="holdfast-a",layers="local_l1",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastDataMissing",alertstate="firing",job="holdfast-a",layers="l1_da",severity="critical"}', value: 1}

  - name: a lease without a successor is critical, but not a takeover, or the old view of a follower
    interval: 15s
    input_series:
      - {series: 'holdfast_raft_accepting{job="ended",instance="n1"}', values: '1x8'}
      - {series: 'holdfast_lease_state{job="ended",instance="n1",state="ended"}', values: '1x8'}
      - {series: 'holdfast_raft_accepting{job="taken",instance="n1"}', values: '1x8'}
      - {series: 'holdfast_lease_state{job="taken",instance="n1",state="ended"}', values: '0 0 0 1 1 0 0 0 0'}
      - {series: 'holdfast_raft_accepting{job="taken",instance="n2"}', values: '0x8'}
      - {series: 'holdfast_lease_state{job="taken",instance="n2",state="ended"}', values: '1x8'}
    alert_rule_test:
      - eval_time: 60s
        alertname: HoldfastLeaseEnded
        exp_alerts:
          - exp_labels: {job: ended, severity: critical}
            exp_annotations:
              summary: "nobody trades on ended: no sequencer holds the lease"
              description: "The lease has ended, and no standby has taken it. `holdfast cluster core status` says why it ended."
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastLeaseEnded.md

  - name: a required core that is missing is critical, one that differs is a divergence, and an optional one only lags
    interval: 15s
    input_series:
      - {series: 'holdfast_core_required{job="missing",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_head_lag_seconds{job="missing",instance="n1",head="attested"}', values: '0+15x40'}
      - {series: 'holdfast_verdict{job="missing",instance="n1",layers="local_core",finding="unknown"}', values: '1x40'}
      - {series: 'holdfast_core_required{job="differs",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_head_lag_seconds{job="differs",instance="n1",head="attested"}', values: '0+15x40'}
      - {series: 'holdfast_verdict{job="differs",instance="n1",layers="local_core",finding="divergent"}', values: '1x40'}
      - {series: 'holdfast_core_required{job="optional",instance="n1"}', values: '0x40'}
      - {series: 'holdfast_head_lag_seconds{job="optional",instance="n1",head="attested"}', values: '0+15x40'}
      # n2 is cut off, and exports an old head
      - {series: 'holdfast_core_required{job="well",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_head_lag_seconds{job="well",instance="n1",head="attested"}', values: '1x40'}
      - {series: 'holdfast_head_lag_seconds{job="well",instance="n2",head="attested"}', values: '0+15x40'}
      - {series: 'holdfast_core_required{job="no-core",instance="n1"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 60s, alertname: HoldfastCoreMissing, exp_alerts: []}
      - eval_time: 75s
        alertname: HoldfastCoreMissing
        exp_alerts:
          - exp_labels: {job: missing, severity: critical}
            exp_annotations:
              summary: "the required trading core of missing does not attest: withdrawals wait"
              description: "A batch has waited 1m 15s for its attestation. Nothing unattested is anchored, so withdrawals and exit requests wait too. Bring the core back, or anchor without it: `holdfast config set core.required false`."
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastCoreMissing.md
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 9m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastCoreMissing",alertstate="firing",job="missing",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastDivergence",alertstate="firing",job="differs",layers="local_core",finding="divergent",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastHeadLagging",alertstate="firing",job="optional",head="attested",severity="warning"}', value: 1}

  - name: checks that take longer than their interval on every replica, and not on one alone
    interval: 15s
    input_series:
      - {series: 'holdfast_check_seconds{job="slow",instance="n1"}', values: '3x40'}
      - {series: 'holdfast_check_seconds{job="slow",instance="n2"}', values: '2x40'}
      - {series: 'holdfast_check_seconds{job="one",instance="n1"}', values: '3x40'}
      - {series: 'holdfast_check_seconds{job="one",instance="n2"}', values: '0.1x40'}
      - {series: 'holdfast_check_interval_seconds{job="slow",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_check_interval_seconds{job="slow",instance="n2"}', values: '1x40'}
      - {series: 'holdfast_check_interval_seconds{job="one",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_check_interval_seconds{job="one",instance="n2"}', values: '1x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastVerificationSlow",alertstate="firing"}', eval_time: 2m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastVerificationSlow",alertstate="firing"}
        eval_time: 7m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastVerificationSlow",alertstate="firing",job="slow",severity="warning"}', value: 1}

  - name: a quarantined replica, by its own word or by the cluster's record, until it is back
    interval: 15s
    input_series:
      - {series: 'holdfast_quarantined_replicas{job="holdfast-a",instance="n1"}', values: '0 1 1 1'}
      - {series: 'holdfast_quarantined_members{job="holdfast-a",instance="n1"}', values: '0 1 1 0'}
      - {series: 'holdfast_raft_voters{job="holdfast-a",instance="n1"}', values: '3 3 3 3'}
      - {series: 'holdfast_raft_voters_reachable{job="holdfast-a",instance="n1"}', values: '3 2 2 2'} # then another one is away
      - {series: 'holdfast_raft_accepting{job="holdfast-a",instance="n1"}', values: '1 1 1 1'}
      - {series: 'holdfast_quarantined{job="holdfast-b",instance="n2"}', values: '0 1 1 0'}
      - {series: 'holdfast_quarantined_replicas{job="holdfast-b",instance="n2"}', values: '0 0 0 0'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastReplicaQuarantined"}', eval_time: 0s, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastReplicaQuarantined"}
        eval_time: 30s
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastReplicaQuarantined",alertstate="firing",job="holdfast-a",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastReplicaQuarantined",alertstate="firing",job="holdfast-b",severity="critical"}', value: 1}
      - {expr: 'ALERTS{alertname="HoldfastReplicaQuarantined"}', eval_time: 45s, exp_samples: []}

  - name: each halted scope has its own alert
    interval: 15s
    input_series:
      - {series: 'holdfast_intake_halted{job="holdfast-a",instance="n1"}', values: '0 1 1 0'}
      - {series: 'holdfast_halted{job="holdfast-a",instance="n1",scope="intake"}', values: '0 1 1 0'}
      - {series: 'holdfast_halted{job="holdfast-a",instance="n1",scope="anchoring"}', values: '0 0 0 0'}
      - {series: 'holdfast_halted{job="holdfast-b",instance="n1",scope="anchoring"}', values: '0 1 1 0'}
      - {series: 'holdfast_intake_halted{job="holdfast-b",instance="n1"}', values: '0 0 0 0'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~".*Halted"}', eval_time: 0s, exp_samples: []}
      - expr: ALERTS{alertname=~".*Halted"}
        eval_time: 15s
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastIntakeHalted",alertstate="firing",job="holdfast-a",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastAnchoringHalted",alertstate="firing",job="holdfast-b",severity="critical"}', value: 1}
      - {expr: 'ALERTS{alertname=~".*Halted"}', eval_time: 45s, exp_samples: []}

  - name: a rollback is shown for a quarter of an hour; a counter that starts anew is none
    interval: 15s
    input_series:
      - {series: 'holdfast_rollbacks_total{job="holdfast",instance="n1"}', values: '0x8 1x120'}
      - {series: 'holdfast_rollbacks_total{job="holdfast",instance="n2"}', values: '0x128'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastRollback"}', eval_time: 1m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastRollback"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastRollback",alertstate="firing",job="holdfast",instance="n1",severity="warning"}', value: 1}
      - {expr: 'ALERTS{alertname="HoldfastRollback"}', eval_time: 25m, exp_samples: []}

  - name: one replica that checks is enough; none is an alert
    interval: 15s
    input_series:
      - {series: 'holdfast_checks_total{job="holdfast-a",instance="n1"}', values: '0+15x60'}
      - {series: 'holdfast_checks_total{job="holdfast-a",instance="n2"}', values: '7x60'}
      - {series: 'holdfast_checks_total{job="holdfast-b",instance="n1"}', values: '7x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastChecksStopped",alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastChecksStopped",alertstate="firing",job="holdfast-b",severity="critical"}', value: 1}

  - name: a head that stalls, at its own threshold
    interval: 15s
    input_series:
      # executed stands at 10 while batches are sealed; published moves; finalized is as far behind as L1 always is
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="executed"}', values: '10x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="executed"}', values: '0+15x80'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="published"}', values: '10+15x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="published"}', values: '1x80'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="finalized"}', values: '0x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="finalized"}', values: '0+15x80'}
      - {series: 'holdfast_anchoring{job="holdfast",instance="n1"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 90s, alertname: HoldfastHeadStalled, exp_alerts: []}
      - eval_time: 5m
        alertname: HoldfastHeadStalled
        exp_alerts:
          - exp_labels: {job: holdfast, head: executed, severity: critical}
            exp_annotations:
              summary: "the executed head of holdfast has stalled"
              description: "The oldest batch that the executed head has not reached is 5m 0s old and the head does not move. `holdfast status` shows which duty fails; HoldfastDutyFailing, HoldfastL1Stalled and HoldfastAnchoringHalted name the usual causes."
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastHeadStalled.md

  - name: anchored heads stall only where an L1 is configured
    interval: 15s
    input_series:
      - {series: 'holdfast_head_batch{job="holdfast-a",instance="n1",head="committed"}', values: '3x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast-a",instance="n1",head="committed"}', values: '0+15x80'}
      - {series: 'holdfast_anchoring{job="holdfast-a",instance="n1"}', values: '1x80'}
      - {series: 'holdfast_head_batch{job="holdfast-b",instance="n1",head="committed"}', values: '0x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast-b",instance="n1",head="committed"}', values: '0+15x80'}
      - {series: 'holdfast_anchoring{job="holdfast-b",instance="n1"}', values: '0x80'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"HoldfastHead.*",alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastHeadStalled",alertstate="firing",job="holdfast-a",head="committed",severity="critical"}', value: 1}
      - expr: ALERTS{alertname=~"HoldfastHead.*",alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastHeadLagging",alertstate="firing",job="holdfast-a",head="committed",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastHeadStalled",alertstate="firing",job="holdfast-a",head="committed",severity="critical"}', value: 1}

  - name: a head that moves too slowly lags and does not stall; a replica that is cut off says nothing about heads
    interval: 15s
    input_series:
      - {series: 'holdfast_head_batch{job="holdfast-a",instance="n1",head="executed"}', values: '0+1x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast-a",instance="n1",head="executed"}', values: '60+5x80'}
      - {series: 'holdfast_head_batch{job="holdfast-b",instance="n1",head="executed"}', values: '0+15x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast-b",instance="n1",head="executed"}', values: '1x80'}
      - {series: 'holdfast_head_batch{job="holdfast-b",instance="n2",head="executed"}', values: '0x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast-b",instance="n2",head="executed"}', values: '0+15x80'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"HoldfastHead.*",alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastHeadLagging",alertstate="firing",job="holdfast-a",head="executed",severity="warning"}', value: 1}

  - name: a replica that was cut off while nothing waited hides no alert, even if its log is of a lost cluster and longer
    interval: 1m
    input_series:
      - {series: 'holdfast_raft_applied_index{job="holdfast",instance="n1"}', values: '10+2x12'}
      - {series: 'holdfast_raft_applied_index{job="holdfast",instance="n3"}', values: '9000x12'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n1"}', values: '1x12'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n3"}', values: '0x12'}
      - {series: 'holdfast_l1_block_age_seconds{job="holdfast",instance="n1"}', values: '100x12'}
      - {series: 'holdfast_l1_block_age_seconds{job="holdfast",instance="n3"}', values: '0x12'}
      - {series: 'holdfast_core_required{job="holdfast",instance="n1"}', values: '1x12'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="sealed"}', values: '7x12'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="executed"}', values: '6x12'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="executed"}', values: '100x12'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n3",head="executed"}', values: '0x12'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="attested"}', values: '100x12'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n3",head="attested"}', values: '0x12'}
      - {series: 'holdfast_deposit_lag_seconds{job="holdfast",instance="n1"}', values: '4000x12'}
      - {series: 'holdfast_deposit_lag_seconds{job="holdfast",instance="n3"}', values: '0x12'}
      - {series: 'holdfast_exit_deadline_elapsed_ratio{job="holdfast",instance="n1"}', values: '0.5x12'}
      - {series: 'holdfast_exit_deadline_elapsed_ratio{job="holdfast",instance="n3"}', values: '0x12'}
      - {series: 'holdfast_anchor_pending_seconds{job="holdfast",instance="n1",kind="commit"}', values: '400x12'}
      - {series: 'holdfast_anchor_pending_seconds{job="holdfast",instance="n3",kind="commit"}', values: '0x12'}
      - {series: 'holdfast_open_batch_transitions{job="holdfast",instance="n1"}', values: '3x12'}
      - {series: 'holdfast_open_batch_transitions{job="holdfast",instance="n3"}', values: '0x12'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="HoldfastAnchorPending"}', value: 1}
          - {labels: '{alertname="HoldfastCoreMissing"}', value: 1}
          - {labels: '{alertname="HoldfastDepositsWaiting"}', value: 1}
          - {labels: '{alertname="HoldfastExitRequestLate"}', value: 1}
          - {labels: '{alertname="HoldfastHeadLagging"}', value: 1}
          - {labels: '{alertname="HoldfastHeadStalled"}', value: 1}
          - {labels: '{alertname="HoldfastL1Stalled"}', value: 1}
          - {labels: '{alertname="HoldfastSealStalled"}', value: 1}

  - name: without a leader, the replica that has applied the most says whether an exit request is late
    interval: 1m
    input_series:
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n1"}', values: '0x2'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n3"}', values: '0x2'}
      - {series: 'holdfast_raft_applied_index{job="holdfast",instance="n1"}', values: '10x2'}
      - {series: 'holdfast_raft_applied_index{job="holdfast",instance="n3"}', values: '9x2'}
      - {series: 'holdfast_exit_deadline_elapsed_ratio{job="holdfast",instance="n1"}', values: '0.5x2'}
      - {series: 'holdfast_exit_deadline_elapsed_ratio{job="holdfast",instance="n3"}', values: '0x2'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="HoldfastExitRequestLate",alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{}', value: 1}]

  - name: intake that stays slowed, not a moment of it
    interval: 15s
    input_series:
      - {series: 'holdfast_intake_slowed{job="holdfast-a",instance="n1"}', values: '0x40'}
      - {series: 'holdfast_intake_slowed{job="holdfast-a",instance="n2"}', values: '0 0 1x40'}
      - {series: 'holdfast_intake_slowed{job="holdfast-b",instance="n1"}', values: '1 1 1 1 0 1 1 1 1 0 1 1 1 1 0 1 1 1 1 0'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastIntakeSlowed",alertstate="firing"}', eval_time: 2m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastIntakeSlowed",alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastIntakeSlowed",alertstate="firing",job="holdfast-a",severity="warning"}', value: 1}

  - name: a backlog warns before it is full, and memory is watched where it has a limit
    interval: 15s
    input_series:
      - {series: 'holdfast_backlog_fill{job="calm",instance="n1"}', values: '0.49x40'}
      - {series: 'holdfast_backlog_fill{job="filling",instance="n1"}', values: '0.5x40'}
      - {series: 'holdfast_backlog_fill{job="full",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_backlog_fill{job="full",instance="n2"}', values: '0.9x40'}
      - {series: 'holdfast_memory_live_bytes{job="calm",instance="n1"}', values: '75x40'}
      - {series: 'holdfast_memory_limit_bytes{job="calm",instance="n1"}', values: '100x40'}
      - {series: 'holdfast_memory_live_bytes{job="full",instance="n1"}', values: '76x40'}
      - {series: 'holdfast_memory_limit_bytes{job="full",instance="n1"}', values: '100x40'}
      - {series: 'holdfast_memory_live_bytes{job="full",instance="n2"}', values: '76x40'}
      - {series: 'holdfast_memory_limit_bytes{job="full",instance="n2"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"HoldfastBacklog.*|HoldfastMemoryHigh",alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastBacklogFilling",alertstate="firing",job="filling",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastBacklogFull",alertstate="firing",job="full",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastMemoryHigh",alertstate="firing",job="full",instance="n1",severity="warning"}', value: 1}

  - name: a duty that fails on the leader, not what a former leader remembers
    interval: 15s
    input_series:
      - {series: 'holdfast_duty_failures{job="holdfast",instance="n1",duty="anchor"}', values: '9x20'}
      - {series: 'holdfast_duty_failures{job="holdfast",instance="n1",duty="follow"}', values: '2x20'}
      - {series: 'holdfast_duty_failures{job="holdfast",instance="n2",duty="publish"}', values: '9x20'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n2"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 30s, alertname: HoldfastDutyFailing, exp_alerts: []}
      - eval_time: 2m
        alertname: HoldfastDutyFailing
        exp_alerts:
          - exp_labels: {job: holdfast, instance: n1, duty: anchor, severity: warning}
            exp_annotations:
              summary: "duty anchor on n1 failed 9 times in a row"
              description: "The leader cannot anchor. It retries without limit, so nothing is lost, but the head behind this duty stalls. The error is in its log."
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastDutyFailing.md

  - name: an election is no alert, a missing leader is
    interval: 5s
    input_series:
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n1"}', values: '1 1 0 0 0 0 0 0 0 0'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n2"}', values: '0 0 0 1 1 0 0 0 0 0'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastNoLeader",alertstate="firing"}', eval_time: 30s, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastNoLeader",alertstate="firing"}
        eval_time: 45s
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNoLeader",alertstate="firing",job="holdfast",severity="critical"}', value: 1}

  - name: quorum at risk with 2 of 3 and 3 of 5, not with 4 of 5, a single node, or by a follower's word
    interval: 15s
    input_series:
      - {series: 'holdfast_raft_voters{job="three",instance="n1"}', values: '3x20'}
      - {series: 'holdfast_raft_voters_reachable{job="three",instance="n1"}', values: '3 3 2x20'}
      - {series: 'holdfast_raft_accepting{job="three",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_voters{job="three",instance="n2"}', values: '3x20'}
      - {series: 'holdfast_raft_voters_reachable{job="three",instance="n2"}', values: '1x20'}
      - {series: 'holdfast_raft_accepting{job="three",instance="n2"}', values: '0x20'}
      - {series: 'holdfast_raft_voters{job="five-4",instance="n1"}', values: '5x20'}
      - {series: 'holdfast_raft_voters_reachable{job="five-4",instance="n1"}', values: '4x20'}
      - {series: 'holdfast_raft_accepting{job="five-4",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_voters{job="five-3",instance="n1"}', values: '5x20'}
      - {series: 'holdfast_raft_voters_reachable{job="five-3",instance="n1"}', values: '3x20'}
      - {series: 'holdfast_raft_accepting{job="five-3",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_voters{job="single",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_voters_reachable{job="single",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_accepting{job="single",instance="n1"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastQuorumAtRisk",alertstate="firing"}', eval_time: 15s, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastQuorumAtRisk",alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastQuorumAtRisk",alertstate="firing",job="five-3",instance="n1",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastQuorumAtRisk",alertstate="firing",job="three",instance="n1",severity="critical"}', value: 1}

  - name: a replica that is gone, not another program
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast",instance="n1"}', values: '1 1 0 0 0 0 0'}
      - {series: 'up{job="holdfast",instance="n2"}', values: '1 1 0 1 1 1 1'}
      - {series: 'up{job="other",instance="x"}', values: '0x7'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastReplicaDown",alertstate="firing"}
        eval_time: 75s
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastReplicaDown",alertstate="firing",job="holdfast",instance="n1",severity="warning"}', value: 1}

  - name: a cluster that is down is critical whatever its job is called; one that lost a replica is not
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast-never-started",instance="n1"}', values: '0x20'}
      - {series: 'up{job="pods-never-started",instance="n1",container="holdfast"}', values: '0x20'}
      - {series: 'up{job="died",instance="n1"}', values: '1 1 0x18'}
      - {series: 'holdfast_raft_accepting{job="died",instance="n1"}', values: '1 1 stale'}
      - {series: 'up{job="vanished",instance="n1"}', values: '1 1 stale'}
      - {series: 'holdfast_raft_accepting{job="vanished",instance="n1"}', values: '1 1 stale'}
      - {series: 'up{job="book",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_accepting{job="book",instance="n1"}', values: '1x20'}
      - {series: 'up{job="book",instance="n2"}', values: '1 1 0x18'}
      - {series: 'holdfast_raft_accepting{job="book",instance="n2"}', values: '0 0 stale'}
      - {series: 'up{job="holdfast-watcher",instance="w"}', values: '0x20'}
      - {series: 'up{job="other",instance="x"}', values: '0x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastClusterDown",alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastClusterDown",alertstate="firing",job="holdfast-never-started",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastClusterDown",alertstate="firing",job="pods-never-started",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastClusterDown",alertstate="firing",job="died",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastClusterDown",alertstate="firing",job="vanished",severity="critical"}', value: 1}
      - expr: ALERTS{alertname="HoldfastReplicaDown",alertstate="firing",job="book"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastReplicaDown",alertstate="firing",job="book",instance="n2",severity="warning"}', value: 1}

  - name: a Prometheus that has found no replica says so, until it finds one
    interval: 15s
    input_series:
      - {series: 'up{job="other",instance="x"}', values: '1x20'}
      - {series: 'holdfast_records{job="book",instance="n1"}', values: '_x8 0x12'}
    alert_rule_test:
      - eval_time: 1m
        alertname: HoldfastClusterDown
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "no replica of Holdfast answers"
              description: "Prometheus gets no metrics from any replica, so no other alert can fire. Either the cluster is down, or Prometheus cannot reach it. `holdfast status` tells which."
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastClusterDown.md
      - {eval_time: 3m, alertname: HoldfastClusterDown, exp_alerts: []}

  - name: a replica far behind, by the leader's word
    interval: 15s
    input_series:
      - {series: 'holdfast_raft_peer_lag_entries{job="holdfast",instance="n1",peer="node2"}', values: '9000x20'}
      - {series: 'holdfast_raft_peer_lag_entries{job="holdfast",instance="n1",peer="node3"}', values: '90x20'}
      - {series: 'holdfast_raft_peer_lag_entries{job="holdfast",instance="n3",peer="node1"}', values: '9000x20'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n1"}', values: '1x20'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n3"}', values: '0x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastReplicaBehind",alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastReplicaBehind",alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastReplicaBehind",alertstate="firing",job="holdfast",peer="node2",severity="warning"}', value: 1}

  - name: a duty that hangs in a step, not one whose steps end
    interval: 15s
    input_series:
      - {series: 'holdfast_duty_step_seconds{job="holdfast",instance="n1",duty="anchor"}', values: '0+15x100'}
      - {series: 'holdfast_duty_step_seconds{job="holdfast",instance="n1",duty="seal"}', values: '0.01x100'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastDutyHangs",alertstate="firing"}', eval_time: 15m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastDutyHangs",alertstate="firing"}
        eval_time: 18m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastDutyHangs",alertstate="firing",duty="anchor",instance="n1",job="holdfast",severity="warning"}', value: 1}

  - name: a disk that is full, fills or is slow; not one that has space, shrinks slowly or was slow once
    interval: 15s
    input_series:
      - {series: 'holdfast_disk_refusing{job="holdfast",instance="full"}', values: '1x2000'}
      - {series: 'holdfast_disk_refusing{job="holdfast",instance="short"}', values: '0 1 0x2000'}
      - {series: 'holdfast_disk_reserve_bytes{job="holdfast",instance="low"}', values: '256x2000'}
      - {series: 'holdfast_disk_free_bytes{job="holdfast",instance="low"}', values: '500x2000'}
      - {series: 'holdfast_disk_reserve_bytes{job="holdfast",instance="fills"}', values: '256x2000'}
      - {series: 'holdfast_disk_free_bytes{job="holdfast",instance="fills"}', values: '10000-2x2000'}
      - {series: 'holdfast_disk_reserve_bytes{job="holdfast",instance="roomy"}', values: '256x2000'}
      - {series: 'holdfast_disk_free_bytes{job="holdfast",instance="roomy"}', values: '100000-1x2000'}
      - {series: 'holdfast_raft_log_write_slowest_seconds{job="holdfast",instance="slow"}', values: '0.7x2000'}
      - {series: 'holdfast_raft_log_write_slowest_seconds{job="holdfast",instance="once"}', values: '0.7 0.01x2000'}
      - {series: 'holdfast_raft_commit_stalled_seconds{job="holdfast",instance="stalls"}', values: '0+15x2000'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastDiskFull",alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastDiskFull",alertstate="firing",instance="full",job="holdfast",severity="critical"}', value: 1}
      - expr: ALERTS{alertname="HoldfastDiskFilling",alertstate="firing"}
        eval_time: 7h
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastDiskFilling",alertstate="firing",instance="low",job="holdfast",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastDiskFilling",alertstate="firing",instance="fills",job="holdfast",severity="warning"}', value: 1}
      - expr: ALERTS{alertname="HoldfastDiskSlow",alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastDiskSlow",alertstate="firing",instance="slow",job="holdfast",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastDiskSlow",alertstate="firing",instance="stalls",job="holdfast",severity="warning"}', value: 1}

  - name: a cluster that commits nothing, or lacks a voter; not one whose next leader commits
    interval: 15s
    input_series:
      - {series: 'holdfast_raft_commit_stalled_seconds{job="stalls",instance="n1"}', values: '9 0 9 0 9 0'}
      - {series: 'holdfast_raft_commit_stalled_seconds{job="stalls",instance="n2"}', values: '0 9 0 9 0 9'}
      - {series: 'holdfast_raft_commit_stalled_seconds{job="once",instance="n1"}', values: '9 0x5'}
      - {series: 'holdfast_raft_voters{job="four",instance="n1"}', values: '4x80'}
      - {series: 'holdfast_raft_accepting{job="four",instance="n1"}', values: '1x80'}
      - {series: 'holdfast_raft_voters{job="five",instance="n1"}', values: '4x20 5x60'}
      - {series: 'holdfast_raft_accepting{job="five",instance="n1"}', values: '1x80'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastNothingCommitted",alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNothingCommitted",alertstate="firing",job="stalls",severity="critical"}', value: 1}
      - expr: ALERTS{alertname="HoldfastVoterMissing",alertstate="firing"}
        eval_time: 16m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastVoterMissing",alertstate="firing",instance="n1",job="four",severity="warning"}', value: 1}

  - name: an L1 that stalls or was never seen; not one replica that is behind, and not where none is configured
    interval: 15s
    input_series:
      - {series: 'holdfast_l1_block_age_seconds{job="stands",instance="n1"}', values: '0+15x40'}
      - {series: 'holdfast_l1_block_age_seconds{job="runs",instance="n1"}', values: '3x40'}
      - {series: 'holdfast_l1_block_age_seconds{job="runs",instance="n2"}', values: '900x40'}
      - {series: 'holdfast_l1_block{job="never",instance="n1",level="latest"}', values: '0x40'}
      - {series: 'holdfast_anchoring{job="never",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_l1_block{job="none",instance="n1",level="latest"}', values: '0x40'}
      - {series: 'holdfast_anchoring{job="none",instance="n1"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastL1Stalled",alertstate="firing",job="stands"}', eval_time: 2m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastL1Stalled",alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastL1Stalled",alertstate="firing",job="never",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastL1Stalled",alertstate="firing",job="stands",severity="warning"}', value: 1}

  - name: an anchor that waits, not a row of anchors that each land
    interval: 15s
    input_series:
      - {series: 'holdfast_anchor_pending_seconds{job="holdfast",instance="n1",kind="commit"}', values: '0+15x40'}
      - {series: 'holdfast_anchor_pending_seconds{job="holdfast",instance="n1",kind="verify"}', values: '0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15 0 15'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastAnchorPending",alertstate="firing"}', eval_time: 5m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastAnchorPending",alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastAnchorPending",alertstate="firing",job="holdfast",kind="commit",severity="warning"}', value: 1}

  - name: a chain that is another one, an account that runs dry, a budget that is nearly spent
    interval: 15s
    input_series:
      - {series: 'holdfast_l1_another_chain{job="holdfast",instance="n1"}', values: '0x4 1x80'}
      - {series: 'holdfast_l1_funds_seconds{job="holdfast",instance="n1",kind="commit"}', values: '561600x90'}
      - {series: 'holdfast_l1_funds_seconds{job="holdfast",instance="n1",kind="verify"}', values: '2592000x90'}
      - {series: 'holdfast_l1_spent_ether{job="holdfast",instance="n1",kind="commit"}', values: '0.5x90'}
      - {series: 'holdfast_l1_spent_ether{job="holdfast",instance="n1",kind="verify"}', values: '0.4x90'}
      - {series: 'holdfast_l1_budget_ether{job="holdfast",instance="n1"}', values: '1x90'}
      - {series: 'holdfast_l1_spent_ether{job="thrifty",instance="n1",kind="commit"}', values: '0.5x90'}
      - {series: 'holdfast_l1_budget_ether{job="thrifty",instance="n1"}', values: '1x90'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"HoldfastL1(AnotherChain|FundsLow|BudgetLow)",alertstate="firing"}', eval_time: 30s, exp_samples: []}
      - expr: ALERTS{alertname=~"HoldfastL1(AnotherChain|FundsLow|BudgetLow)",alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastL1AnotherChain",alertstate="firing",job="holdfast",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastL1FundsLow",alertstate="firing",job="holdfast",kind="commit",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastL1BudgetLow",alertstate="firing",job="holdfast",severity="warning"}', value: 1}

  - name: batches that one provider alone still has, not one that is archived again at once
    interval: 15s
    input_series:
      - {series: 'holdfast_da_single_copy_batches{job="holdfast",instance="n1"}', values: '0x8 3x80'}
      - {series: 'holdfast_da_single_copy_batches{job="holdfast",instance="n2"}', values: '0x88'}
      - {series: 'holdfast_da_single_copy_batches{job="heals",instance="n1"}', values: '0x8 1x10 0x70'}
      - {series: 'holdfast_da_single_copy_batches{job="one provider",instance="n1"}', values: '9x88'}
      - {series: 'holdfast_da_archive_only{job="one provider",instance="n1"}', values: '1x88'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastSingleCopy",alertstate="firing"}', eval_time: 11m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastSingleCopy",alertstate="firing"}
        eval_time: 14m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastSingleCopy",alertstate="firing",job="holdfast",severity="warning"}', value: 1}

  - name: a checkpoint that is overdue, not the old one of an idle cluster
    interval: 1m
    input_series:
      - {series: 'holdfast_checkpoint_age_seconds{job="holdfast",instance="n1"}', values: '3600+60x40'}
      - {series: 'holdfast_checkpoint_due{job="holdfast",instance="n1"}', values: '1x40'}
      - {series: 'holdfast_checkpoint_age_seconds{job="idle",instance="n1"}', values: '90000+60x40'}
      - {series: 'holdfast_checkpoint_due{job="idle",instance="n1"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastCheckpointOld",alertstate="firing"}', eval_time: 29m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastCheckpointOld",alertstate="firing"}
        eval_time: 32m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastCheckpointOld",alertstate="firing",job="holdfast",severity="warning"}', value: 1}

  - name: no backup for two days
    interval: 1m
    input_series:
      - {series: 'holdfast_backup_age_seconds{job="holdfast",instance="n1"}', values: '172800+60x10'}
      - {series: 'holdfast_backup_age_seconds{job="daily",instance="n1"}', values: '86400+60x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastBackupOld",alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastBackupOld",alertstate="firing",job="holdfast",severity="warning"}', value: 1}

  - name: a healthy cluster is silent
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast",instance="n1"}', values: '1x80'}
      - {series: 'holdfast_verdict{job="holdfast",instance="n1",layers="local_l1",finding="divergent"}', values: '0x80'}
      - {series: 'holdfast_verdict{job="holdfast",instance="n1",layers="local_l1",finding="lagging"}', values: '1x80'}
      - {series: 'holdfast_quarantined{job="holdfast",instance="n1"}', values: '0x80'}
      - {series: 'holdfast_quarantined_members{job="holdfast",instance="n1"}', values: '0x80'}
      - {series: 'holdfast_intake_halted{job="holdfast",instance="n1"}', values: '0x80'}
      - {series: 'holdfast_halted{job="holdfast",instance="n1",scope="anchoring"}', values: '0x80'}
      - {series: 'holdfast_rollbacks_total{job="holdfast",instance="n1"}', values: '0x80'}
      - {series: 'holdfast_checks_total{job="holdfast",instance="n1"}', values: '0+15x80'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="executed"}', values: '0+15x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="executed"}', values: '1x80'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="committed"}', values: '0+15x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="committed"}', values: '24x80'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="finalized"}', values: '0+15x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="finalized"}', values: '900x80'}
      - {series: 'holdfast_duty_failures{job="holdfast",instance="n1",duty="anchor"}', values: '0 1 2 0x77'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n1"}', values: '1x80'}
      - {series: 'holdfast_raft_voters{job="holdfast",instance="n1"}', values: '3x80'}
      - {series: 'holdfast_raft_voters_reachable{job="holdfast",instance="n1"}', values: '3x80'}
      - {series: 'holdfast_raft_peer_lag_entries{job="holdfast",instance="n1",peer="node2"}', values: '3x80'}
      - {series: 'holdfast_anchoring{job="holdfast",instance="n1"}', values: '1x80'}
      - {series: 'holdfast_l1_block{job="holdfast",instance="n1",level="latest"}', values: '100+1x80'}
      - {series: 'holdfast_l1_block_age_seconds{job="holdfast",instance="n1"}', values: '12x80'}
      - {series: 'holdfast_anchor_pending_seconds{job="holdfast",instance="n1",kind="commit"}', values: '20x80'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 1m, exp_samples: []}
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}

  - name: idle batches do not age, so an idle cluster is silent
    interval: 15s
    input_series:
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="executed"}', values: '10x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="executed"}', values: '0x80'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="committed"}', values: '10x80'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="committed"}', values: '0x80'}
      - {series: 'holdfast_anchoring{job="holdfast",instance="n1"}', values: '1x80'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}

  - name: an exit request at a tenth of its deadline on every replica, until the contract is frozen
    interval: 1m
    input_series:
      - {series: 'holdfast_exit_deadline_elapsed_ratio{job="a",instance="n1"}', values: '0.09 0.1 1.5'}
      - {series: 'holdfast_exit_deadline_elapsed_ratio{job="a",instance="n2"}', values: '0.5 0.5 1.5'}
      - {series: 'holdfast_contract_frozen{job="a",instance="n1"}', values: '0 0 1'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 0m, exp_samples: []}
      - expr: ALERTS
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastExitRequestLate",alertstate="firing",job="a",severity="critical"}', value: 1}
      - expr: ALERTS
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastContractFrozen",alertstate="firing",job="a",severity="critical"}', value: 1}

  - name: a deposit that waits for more than an hour on every replica, not one that waits for finality
    interval: 1m
    input_series:
      - {series: 'holdfast_deposit_lag_seconds{job="holdfast-a",instance="n1"}', values: '0+60x90'}
      - {series: 'holdfast_deposit_lag_seconds{job="holdfast-a",instance="n2"}', values: '0+60x90'}
      - {series: 'holdfast_deposit_lag_seconds{job="holdfast-b",instance="n1"}', values: '0+90x90'}
      - {series: 'holdfast_deposit_lag_seconds{job="holdfast-b",instance="n2"}', values: '900x90'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastDepositsWaiting"}', eval_time: 60m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastDepositsWaiting",alertstate="firing"}
        eval_time: 65m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastDepositsWaiting",alertstate="firing",job="holdfast-a",severity="warning"}', value: 1}

  - name: a batch that waits for its proof for two hours, and not that the proven head waits for it
    interval: 1m
    input_series:
      - {series: 'holdfast_proof_queue_age_seconds{job="holdfast-a",instance="n1"}', values: '0+60x130'}
      - {series: 'holdfast_proof_queue_age_seconds{job="holdfast-a",instance="n2"}', values: '0x130'}
      - {series: 'holdfast_proof_queue_age_seconds{job="holdfast-b",instance="n1"}', values: '3000x130'}
      - {series: 'holdfast_proof_policy{job="holdfast-b",instance="n1",policy="sp1"}', values: '1x130'}
      - {series: 'holdfast_proof_queue_batches{job="holdfast-b",instance="n1"}', values: '5x130'}
      - {series: 'holdfast_proof_queue_batches{job="holdfast-b",instance="n2"}', values: '0x130'}
      - {series: 'holdfast_head_batch{job="holdfast-b",instance="n1",head="proven"}', values: '7x130'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast-b",instance="n1",head="proven"}', values: '3000x130'}
      - {series: 'holdfast_anchoring{job="holdfast-b",instance="n1"}', values: '1x130'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 119m, exp_samples: []}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 125m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastProofsWaiting",alertstate="firing",job="holdfast-a",severity="warning"}', value: 1}

  - name: the production pace is quiet, with one batch whose proof takes 100 minutes; a commit or a verification that never lands is not
    interval: 1m
    input_series:
      # committed after 6 minutes, its range closed after 16, proved after 116, verified after 119, final after 139
      - {series: 'holdfast_anchoring{job="quiet",instance="n1"}', values: '1x180'}
      - {series: 'holdfast_proof_policy{job="quiet",instance="n1",policy="sp1"}', values: '1x180'}
      - {series: 'holdfast_proof_queue_batches{job="quiet",instance="n1"}', values: '0x16 1x99 0x63'}
      - {series: 'holdfast_head_lag_seconds{job="quiet",instance="n1",head="committed"}', values: '0+60x6 0x173'}
      - {series: 'holdfast_head_batch{job="quiet",instance="n1",head="committed"}', values: '0x6 1x173'}
      - {series: 'holdfast_head_lag_seconds{job="quiet",instance="n1",head="proven"}', values: '0+60x119 0x60'}
      - {series: 'holdfast_head_batch{job="quiet",instance="n1",head="proven"}', values: '0x119 1x60'}
      - {series: 'holdfast_head_lag_seconds{job="quiet",instance="n1",head="finalized"}', values: '0+60x139 0x40'}
      - {series: 'holdfast_head_batch{job="quiet",instance="n1",head="finalized"}', values: '0x139 1x40'}
      - {series: 'holdfast_anchoring{job="no-commit",instance="n1"}', values: '1x180'}
      - {series: 'holdfast_proof_policy{job="no-commit",instance="n1",policy="sp1"}', values: '1x180'}
      - {series: 'holdfast_proof_queue_batches{job="no-commit",instance="n1"}', values: '0x180'}
      - {series: 'holdfast_head_lag_seconds{job="no-commit",instance="n1",head="committed"}', values: '0+60x180'}
      - {series: 'holdfast_head_batch{job="no-commit",instance="n1",head="committed"}', values: '0x180'}
      - {series: 'holdfast_anchoring{job="no-verification",instance="n1"}', values: '1x180'}
      - {series: 'holdfast_proof_policy{job="no-verification",instance="n1",policy="sp1"}', values: '1x180'}
      - {series: 'holdfast_proof_queue_batches{job="no-verification",instance="n1"}', values: '0x16 1x9 0x153'}
      - {series: 'holdfast_head_lag_seconds{job="no-verification",instance="n1",head="proven"}', values: '0+60x180'}
      - {series: 'holdfast_head_batch{job="no-verification",instance="n1",head="proven"}', values: '0x180'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{job="quiet"}[3h])', eval_time: 3h, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastHeadStalled",alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastHeadStalled",alertstate="firing",head="committed",job="no-commit",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastHeadStalled",alertstate="firing",head="proven",job="no-verification",severity="critical"}', value: 1}

  - name: the proven head stalls, and no batch waits for a prover
    interval: 1m
    input_series:
      - {series: 'holdfast_proof_queue_batches{job="holdfast",instance="n1"}', values: '0x30'}
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="proven"}', values: '7x30'}
      - {series: 'holdfast_head_lag_seconds{job="holdfast",instance="n1",head="proven"}', values: '300x30'}
      - {series: 'holdfast_anchoring{job="holdfast",instance="n1"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastHeadStalled",alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastHeadStalled",alertstate="firing",head="proven",job="holdfast",severity="critical"}', value: 1}

  - name: a job that is overdue, and one that has failed three times; two failures are too few
    interval: 1m
    input_series:
      - {series: 'holdfast_proof_jobs_overdue{job="holdfast-a",instance="n1"}', values: '0x4 1x5'}
      - {series: 'holdfast_proof_job_failures{job="holdfast-b",instance="n1"}', values: '0x4 3x5'}
      - {series: 'holdfast_proof_job_failures{job="holdfast-c",instance="n1"}', values: '2x10'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 4m, exp_samples: []}
      - expr: ALERTS
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastProofStuck",alertstate="firing",job="holdfast-a",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastProofStuck",alertstate="firing",job="holdfast-b",severity="warning"}', value: 1}

  - name: a prover whose proofs are refused; one wrong proof is none
    interval: 1m
    input_series:
      - {series: 'holdfast_proof_leases_total{job="holdfast-a",instance="n1",outcome="invalid"}', values: '0+1x40'}
      - {series: 'holdfast_proof_leases_total{job="holdfast-b",instance="n1",outcome="malformed"}', values: '0x5 1x35'}
      - {series: 'holdfast_proof_leases_total{job="holdfast-b",instance="n1",outcome="recorded"}', values: '0+10x40'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 2m, exp_samples: []}
      - expr: ALERTS
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastProofsRefused",alertstate="firing",job="holdfast-a",severity="warning"}', value: 1}

  - name: a certificate that runs out, and new files that are of no use for longer than a replacement takes
    interval: 1m
    input_series:
      - {series: 'holdfast_tls_certificate_expires_seconds{job="holdfast",instance="n1"}', values: '1209900-60x30'}
      - {series: 'holdfast_tls_certificate_expires_seconds{job="holdfast",instance="n2"}', values: '7776000-60x30'}
      - {series: 'holdfast_tls_reload_failing{job="holdfast",instance="n1"}', values: '0x30'}
      - {series: 'holdfast_tls_reload_failing{job="holdfast",instance="n2"}', values: '0x4 1 0x4 1x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 4m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastCertificateExpiring",alertstate="firing",job="holdfast",instance="n1",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastCertificateReloadFailing",alertstate="firing",job="holdfast",instance="n2",severity="warning"}', value: 1}

  - name: an authority and a client's certificate that run out before the replica's
    interval: 1m
    input_series:
      - {series: 'holdfast_tls_certificate_expires_seconds{job="holdfast",instance="n1"}', values: '7776000x10'}
      - {series: 'holdfast_tls_authority_expires_seconds{job="holdfast",instance="n1"}', values: '86400x10'}
      - {series: 'holdfast_tls_clients_expire_seconds{job="holdfast",instance="n1"}', values: '86400x10'}
      - {series: 'holdfast_tls_authority_expires_seconds{job="holdfast",instance="n2"}', values: '1300000x10'}
      - {series: 'holdfast_tls_clients_expire_seconds{job="holdfast",instance="n2"}', values: '1300000x10'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastCertificateExpiring",alertstate="firing",job="holdfast",instance="n1",of="authority",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastCertificateExpiring",alertstate="firing",job="holdfast",instance="n1",of="client",severity="warning"}', value: 1}

  - name: provers that are silent, where proofs are needed
    interval: 1m
    input_series:
      - {series: 'holdfast_proof_prover_silence_seconds{job="a",instance="n1"}', values: '0+60x10'}
      - {series: 'holdfast_proof_policy{job="a",instance="n1",policy="sp1"}', values: '1x10'}
      - {series: 'holdfast_proof_prover_silence_seconds{job="b",instance="n1"}', values: '0+60x10'}
      - {series: 'holdfast_proof_policy{job="b",instance="n1",policy="execution"}', values: '1x10'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 5m, exp_samples: []}
      - expr: ALERTS
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNoProver",alertstate="firing",job="a",severity="warning"}', value: 1}

  - name: blobs that expire within a week, and one replica that could not read the newest checkpoint
    interval: 1m
    input_series:
      - {series: 'holdfast_rebuild_left_seconds{job="a",instance="n1"}', values: '605100-60x60'}
      - {series: 'holdfast_rebuild_left_seconds{job="b",instance="n1"}', values: '0x60'}
      - {series: 'holdfast_rebuild_left_seconds{job="b",instance="n2"}', values: '1500000x60'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 5m, exp_samples: []}
      - expr: ALERTS
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastRebuildAtRisk",alertstate="firing",job="a",severity="warning"}', value: 1}

  - name: a clock that is ahead, one that is behind for a moment, and a log whose time is ahead
    interval: 15s
    input_series:
      - {series: 'holdfast_clock_skew_seconds{job="holdfast",instance="ahead"}', values: '3600x20'}
      - {series: 'holdfast_clock_skew_seconds{job="holdfast",instance="jumped"}', values: '0x4 -30x1 0x20'}
      - {series: 'holdfast_clock_skew_seconds{job="holdfast",instance="leader"}', values: '0x20'}
      - {series: 'holdfast_log_time_lead_seconds{job="holdfast",instance="leader"}', values: '1800x20'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="leader"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 30s, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastClockSkewed",alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastClockSkewed",alertstate="firing",instance="ahead",job="holdfast",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastClockSkewed",alertstate="firing",instance="leader",job="holdfast",severity="warning"}', value: 1}

  - name: nothing is sealed while orders come in; not where nothing waits, nor without a leader
    interval: 1m
    input_series:
      - {series: 'holdfast_head_batch{job="stands",instance="n1",head="sealed"}', values: '7x30'}
      - {series: 'holdfast_open_batch_transitions{job="stands",instance="n1"}', values: '5+5x30'}
      - {series: 'holdfast_raft_accepting{job="stands",instance="n1"}', values: '1x30'}
      - {series: 'holdfast_head_batch{job="idle",instance="n1",head="sealed"}', values: '7x30'}
      - {series: 'holdfast_open_batch_transitions{job="idle",instance="n1"}', values: '0x30'}
      - {series: 'holdfast_raft_accepting{job="idle",instance="n1"}', values: '1x30'}
      - {series: 'holdfast_head_batch{job="busy",instance="n1",head="sealed"}', values: '7+9x30'}
      - {series: 'holdfast_open_batch_transitions{job="busy",instance="n1"}', values: '5x30'}
      - {series: 'holdfast_raft_accepting{job="busy",instance="n1"}', values: '1x30'}
      - {series: 'holdfast_head_batch{job="halts",instance="n1",head="sealed"}', values: '7x30'}
      - {series: 'holdfast_open_batch_transitions{job="halts",instance="n1"}', values: '5x30'}
      - {series: 'holdfast_raft_accepting{job="halts",instance="n1"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastSealStalled",alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastSealStalled",alertstate="firing",job="stands",severity="critical"}', value: 1}

  - name: sessions, the fee cap and the keys; each next to a healthy cluster
    interval: 1m
    input_series:
      - {series: 'holdfast_sessions{job="full",instance="n1"}', values: '60000x30'}
      - {series: 'holdfast_sessions_limit{job="full",instance="n1"}', values: '65536x30'}
      - {series: 'holdfast_sessions{job="well",instance="n1"}', values: '50000x30'}
      - {series: 'holdfast_sessions_limit{job="well",instance="n1"}', values: '65536x30'}
      - {series: 'holdfast_records{job="full",instance="n1"}', values: '801x30'}
      - {series: 'holdfast_records_limit{job="full",instance="n1"}', values: '1000x30'}
      - {series: 'holdfast_records{job="well",instance="n1"}', values: '800x30'}
      - {series: 'holdfast_records_limit{job="well",instance="n1"}', values: '1000x30'}
      - {series: 'holdfast_l1_base_fee_gwei{job="dear",instance="n1"}', values: '500x30'}
      - {series: 'holdfast_l1_max_fee_gwei{job="dear",instance="n1"}', values: '500x30'}
      - {series: 'holdfast_l1_base_fee_gwei{job="well",instance="n1"}', values: '499x30'}
      - {series: 'holdfast_l1_bid_capped{job="blobs",instance="n1"}', values: '1x30'}
      - {series: 'holdfast_l1_bid_capped{job="well",instance="n1"}', values: '0x30'}
      - {series: 'holdfast_l1_max_fee_gwei{job="well",instance="n1"}', values: '500x30'}
      - {series: 'holdfast_l1_transactions_total{job="stolen",instance="n1",outcome="foreign_nonce"}', values: '0x5 1x25'}
      - {series: 'holdfast_l1_transactions_total{job="well",instance="n1",outcome="foreign_nonce"}', values: '1x30'}
      - {series: 'holdfast_l1_transactions_total{job="well",instance="n1",outcome="sent"}', values: '0+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"HoldfastSessionsFull|HoldfastStateFilling|HoldfastL1FeeCapReached|HoldfastL1KeyUsedElsewhere",alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastSessionsFull",alertstate="firing",job="full",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastStateFilling",alertstate="firing",job="full",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastL1FeeCapReached",alertstate="firing",job="dear",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastL1FeeCapReached",alertstate="firing",job="blobs",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastL1KeyUsedElsewhere",alertstate="firing",job="stolen",severity="critical"}', value: 1}

  - name: a replica that has just started says nothing about the pace of its disk, and a lost quorum is no next loss
    interval: 1m
    input_series:
      - {series: 'holdfast_disk_free_bytes{job="holdfast",instance="young"}', values: '100000-900x90'}
      - {series: 'holdfast_disk_reserve_bytes{job="holdfast",instance="young"}', values: '1000x90'}
      - {series: 'holdfast_raft_voters{job="lost",instance="n1"}', values: '3x90'}
      - {series: 'holdfast_raft_voters_reachable{job="lost",instance="n1"}', values: '1x90'}
      - {series: 'holdfast_raft_accepting{job="lost",instance="n1"}', values: '1x90'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"HoldfastDiskFilling|HoldfastQuorumAtRisk"}', eval_time: 80m, exp_samples: []}

  - name: an archive that is full or fills; not one that has space, nor one that was watched for minutes
    interval: 1m
    input_series:
      - {series: 'holdfast_archive_free_bytes{job="full",instance="n1"}', values: '0x200'}
      - {series: 'holdfast_disk_reserve_bytes{job="full",instance="n1"}', values: '256x200'}
      - {series: 'holdfast_archive_free_bytes{job="fills",instance="n1"}', values: '10000-10x200'}
      - {series: 'holdfast_disk_reserve_bytes{job="fills",instance="n1"}', values: '256x200'}
      - {series: 'holdfast_archive_free_bytes{job="roomy",instance="n1"}', values: '10000-1x200'}
      - {series: 'holdfast_disk_reserve_bytes{job="roomy",instance="n1"}', values: '256x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastArchiveFilling",alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastArchiveFilling",alertstate="firing",job="full",severity="warning"}', value: 1}
      - expr: ALERTS{alertname="HoldfastArchiveFilling",alertstate="firing"}
        eval_time: 3h
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastArchiveFilling",alertstate="firing",job="full",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastArchiveFilling",alertstate="firing",job="fills",severity="warning"}', value: 1}

  - name: an archive with room but few inodes
    interval: 1m
    input_series:
      - {series: 'holdfast_archive_free_bytes{job="few",instance="n1"}', values: '10000x20'}
      - {series: 'holdfast_archive_inodes{job="few",instance="n1"}', values: '100x20'}
      - {series: 'holdfast_archive_free_inodes{job="few",instance="n1"}', values: '11x10 8x10'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastArchiveFilling"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="HoldfastArchiveFilling",alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastArchiveFilling",alertstate="firing",job="few",severity="warning"}', value: 1}

  - name: an account that is empty and so spends nothing; not a small one whose pace is known, nor an idle one with funds
    interval: 1m
    input_series:
      - {series: 'holdfast_l1_max_fee_gwei{job="empty",instance="n1"}', values: '200x20'}
      - {series: 'holdfast_l1_balance_ether{job="empty",instance="n1",kind="commit"}', values: '0.0001x20'}
      - {series: 'holdfast_l1_spent_ether{job="empty",instance="n1",kind="commit"}', values: '0x20'}
      - {series: 'holdfast_l1_balance_ether{job="empty",instance="n1",kind="verify"}', values: '1x20'}
      - {series: 'holdfast_l1_spent_ether{job="empty",instance="n1",kind="verify"}', values: '0x20'}
      - {series: 'holdfast_l1_max_fee_gwei{job="small",instance="n1"}', values: '200x20'}
      - {series: 'holdfast_l1_balance_ether{job="small",instance="n1",kind="commit"}', values: '0.03x20'}
      - {series: 'holdfast_l1_spent_ether{job="small",instance="n1",kind="commit"}', values: '0.001x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastL1FundsLow",alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastL1FundsLow",alertstate="firing",job="empty",kind="commit",severity="warning"}', value: 1}

  - name: a Prometheus that has just started says nothing about a seal of every five minutes
    interval: 1m
    input_series:
      - {series: 'holdfast_head_batch{job="holdfast",instance="n1",head="sealed"}', values: '7x4 8x4'}
      - {series: 'holdfast_open_batch_transitions{job="holdfast",instance="n1"}', values: '5x9'}
      - {series: 'holdfast_raft_accepting{job="holdfast",instance="n1"}', values: '1x9'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldfastSealStalled"}', eval_time: 4m, exp_samples: []}

  - name: withdrawals and forced exits together near an asset's daily limit, or any under a limit of 0
    interval: 1m
    input_series:
      - {series: 'holdfast_daily_withdrawal_limit{job="a",instance="n1",asset="1"}', values: '1000x5'}
      - {series: 'holdfast_daily_outflow{job="a",instance="n1",asset="1",kind="withdrawal"}', values: '500x5'}
      - {series: 'holdfast_daily_outflow{job="a",instance="n1",asset="1",kind="forced_exit"}', values: '301x5'}
      - {series: 'holdfast_daily_withdrawal_limit{job="a",instance="n1",asset="2"}', values: '1000x5'}
      - {series: 'holdfast_daily_outflow{job="a",instance="n1",asset="2",kind="withdrawal"}', values: '800x5'}
      - {series: 'holdfast_daily_withdrawal_limit{job="a",instance="n1",asset="3"}', values: '0x5'}
      - {series: 'holdfast_daily_outflow{job="a",instance="n1",asset="3",kind="forced_exit"}', values: '1x5'}
      - {series: 'holdfast_daily_withdrawal_limit{job="a",instance="n1",asset="4"}', values: '0x5'}
      - {series: 'holdfast_daily_outflow{job="a",instance="n1",asset="4",kind="forced_exit"}', values: '0x5'}
    promql_expr_test:
      - expr: ALERTS{alertname="HoldfastWithdrawalsHigh"}
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastWithdrawalsHigh",alertstate="firing",job="a",asset="1",severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastWithdrawalsHigh",alertstate="firing",job="a",asset="3",severity="critical"}', value: 1}

  - name: a difference of a core is reported for 15 minutes
    interval: 1m
    input_series:
      - {series: 'holdfast_core_difference_age_seconds{job="holdfast",instance="n1"}', values: '0+60x20'}
    alert_rule_test:
      - eval_time: 14m
        alertname: HoldfastCoreDiffers
        exp_alerts:
          - exp_labels: {job: holdfast, severity: warning}
            exp_annotations:
              summary: a trading core of holdfast has stated other checksums than Holdfast
              description: >-
                An attestation or a claim differed within the last 15 minutes. The log and the audit trail name the core.
              runbook_url: https://github.com/holdfast-rollup/holdfast/blob/main/deploy/manual/runbooks/HoldfastCoreDiffers.md
      - {eval_time: 16m, alertname: HoldfastCoreDiffers, exp_alerts: []}
