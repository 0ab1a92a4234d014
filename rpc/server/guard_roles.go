package server

import (
	"fmt"
	"slices"
	"strings"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"
	reflectionalphapb "google.golang.org/grpc/reflection/grpc_reflection_v1alpha"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// One table says which role each method needs. With TLS, a method without a row is refused.

// Role is a set of methods that an identity may call.
type Role string

// The roles. Every role includes the rights of a reader, and an operator has those of a
// guardian too.
const (
	RoleReader    Role = "reader"    // read, watch, and get proofs
	RoleSequencer Role = "sequencer" // open sessions, take the lease, submit transitions, and acknowledge rollbacks
	RoleProver    Role = "prover"    // lease batches and submit proofs
	RoleGuardian  Role = "guardian"  // halt and resume, read the audit trail, and list sessions and settings
	RoleOperator  Role = "operator"  // make every administrative call
)

const (
	roleAny  Role = "any"  // every identity
	roleNode Role = "node" // replicas only
)

// Roles returns all roles that an identity can be given.
func Roles() []Role {
	return []Role{RoleReader, RoleSequencer, RoleProver, RoleGuardian, RoleOperator}
}

// ParseRole reads a role's name.
func ParseRole(name string) (Role, error) {
	if r := Role(name); slices.Contains(Roles(), r) {
		return r, nil
	}
	return "", fmt.Errorf("%q is not a role; the roles are %s", name, joinRoles(Roles()))
}

func joinRoles(roles []Role) string {
	names := make([]string, len(roles))
	for i, r := range roles {
		names[i] = string(r)
	}
	return strings.Join(names, ", ")
}

// covers reports whether an identity with role r may call a method that needs role want.
func (r Role) covers(want Role) bool {
	switch want {
	case r, roleAny, RoleReader:
		return true
	case RoleGuardian:
		return r == RoleOperator
	default:
		return false
	}
}

// rule is the row of one method.
type rule struct {
	role Role
	// audited methods change the cluster. The call is recorded before it runs, and its outcome afterwards.
	audited bool
	// large methods take messages up to the server's limit, all others up to SmallRequest.
	large bool
	// members marks a method that replicas may also call in their own name.
	members bool
	// ownRate gives the method a rate limit of its own, so that it passes when the identity's other calls have used up
	// theirs.
	ownRate bool
	// submits marks the methods by which a transition gets in. With Config.OperatorAdministers operators may call them.
	submits bool
}

// has reports whether the caller has the rights of a role.
func (c caller) has(need Role) bool {
	return slices.ContainsFunc(c.roles, func(r Role) bool { return r.covers(need) })
}

// authorize refuses a call for which the caller has no role.
func (s *Server) authorize(c caller, method string, row rule, known bool) error {
	switch {
	case !c.proven, row.submits && s.cfg.OperatorAdministers && c.has(RoleOperator):
		return nil
	case !known:
		return fail(wire.ReasonDenied, "no role may call %s", method)
	case row.role == roleAny || row.members && c.node() || c.has(row.role):
		return nil
	}
	return fail(wire.ReasonDenied, "%s has %s; %s needs the role %s", c.who, rolesText(c.roles), method, row.role)
}

// authorizeKind refuses a transition that is not for the caller's role. Without Config.OperatorAdministers, only
// sequencers get this far, and may submit every kind.
func (c *Config) authorizeKind(from caller, kind command.Kind) error {
	need := RoleSequencer
	if fsm.Administrative(kind) {
		need = RoleOperator
	}
	if !c.OperatorAdministers || !from.proven || from.has(need) {
		return nil
	}
	return fail(wire.ReasonDenied, "%s has %s; with tls.admin_role: operator, %s needs the role %s",
		from.who, rolesText(from.roles), kind, need)
}

func rolesText(roles []Role) string {
	if len(roles) == 0 {
		return "no role (organizational units of the certificate, or tls.roles of the configuration, give one)"
	}
	return "the roles " + joinRoles(roles)
}

// Permits reports whether the holder of a certificate has a role. It serves handlers beside the API.
func (s *Server) Permits(p mtls.Peer, need Role) bool {
	return s.auth.withRoles(p.Identity, p.Units).has(need)
}

// SmallRequest is the largest request of a method that is not large, in bytes.
const SmallRequest = 64 << 10

// rules returns the table. Each row is a decision of its own, made when the method is
// added.
func rules() map[string]rule {
	t := map[string]rule{
		pb.SequencerService_OpenSession_FullMethodName:         {role: RoleSequencer, submits: true},
		pb.SequencerService_ResumeSession_FullMethodName:       {role: RoleSequencer},
		pb.SequencerService_CloseSession_FullMethodName:        {role: RoleSequencer, submits: true},
		pb.SequencerService_Submit_FullMethodName:              {role: RoleSequencer, submits: true, large: true},
		pb.SequencerService_SubmitOne_FullMethodName:           {role: RoleSequencer, submits: true, large: true},
		pb.SequencerService_SubmitShared_FullMethodName:        {role: RoleSequencer, submits: true, large: true},
		pb.SequencerService_SubmitOnce_FullMethodName:          {role: RoleSequencer, submits: true},
		pb.SequencerService_AcknowledgeReverted_FullMethodName: {role: RoleSequencer},

		pb.CoreService_Lead_FullMethodName:    {role: RoleSequencer},
		pb.CoreService_Renew_FullMethodName:   {role: RoleSequencer, ownRate: true},
		pb.CoreService_Resign_FullMethodName:  {role: RoleSequencer},
		pb.CoreService_Attest_FullMethodName:  {role: RoleSequencer},
		pb.CoreService_Release_FullMethodName: {role: RoleOperator, audited: true},

		pb.HolderService_Credit_FullMethodName:      {role: RoleSequencer},
		pb.HolderService_ListUsedIds_FullMethodName: {role: RoleSequencer},

		pb.AdminService_TransferLeadership_FullMethodName: {role: RoleOperator, audited: true},
		pb.AdminService_Halt_FullMethodName:               {role: RoleGuardian, audited: true},
		pb.AdminService_Resume_FullMethodName:             {role: RoleGuardian, audited: true},
		pb.AdminService_RetryAnchor_FullMethodName:        {role: RoleOperator, audited: true},
		pb.AdminService_CancelAnchor_FullMethodName:       {role: RoleOperator, audited: true},
		pb.AdminService_ChangeSetting_FullMethodName:      {role: RoleOperator, audited: true},
		pb.AdminService_ListSettings_FullMethodName:       {role: RoleGuardian, members: true}, // for doctor
		pb.AdminService_EndSessions_FullMethodName:        {role: RoleOperator, audited: true},
		pb.AdminService_ListSessions_FullMethodName:       {role: RoleGuardian},                // not every reader may see the names of traders
		pb.AdminService_SetLogLevel_FullMethodName:        {role: RoleOperator},                // not audited: it must work without a leader
		pb.AdminService_Config_FullMethodName:             {role: RoleOperator, members: true}, // secrets are masked

		pb.MembersService_AddMember_FullMethodName:     {role: RoleOperator, audited: true},
		pb.MembersService_PromoteMember_FullMethodName: {role: RoleOperator, audited: true},
		pb.MembersService_DemoteMember_FullMethodName:  {role: RoleOperator, audited: true},
		pb.MembersService_RemoveMember_FullMethodName:  {role: RoleOperator, audited: true},
		pb.MembersService_ReplaceMember_FullMethodName: {role: RoleOperator, audited: true},

		pb.ProverService_LeaseJob_FullMethodName:     {role: RoleProver},
		pb.ProverService_ExtendLease_FullMethodName:  {role: RoleProver},
		pb.ProverService_FetchInput_FullMethodName:   {role: RoleProver},
		pb.ProverService_SubmitProof_FullMethodName:  {role: RoleProver},
		pb.ProverService_ReleaseLease_FullMethodName: {role: RoleProver},
		pb.ProverService_RevokeLeases_FullMethodName: {role: RoleOperator, audited: true},

		pb.RecoveryService_CreateCheckpoint_FullMethodName: {role: RoleOperator, audited: true},

		pb.AuditService_Audit_FullMethodName:         {role: RoleGuardian},
		pb.AuditService_RecordAction_FullMethodName:  {role: roleNode},
		pb.AuditService_RecordOutcome_FullMethodName: {role: roleNode},

		pb.OperationsService_Synchronize_FullMethodName:      {role: RoleOperator, audited: true},
		pb.OperationsService_Reconcile_FullMethodName:        {role: RoleOperator, audited: true},
		pb.OperationsService_Replay_FullMethodName:           {role: RoleOperator, audited: true},
		pb.OperationsService_DescribeRollback_FullMethodName: {role: RoleOperator},

		pb.UpgradeService_Activate_FullMethodName: {role: RoleOperator, audited: true},

		healthpb.Health_Check_FullMethodName: {role: roleAny},
		healthpb.Health_List_FullMethodName:  {role: roleAny},
		healthpb.Health_Watch_FullMethodName: {role: roleAny},

		pb.VerifyService_VerifyProof_FullMethodName: {role: RoleReader, large: true},
	}
	for _, method := range readerMethods() {
		t[method] = rule{role: RoleReader}
	}
	return t
}

// readerMethods only read, and their requests are small.
func readerMethods() []string {
	return []string{
		pb.RecoveryService_ListCheckpoints_FullMethodName,
		pb.RecoveryService_CheckpointStatus_FullMethodName,
		pb.SequencerService_WatchFills_FullMethodName,
		pb.SequencerService_WatchBook_FullMethodName,
		pb.SequencerService_WatchHeads_FullMethodName,
		pb.SequencerService_WatchReverted_FullMethodName,
		pb.SequencerService_GetRollback_FullMethodName,

		pb.StreamService_Follow_FullMethodName,
		pb.CoreService_GetLease_FullMethodName,

		pb.FinalityService_Finality_FullMethodName,

		pb.StateService_GetAsset_FullMethodName,
		pb.StateService_ListAssets_FullMethodName,
		pb.StateService_GetMarket_FullMethodName,
		pb.StateService_ListMarkets_FullMethodName,
		pb.StateService_GetAccount_FullMethodName,
		pb.StateService_ListBalances_FullMethodName,
		pb.StateService_GetOrder_FullMethodName,
		pb.StateService_ListOrders_FullMethodName,
		pb.StateService_GetDepth_FullMethodName,
		pb.StateService_GetReceipt_FullMethodName,
		pb.StateService_GetBatch_FullMethodName,
		pb.StateService_ListBatches_FullMethodName,
		pb.StateService_GetRoot_FullMethodName,

		pb.MarketService_GetBestPrices_FullMethodName,
		pb.MarketService_GetOrderDepth_FullMethodName,
		pb.MarketService_ListTrades_FullMethodName,
		pb.MarketService_ListCandles_FullMethodName,

		pb.VerifyService_Prove_FullMethodName,
		pb.VerifyService_VerifyAnchor_FullMethodName,
		pb.VerifyService_Consistency_FullMethodName,
		pb.VerifyService_Layers_FullMethodName,
		pb.VerifyService_ListWithdrawals_FullMethodName,
		pb.VerifyService_ProveWithdrawal_FullMethodName,
		pb.VerifyService_CheckAsset_FullMethodName,

		pb.ProverService_ProofQueue_FullMethodName,

		pb.OperationsService_Verify_FullMethodName,
		pb.OperationsService_RecoverStatus_FullMethodName,

		pb.MembersService_ListMembers_FullMethodName,

		pb.UpgradeService_Versions_FullMethodName,

		pb.AlertService_ListAlerts_FullMethodName,
		pb.AlertService_GetJournal_FullMethodName,

		pb.AdminService_Status_FullMethodName, pb.AdminService_SubmitLatency_FullMethodName,
		pb.AdminService_ListAnchors_FullMethodName,

		reflectionpb.ServerReflection_ServerReflectionInfo_FullMethodName,
		reflectionalphapb.ServerReflection_ServerReflectionInfo_FullMethodName,
	}
}
