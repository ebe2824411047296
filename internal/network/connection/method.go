package connection

import pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"

// ReadOnly reports whether a gRPC method, given by its full name, is a read that a client may repeat. An unknown method is not.
func ReadOnly(method string) bool { return readOnly[method] }

// readOnly classifies every method that a node serves. Bulk transfers, such as SaveSnapshot, change nothing but are not repeated.
var readOnly = map[string]bool{
	pb.AuditService_ListAuditRecords_FullMethodName:         true,
	pb.AuditService_ListArchivedAuditRecords_FullMethodName: true,
	pb.AuditService_VerifyAuditChain_FullMethodName:         true,

	pb.BlobService_FetchBlob_FullMethodName: false,

	pb.CaptureService_ListCapturedTables_FullMethodName: true,
	pb.CaptureService_ListCaptures_FullMethodName:       true,
	pb.CaptureService_GetCapture_FullMethodName:         true,
	pb.CaptureService_TakeCaptures_FullMethodName:       false,
	pb.CaptureService_ApproveCapture_FullMethodName:     false,
	pb.CaptureService_RejectCapture_FullMethodName:      false,
	pb.CaptureService_RollbackCapture_FullMethodName:    false,
	pb.ErasureService_EraseCaptures_FullMethodName:      false,

	pb.ClusterService_GetStatus_FullMethodName:          true,
	pb.ClusterService_ListMembers_FullMethodName:        true,
	pb.ClusterService_AddServer_FullMethodName:          false,
	pb.ClusterService_RemoveServer_FullMethodName:       false,
	pb.ClusterService_TransferLeadership_FullMethodName: false,
	pb.ClusterService_FinishUpgrade_FullMethodName:      false,
	pb.ClusterService_ChangeGossipKey_FullMethodName:    false,
	pb.ClusterService_ListGossipKeys_FullMethodName:     true,
	pb.ClusterService_SaveSnapshot_FullMethodName:       false,
	pb.ClusterService_RestoreSnapshot_FullMethodName:    false,

	pb.CommitService_WaitForCommit_FullMethodName: true,

	pb.DataService_ListDataFiles_FullMethodName:  true,
	pb.DataService_RemoveDataFile_FullMethodName: false,

	pb.RollbackService_GetRollback_FullMethodName: true,

	pb.DebugService_CollectDebug_FullMethodName: false,

	pb.DeploymentService_ListDeployments_FullMethodName:     true,
	pb.DeploymentService_GetDeployment_FullMethodName:       true,
	pb.DeploymentService_WatchDeployments_FullMethodName:    true,
	pb.DeploymentService_PlanDeployment_FullMethodName:      true,
	pb.DeploymentService_ApproveDeployment_FullMethodName:   false,
	pb.DeploymentService_UnapproveDeployment_FullMethodName: false,
	pb.DeploymentService_RejectDeployment_FullMethodName:    false,
	pb.DeploymentService_CancelDeployment_FullMethodName:    false,
	pb.DeploymentService_RetryDeployment_FullMethodName:     false,
	pb.DeploymentService_RollbackDeployment_FullMethodName:  false,
	pb.RetirementService_RemoveEnvironment_FullMethodName:   false,
	pb.DeploymentService_ReportTest_FullMethodName:          false,
	pb.DeploymentService_OpenDataSource_FullMethodName:      false,

	pb.EnvironmentService_ListEnvironments_FullMethodName:  true,
	pb.EnvironmentService_GetEnvironment_FullMethodName:    true,
	pb.EnvironmentService_ListActivations_FullMethodName:   true,
	pb.EnvironmentService_SyncEnvironment_FullMethodName:   false,
	pb.EnvironmentService_PauseEnvironment_FullMethodName:  false,
	pb.EnvironmentService_ResumeEnvironment_FullMethodName: false,
	pb.EnvironmentService_EndHold_FullMethodName:           false,
	pb.EnvironmentService_ImportEnvironment_FullMethodName: false,
	pb.EnvironmentService_CheckDrift_FullMethodName:        true,
	pb.EnvironmentService_WatchEnvironments_FullMethodName: true,

	pb.EnvironmentService_RepublishEnvironment_FullMethodName: false,

	pb.LeadershipService_ReportTermEnd_FullMethodName:   false,
	pb.FailoverService_ConfirmLeaderLoss_FullMethodName: false,
	pb.FailoverService_EndorseCandidate_FullMethodName:  false,

	pb.LinkService_Probe_FullMethodName: true,

	pb.RepositoryService_CheckRepository_FullMethodName: true,

	pb.ReplicaService_Leave_FullMethodName: false,

	pb.IdentityService_GetLoginConfig_FullMethodName: true,
	pb.IdentityService_GetIdentity_FullMethodName:    true,

	pb.PeerService_Join_FullMethodName:          false,
	pb.PeerService_GetPeerState_FullMethodName:  true,
	pb.PeerService_Propose_FullMethodName:       false,
	pb.PeerService_GetReadIndex_FullMethodName:  true,
	pb.PeerService_Remove_FullMethodName:        false,
	pb.PeerService_Transfer_FullMethodName:      false,
	pb.PeerService_RaiseFormat_FullMethodName:   false,
	pb.PeerService_ChangeKeyring_FullMethodName: false,
	pb.PeerService_GetStateHash_FullMethodName:  true,

	pb.NodeService_Stage_FullMethodName:         false,
	pb.NodeService_Verify_FullMethodName:        true,
	pb.NodeService_GetNodeStatus_FullMethodName: true,
	pb.NodeService_InspectDrift_FullMethodName:  false,

	pb.NotificationService_ListNotifications_FullMethodName: true,
	pb.NotificationService_TestNotification_FullMethodName:  false,
	pb.NotificationService_RetryNotification_FullMethodName: false,
	pb.NotificationService_SkipNotification_FullMethodName:  false,

	pb.SessionService_RenewSession_FullMethodName: false,
	pb.SessionService_EndSession_FullMethodName:   false,

	pb.SettingsService_GetSettings_FullMethodName:   true,
	pb.SettingsService_ApplySettings_FullMethodName: false,

	pb.TokenService_CreateToken_FullMethodName: false,
	pb.TokenService_ListTokens_FullMethodName:  true,
	pb.TokenService_RevokeToken_FullMethodName: false,

	"/grpc.health.v1.Health/Check": true,
	"/grpc.health.v1.Health/List":  true,
	"/grpc.health.v1.Health/Watch": true,

	"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo":      true,
	"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo": true,
}
