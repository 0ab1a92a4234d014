package main

// The heads, verdicts and halts are replicated: every replica exports the same, and one that is behind exports old values.
// So a panel about something wrong takes the worst replica, and one about progress the freshest.

func dashboards() []dashboard {
	return []dashboard{safety(), l1(), speed(), cost()}
}

// freshest returns a query for the freshest replica's series, with one result for each value of a label. The alert rules
// record the other replicas. Without those rules it takes the lowest value, which may be an old one.
func freshest(label, series string) string {
	return "min by (" + label + ") (" + series +
		` unless on (instance) not_freshest:holdfast_raft_applied_index{job="$job"})`
}

func yesNo() map[int]string { return map[int]string{0: "no", 1: "yes"} }

func moneyPanels() []panel {
	found := func(finding string) []query {
		assets := `max by (asset) (holdfast_solvency_asset{job="$job",finding=~"` + finding + `"})`
		return []query{{`sum(` + assets + `) or vector(0)`, ""}}
	}
	none := map[int]string{0: "none"}
	return []panel{
		{
			title: "Assets with a shortfall", kind: stat, bad: ">=1", words: none, queries: found("shortfall"),
			about: "The contract cannot pay all that is owed. " +
				"`holdfast verify consistency` shows the amount and the cause.",
		},
		{
			title: "Assets that do not match L1", kind: stat, bad: ">=1", words: none,
			queries: found("mismatch|unmatched"),
			about:   "The contract and the rollup have different tokens or units under one id, or only one has it.",
		},
		{
			title: "Solvency unknown", kind: stat, bad: ">=1", words: yesNo(),
			about:   "Whether no replica can compare the contract's money.",
			queries: []query{{`min(holdfast_solvency_verdict{job="$job",finding="unknown"})`, ""}},
		},
		{
			title: "Roles or programs changed in block", kind: stat, bad: ">=1", words: none,
			about:   "The newest recent change that nobody has reviewed. `holdfast cluster top` shows it.",
			queries: []query{{`max(holdfast_contract_change_block{job="$job"})`, ""}},
		},
	}
}

func safety() dashboard {
	return dashboard{
		file: "safety.json", uid: "holdfast-safety", title: "Holdfast: is my money safe?",
		about: "Whether the contract can pay, whether all layers state the same, and what the cluster can lose.",
		rows: [][]panel{
			moneyPanels(),
			{
				{
					title: "Layers that contradict each other", kind: stat, bad: ">=1", words: map[int]string{0: "none"},
					about:   "`holdfast verify consistency` names the batch, and what ends it.",
					queries: []query{{`max(holdfast_divergences{job="$job"})`, ""}},
				},
				{
					title: "Replicas that may fail now", kind: stat, bad: "<1", about: "Writes stop when one more than this fails.",
					queries: []query{{`max(holdfast_raft_failure_tolerance{job="$job"} and on (job, instance) holdfast_raft_accepting{job="$job"} == 1) or vector(0)`, ""}},
				},
				{
					title: "Halted", kind: stat, bad: ">=1", words: yesNo(), about: "`holdfast status` shows the reason, and the command that ends the halt.",
					queries: []query{{`max by (scope) (holdfast_halted{job="$job"})`, "{{scope}}"}},
				},
				{
					title: "Replicas in quarantine", kind: stat, bad: ">=1", words: map[int]string{0: "none"}, about: "Replicas that computed another root than the majority, and are not back.",
					queries: []query{{`max(holdfast_quarantined_members{job="$job"})`, ""}},
				},
				{
					title: "Batches with one copy", kind: stat, bad: ">=1", words: map[int]string{0: "none"},
					about:   "Sampled batches that one DA provider alone still has; all committed ones if the archive is the only copy.",
					queries: []query{{`max(holdfast_da_single_copy_batches{job="$job"})`, ""}},
				},
				{
					title: "Rollbacks nobody has read", kind: stat, bad: ">=1", words: map[int]string{0: "none"},
					about:   "`holdfast recover reverted watch` shows the orders that they removed.",
					queries: []query{{`max(holdfast_rollbacks_unread{job="$job"})`, ""}},
				},
			},
			{
				{
					title: "What the comparison of the layers found", kind: graph, about: "1 while a finding other than `consistent` stands for a pair of layers.",
					queries: []query{{`max by (layers, finding) (holdfast_verdict{job="$job",finding!="consistent"}) > 0`, "{{layers}} {{finding}}"}},
				},
				{
					title: "Age of what is not final", kind: graph, unit: "s", about: "Age of the oldest batch that each head has not reached. What is finalized on L1 stays.",
					queries: []query{{freshest("head", `holdfast_head_lag_seconds{job="$job"}`), "{{head}}"}},
				},
				{
					title: "Trading cores", kind: graph,
					about: "Batches that each core is behind, and 1 while its checksums differ. Empty without a core.",
					queries: []query{
						{`scalar(max(holdfast_head_batch{job="$job",head="sealed"})) - ` +
							`max by (core) (holdfast_core_batch{job="$job"})`, "{{core}} behind"},
						{`1 - max by (core) (holdfast_core_agrees{job="$job"}) > 0`, "{{core}} differs"},
					},
				},
			},
			reservePanels(),
		},
	}
}

