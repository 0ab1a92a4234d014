package alert

import pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"

// rules has a row for each alert, the most urgent first.
var rules = []rule{
	{name: "HoldfastContractFrozen", check: contractFrozen},
	{name: "HoldfastNoLeader", check: noLeader},
	{name: "HoldfastNothingCommitted", check: nothingCommitted, local: true, thresholds: []threshold{stalled}},
	{name: "HoldfastExitRequestLate", check: exitRequestLate, thresholds: []threshold{exitElapsed}},
	{name: "HoldfastIntakeHalted", check: halted("intake", pb.HaltScope_HALT_SCOPE_INTAKE)},
	{name: "HoldfastAnchoringHalted", check: halted("anchoring", pb.HaltScope_HALT_SCOPE_ANCHORING)},
	{name: "HoldfastDivergence", check: divergence},
	{name: "HoldfastShortfall", check: shortfall},
	{name: "HoldfastContractChanged", check: contractChanged},
	{name: "HoldfastContractPaused", check: contractPaused},
	{name: "HoldfastAssetMismatch", check: assetMismatch},
	{name: "HoldfastAuditDisagreement", check: auditDisagreement},
	{name: "HoldfastDataMissing", check: dataMissing},
	{name: "HoldfastWithdrawalsHigh", check: withdrawalsHigh, thresholds: []threshold{outflowShare}},
	{name: "HoldfastLeaseEnded", check: leaseEnded},
	{name: "HoldfastCoreMissing", check: coreMissing, thresholds: []threshold{requiredCoreLag}},
	{name: "HoldfastCoreDiffers", check: coreDiffers, thresholds: []threshold{recentDifference}},
	{name: "HoldfastDiskFull", check: diskFull, local: true},
	{name: "HoldfastBacklogFull", check: backlogBetween(backlogFull), thresholds: []threshold{backlogFull}},
	{name: "HoldfastQuorumAtRisk", check: quorumAtRisk, thresholds: []threshold{severalVoters}},
	{name: "HoldfastVoterMissing", check: voterMissing},
	{name: "HoldfastReplicaDown", check: replicaDown},
	{name: "HoldfastReplicaBehind", check: replicaBehind, thresholds: []threshold{replicaLag}},
	{name: "HoldfastDutyFailing", check: dutyFailing, local: true, thresholds: []threshold{dutyFailures}},
	{
		name: "HoldfastBacklogFilling", check: backlogBetween(backlogHalf, backlogNotFull),
		thresholds: []threshold{backlogHalf, backlogNotFull},
	},
	{name: "HoldfastLayerUnreadable", check: layerUnreadable},
	{name: "HoldfastSolvencyUnknown", check: solvencyUnknown},
	{name: "HoldfastAssetUnlisted", check: assetUnlisted},
	{
		name: "HoldfastHeadLagging", check: headLagging,
		thresholds: []threshold{localLag, attestedLag, committedLag, provenLag, finalizedLag, committedPace, finalizedPace},
	},
}
