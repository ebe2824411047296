package admin

import (
	"google.golang.org/grpc/health/grpc_health_v1"
	reflectionv1 "google.golang.org/grpc/reflection/grpc_reflection_v1"
	reflectionv1alpha "google.golang.org/grpc/reflection/grpc_reflection_v1alpha"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// access says who may call a method.
type access struct {
	// public means that callers need no credentials.
	public bool
	// node means that only nodes of the cluster may call it.
	node bool
	// least is the lowest role that may call it.
	least Role
	// everywhere means that the role is needed in all environments.
	everywhere bool
	// orBackup means that the role backup may call it too.
	orBackup bool
	// acts means that it has an effect which the leader does not authorise again.
	acts bool
	// watch means that the call lasts until its client leaves, and counts toward the limits of watches.
	watch bool
}

// accessFor returns who may call a method that submits a command: whoever has the role for the command in some environment.
func accessFor(command *pb.Payload) access {
	need, _ := requirementOf(command)
	return access{least: need.least, everywhere: need.environment == AllEnvironments}
}

// methods lists every method of the server. One that is not here is denied.
var methods = map[string]access{
	pb.DeploymentService_ListDeployments_FullMethodName:     {least: Viewer},
	pb.DeploymentService_GetDeployment_FullMethodName:       {least: Viewer},
	pb.DeploymentService_WatchDeployments_FullMethodName:    {least: Viewer, watch: true},
	pb.DeploymentService_PlanDeployment_FullMethodName:      {least: Viewer},
	pb.DeploymentService_CancelDeployment_FullMethodName:    accessFor(&pb.Payload{Command: &pb.Payload_Cancel{}}),
	pb.DeploymentService_RetryDeployment_FullMethodName:     accessFor(&pb.Payload{Command: &pb.Payload_Retry{}}),
	pb.DeploymentService_ApproveDeployment_FullMethodName:   accessFor(&pb.Payload{Command: &pb.Payload_Approve{}}),
	pb.DeploymentService_UnapproveDeployment_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_Unapprove{}}),
	pb.DeploymentService_RejectDeployment_FullMethodName:    accessFor(&pb.Payload{Command: &pb.Payload_Reject{}}),
	pb.DeploymentService_RollbackDeployment_FullMethodName:  accessFor(&pb.Payload{Command: &pb.Payload_Rollback{}}),
	pb.DeploymentService_ReportTest_FullMethodName:          accessFor(&pb.Payload{Command: &pb.Payload_ReportTest{}}),
	pb.DeploymentService_OpenDataSource_FullMethodName:      accessFor(&pb.Payload{Command: &pb.Payload_RecordAction{RecordAction: &pb.RecordActionCommand{Action: fsm.OpenSource}}}),

	pb.EnvironmentService_ListEnvironments_FullMethodName:  {least: Viewer},
	pb.EnvironmentService_GetEnvironment_FullMethodName:    {least: Viewer},
	pb.EnvironmentService_ListActivations_FullMethodName:   {least: Viewer},
	pb.EnvironmentService_CheckDrift_FullMethodName:        {least: Viewer},
	pb.EnvironmentService_WatchEnvironments_FullMethodName: {least: Viewer, watch: true},
	pb.EnvironmentService_SyncEnvironment_FullMethodName:   accessFor(&pb.Payload{Command: &pb.Payload_RequestPoll{}}),
	pb.EnvironmentService_PauseEnvironment_FullMethodName:  accessFor(&pb.Payload{Command: &pb.Payload_Pause{}}),
	pb.EnvironmentService_ResumeEnvironment_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_Resume{}}),
	pb.EnvironmentService_EndHold_FullMethodName:           accessFor(&pb.Payload{Command: &pb.Payload_EndHold{}}),
	pb.EnvironmentService_ImportEnvironment_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_ImportHistory{}}),

	pb.EnvironmentService_RepublishEnvironment_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_Republish{}}),

	pb.RetirementService_RemoveEnvironment_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_RemoveEnvironment{}}),

	pb.ClusterService_GetStatus_FullMethodName:          {least: Viewer},
	pb.ClusterService_ListMembers_FullMethodName:        {least: Viewer},
	pb.ClusterService_AddServer_FullMethodName:          {least: Admin, everywhere: true, acts: true},
	pb.ClusterService_RemoveServer_FullMethodName:       {least: Admin, everywhere: true},
	pb.ClusterService_SaveSnapshot_FullMethodName:       {least: Admin, everywhere: true, orBackup: true},
	pb.ClusterService_RestoreSnapshot_FullMethodName:    accessFor(&pb.Payload{Command: &pb.Payload_RestoreBackup{}}),
	pb.ClusterService_TransferLeadership_FullMethodName: {least: Admin, everywhere: true},
	pb.ClusterService_FinishUpgrade_FullMethodName:      {least: Admin, everywhere: true},
	pb.ClusterService_ChangeGossipKey_FullMethodName:    {least: Admin, everywhere: true, acts: true},
	pb.ClusterService_ListGossipKeys_FullMethodName:     {least: Admin, everywhere: true},

	pb.CommitService_WaitForCommit_FullMethodName: {least: Viewer},

	pb.RollbackService_GetRollback_FullMethodName: {least: Viewer},

	pb.CaptureService_ListCapturedTables_FullMethodName: {least: Viewer},
	pb.CaptureService_ListCaptures_FullMethodName:       {least: Viewer},
	pb.CaptureService_GetCapture_FullMethodName:         {least: Viewer},
	pb.CaptureService_TakeCaptures_FullMethodName:       accessFor(&pb.Payload{Command: &pb.Payload_RequestCapture{}}),
	pb.CaptureService_ApproveCapture_FullMethodName:     accessFor(&pb.Payload{Command: &pb.Payload_ApproveCapture{}}),
	pb.CaptureService_RejectCapture_FullMethodName:      accessFor(&pb.Payload{Command: &pb.Payload_RejectCapture{}}),
	pb.CaptureService_RollbackCapture_FullMethodName:    accessFor(&pb.Payload{Command: &pb.Payload_RollbackCapture{}}),
	pb.ErasureService_EraseCaptures_FullMethodName:      accessFor(&pb.Payload{Command: &pb.Payload_EraseCaptures{}}),

	pb.AuditService_ListAuditRecords_FullMethodName:         {least: Viewer},
	pb.AuditService_ListArchivedAuditRecords_FullMethodName: {least: Viewer},
	pb.AuditService_VerifyAuditChain_FullMethodName:         {least: Viewer},

	pb.DataService_ListDataFiles_FullMethodName:  {least: Admin, everywhere: true},
	pb.DataService_RemoveDataFile_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_RemoveData{}}),
	pb.TokenService_CreateToken_FullMethodName:   accessFor(&pb.Payload{Command: &pb.Payload_CreateToken{}}),
	pb.TokenService_ListTokens_FullMethodName:    {least: Admin, everywhere: true},
	pb.TokenService_RevokeToken_FullMethodName:   accessFor(&pb.Payload{Command: &pb.Payload_RevokeToken{}}),

	pb.SettingsService_GetSettings_FullMethodName:   {least: Viewer, everywhere: true},
	pb.SettingsService_ApplySettings_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_SetSettings{}}),
	pb.DebugService_CollectDebug_FullMethodName:     {least: Admin, everywhere: true},

	pb.NotificationService_ListNotifications_FullMethodName: {least: Viewer},
	pb.NotificationService_TestNotification_FullMethodName:  {least: Admin, everywhere: true, acts: true},
	pb.NotificationService_RetryNotification_FullMethodName: accessFor(&pb.Payload{Command: &pb.Payload_ChangeDelivery{}}),
	pb.NotificationService_SkipNotification_FullMethodName:  accessFor(&pb.Payload{Command: &pb.Payload_ChangeDelivery{}}),

	pb.IdentityService_GetLoginConfig_FullMethodName: {public: true},
	pb.IdentityService_GetIdentity_FullMethodName:    {least: NoRole},

	pb.SessionService_RenewSession_FullMethodName: {node: true},
	pb.SessionService_EndSession_FullMethodName:   {node: true},

	pb.PeerService_Join_FullMethodName:          {node: true},
	pb.PeerService_GetPeerState_FullMethodName:  {node: true},
	pb.PeerService_Propose_FullMethodName:       {node: true},
	pb.PeerService_GetReadIndex_FullMethodName:  {node: true},
	pb.PeerService_Remove_FullMethodName:        {node: true},
	pb.PeerService_GetStateHash_FullMethodName:  {node: true},
	pb.PeerService_Transfer_FullMethodName:      {node: true},
	pb.PeerService_RaiseFormat_FullMethodName:   {node: true},
	pb.PeerService_ChangeKeyring_FullMethodName: {node: true},

	pb.LinkService_Probe_FullMethodName:                 {node: true},
	pb.LeadershipService_ReportTermEnd_FullMethodName:   {node: true},
	pb.FailoverService_ConfirmLeaderLoss_FullMethodName: {node: true},
	pb.FailoverService_EndorseCandidate_FullMethodName:  {node: true},

	pb.RepositoryService_CheckRepository_FullMethodName: {node: true},

	pb.ReplicaService_Leave_FullMethodName: {node: true},

	pb.BlobService_FetchBlob_FullMethodName: {node: true},

	pb.NodeService_Stage_FullMethodName:         {node: true},
	pb.NodeService_Verify_FullMethodName:        {node: true},
	pb.NodeService_GetNodeStatus_FullMethodName: {node: true},
	pb.NodeService_InspectDrift_FullMethodName:  {node: true},

	grpc_health_v1.Health_Check_FullMethodName: {public: true},
	grpc_health_v1.Health_List_FullMethodName:  {public: true},
	grpc_health_v1.Health_Watch_FullMethodName: {public: true},

	reflectionv1.ServerReflection_ServerReflectionInfo_FullMethodName:      {public: true},
	reflectionv1alpha.ServerReflection_ServerReflectionInfo_FullMethodName: {public: true},
}