func reservePanels() []panel {
	return []panel{
		{
			title: "Share of what is owed that can be paid", kind: graph, unit: "percentunit",
			about: "For each asset, what the contract can really pay over all that the rollup owes.",
			queries: []query{{
				`min by (asset) (holdfast_solvency_payable_units{job="$job"} / ` +
					`(holdfast_solvency_owed_units{job="$job"} > 0))`,
				"asset {{asset}}",
			}},
		},
		{
			title: "Deposits that wait", kind: graph, about: "Entries of the L1 queue that were seen and are not credited, and exit requests that no verified batch has consumed.",
			queries: []query{
				{`max(holdfast_deposits_seen{job="$job"}) - max(holdfast_deposits_credited{job="$job"})`, "deposits"},
				{`max(holdfast_exit_requests_pending{job="$job"})`, "exit requests"},
			},
		},
		{
			title: "Free disk space", kind: graph, unit: "bytes", about: "Below its reserve a replica takes no transitions. With a full archive nothing is anchored.",
			queries: []query{
				{`holdfast_disk_free_bytes{job="$job"}`, "{{instance}}"},
				{`holdfast_disk_reserve_bytes{job="$job"}`, "reserve of {{instance}}"},
				{`min(holdfast_archive_free_bytes{job="$job"})`, "archive"},
			},
		},
		{
			title: "Comparisons of the layers", kind: graph, unit: "s", about: "Time that a comparison takes. Without comparisons no divergence is found.",
			queries: []query{{`holdfast_check_seconds{job="$job"}`, "{{instance}}"}},
		},
	}
}

func l1() dashboard {
	return dashboard{
		file: "l1.json", uid: "holdfast-l1", title: "Holdfast: is L1 keeping up?",
		about: "How far the batches have come on L1, and what holds them up.",
		rows: [][]panel{
			{
				{
					title: "Batches not committed", kind: stat, bad: ">=64", about: "Sealed batches that no transaction on L1 holds.",
					queries: []query{{freshest("", `holdfast_head_lag_batches{job="$job",head="committed"}`), ""}},
				},
				{
					title: "Age of the newest block", kind: stat, unit: "s", bad: ">=90", about: "As the freshest replica follows L1.",
					queries: []query{{freshest("", `holdfast_l1_block_age_seconds{job="$job"}`), ""}},
				},
				{
					title: "Longest pending", kind: stat, unit: "s", bad: ">=300", about: "Age of the oldest transaction that L1 has not included.",
					queries: []query{{freshest("kind", `holdfast_anchor_pending_seconds{job="$job"}`), "{{kind}}"}},
				},
				{
					title: "Base fee over its cap", kind: stat, unit: "percentunit", bad: ">=1", about: "At 100 % nothing new is anchored until L1 is cheaper.",
					queries: []query{{`max(holdfast_l1_base_fee_gwei{job="$job"} / (holdfast_l1_max_fee_gwei{job="$job"} > 0))`, ""}},
				},
				{
					title: "Anchoring halted", kind: stat, bad: ">=1", words: yesNo(), about: "`holdfast status` shows the reason, and the command that ends the halt.",
					queries: []query{{`max(holdfast_halted{job="$job",scope="anchoring"})`, ""}},
				},
				{
					title: "Another chain", kind: stat, bad: ">=1", words: yesNo(), about: "Whether the endpoints serve another chain than the one that was followed.",
					queries: []query{{`max(holdfast_l1_another_chain{job="$job"})`, ""}},
				},
			},
			{
				{
					title: "Batches behind sealed", kind: graph, about: "How many batches each head is behind the newest sealed one.",
					queries: []query{{
						freshest("head", `holdfast_head_lag_batches{job="$job",head=~"committed|proven|finalized"}`),
						"{{head}}",
					}},
				},
				{
					title: "Batches on L1", kind: graph, unit: "cpm", about: "Batches that reach each head, per minute.",
					queries: []query{{`max by (head) (rate(holdfast_head_batch{job="$job",head=~"sealed|committed|finalized"}[5m])) * 60`, "{{head}}"}},
				},
			},
			{
				{
					title: "Transactions on their way", kind: graph, about: "Transactions whose block is not finalized, by status.",
					queries: []query{{`max by (kind, status) (holdfast_anchors{job="$job"})`, "{{kind}} {{status}}"}},
				},
				{
					title: "Sent, replaced and reverted", kind: graph, unit: "cpm", about: "Many replacements mean that fees rise faster than L1 includes.",
					queries: []query{{`sum by (outcome) (rate(holdfast_l1_transactions_total{job="$job"}[5m])) * 60`, "{{outcome}}"}},
				},
				{
					title: "Batches that wait for a proof", kind: graph, about: "Zero where finality rests on execution.",
					queries: []query{{`max(holdfast_proof_queue_batches{job="$job"})`, "batches"}},
				},
			},
		},
	}
}

func speed() dashboard {
	quantile := func(q string) string {
		return `histogram_quantile(` + q + `, sum by (le) (rate(holdfast_submit_duration_seconds_bucket{job="$job",outcome="receipt"}[1m])))`
	}
	return dashboard{
		file: "speed.json", uid: "holdfast-speed", title: "Holdfast: who is slow?",
		about: "How long an order takes, and which disk, replica, duty or layer holds it up.",
		rows: [][]panel{
			{
				{title: "Orders answered within (99 %)", kind: stat, unit: "s", bad: ">=0.25", about: "Order, replicate, write to disk, execute.", queries: []query{{quantile("0.99"), ""}}},
				{
					title: "Transitions per second", kind: stat, about: "Accepted and rejected, at the leader.",
					queries: []query{{`sum(rate(holdfast_submissions_total{job="$job",outcome="receipt"}[1m]))`, ""}},
				},
				{
					title: "Intake slowed", kind: stat, bad: ">=1", words: yesNo(), about: "Whether intake waits for the zkVM layer or L1.",
					queries: []query{{`max(holdfast_intake_slowed{job="$job"})`, ""}},
				},
				{
					title: "Duties that fail", kind: stat, bad: ">=1", words: map[int]string{0: "none"}, about: "The leader's duties that failed five times in a row or more.",
					queries: []query{{`count(holdfast_duty_failures{job="$job"} >= 5 and on (job, instance) holdfast_raft_accepting{job="$job"} == 1) or vector(0)`, ""}},
				},
			},
			{
				{
					title: "Time from an order to its receipt", kind: graph, unit: "s", about: "As the leader measures it.",
					queries: []query{{quantile("0.5"), "50 %"}, {quantile("0.99"), "99 %"}, {quantile("0.999"), "99.9 %"}},
				},
				{
					title: "Transitions", kind: graph, unit: "cps", about: "By result, as the fastest replica executes them.",
					queries: []query{{`max by (result) (rate(holdfast_transitions_total{job="$job"}[1m]))`, "{{result}}"}},
				},
			},
			{
				{
					title: "Slowest write to the log", kind: graph, unit: "s", about: "An order waits for the disks of a majority.",
					queries: []query{{`holdfast_raft_log_write_slowest_seconds{job="$job"}`, "{{instance}}"}},
				},
				{
					title: "Entries that a replica is behind", kind: graph, about: "As the leader sees its peers.",
					queries: []query{{`holdfast_raft_peer_lag_entries{job="$job"} and on (job, instance) holdfast_raft_accepting{job="$job"} == 1`, "{{peer}}"}},
				},
				{
					title: "Age of what is not attested, executed or published", kind: graph, unit: "s",
					about: "Behind the trading core, the zkVM layer and the archive.",
					queries: []query{{
						freshest("head", `holdfast_head_lag_seconds{job="$job",head=~"attested|executed|published"}`),
						"{{head}}",
					}},
				},
			},
			{
				{
					title: "Duties in progress", kind: graph, unit: "s", about: "How long the step of each duty has been running. A step takes seconds.",
					queries: []query{{`max by (duty) (holdfast_duty_step_seconds{job="$job"}) > 1`, "{{duty}}"}},
				},
				{
					title: "Processors", kind: graph, about: "Processors that each replica keeps busy, its executors aside.",
					queries: []query{{`rate(process_cpu_seconds_total{job="$job"}[1m])`, "{{instance}}"}},
				},
				{
					title: "Memory", kind: graph, unit: "bytes", about: "Resident memory of each replica.",
					queries: []query{{`process_resident_memory_bytes{job="$job"}`, "{{instance}}"}},
				},
			},
		},
	}
}

func cost() dashboard {
	return dashboard{
		file: "cost.json", uid: "holdfast-cost", title: "Holdfast: what do I pay?",
		about: "What the accounts on L1 have and spend, and what a batch costs.",
		rows: [][]panel{
			{
				{
					title: "Spent in the last day, in ether", kind: stat, about: "By both accounts, as far as a replica has run.",
					queries: []query{{`max(sum by (instance) (holdfast_l1_spent_ether{job="$job"}))`, ""}},
				},
				{
					title: "Budget used", kind: stat, unit: "percentunit", bad: ">=0.8", about: "Of l1.daily_budget_gwei. At 100 % no new anchor is begun.",
					empty:   "no budget set",
					queries: []query{{`max(sum by (job, instance) (holdfast_l1_spent_ether{job="$job"}) / on (job, instance) (holdfast_l1_budget_ether{job="$job"} > 0))`, ""}},
				},
				{
					title: "Funds last for", kind: stat, unit: "s", bad: "<604800", about: "At the pace of the last day. Send ether before it is over.",
					queries: []query{{`min by (kind) (holdfast_l1_funds_seconds{job="$job"})`, "{{kind}}"}},
				},
				{
					title: "Ether for a million transitions", kind: stat, about: "What was spent in the last day, over the transitions that were accepted.",
					empty:   "no transitions yet",
					queries: []query{{`1e6 * max(sum by (instance) (holdfast_l1_spent_ether{job="$job"})) / (max(increase(holdfast_transitions_total{job="$job",result="accepted"}[1d])) > 0)`, ""}},
				},
			},
			{
				{
					title: "Balances, in ether", kind: graph, about: "Of the account that sends each kind of anchor.",
					queries: []query{{`min by (kind) (holdfast_l1_balance_ether{job="$job"})`, "{{kind}}"}},
				},
				{
					title: "Base fee, in gwei", kind: graph, about: "Of the newest L1 block, next to the most that an anchor may pay.",
					queries: []query{{`max(holdfast_l1_base_fee_gwei{job="$job"})`, "base fee"}, {`max(holdfast_l1_max_fee_gwei{job="$job"})`, "cap"}},
				},
			},
			{
				{
					title: "Gas of a transaction", kind: graph, about: "Mean gas of the transactions that L1 included.",
					queries: []query{{`sum by (kind) (increase(holdfast_l1_gas_used_total{job="$job"}[10m])) / (sum by (kind) (increase(holdfast_l1_receipts_total{job="$job"}[10m])) > 0)`, "{{kind}}"}},
				},
				{
					title: "Blob gas of a transaction", kind: graph, about: "Zero where payloads go elsewhere than into blobs.",
					queries: []query{{`sum by (kind) (increase(holdfast_l1_blob_gas_total{job="$job"}[10m])) / (sum by (kind) (increase(holdfast_l1_receipts_total{job="$job"}[10m])) > 0)`, "{{kind}}"}},
				},
				{
					title: "Size of payloads", kind: graph, unit: "percentunit", about: "Published bytes over those of the same transitions as rows, by provider.",
					queries: []query{{`max by (provider) (holdfast_da_bytes{job="$job"} / (holdfast_da_row_bytes{job="$job"} > 0))`, "provider {{provider}}"}},
				},
			},
		},
	}
}
