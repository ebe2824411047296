package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// scope says in which environments a caller needs the role.
type scope int

const (
	// there means the environment that the request is about, which is production.
	there scope = iota
	// anywhere means any environment.
	anywhere
	// everywhere means all environments.
	everywhere
)

// cell is one row of the matrix: a request that is valid enough to reach the check of the role.
type cell struct {
	request proto.Message
	scope   scope
	stream  bool
}

// cells returns a request for every method. A method that is missing here fails the test.
func cells(id, capture string) map[string]cell {
	const env = "production"
	return map[string]cell{
		pb.IdentityService_GetIdentity_FullMethodName: {request: &pb.GetIdentityRequest{}, scope: anywhere},

		pb.DeploymentService_ListDeployments_FullMethodName:     {request: &pb.ListDeploymentsRequest{Environment: env}},
		pb.DeploymentService_GetDeployment_FullMethodName:       {request: &pb.GetDeploymentRequest{Id: id}},
		pb.DeploymentService_WatchDeployments_FullMethodName:    {request: &pb.WatchDeploymentsRequest{Environment: env}, stream: true},
		pb.DeploymentService_PlanDeployment_FullMethodName:      {request: &pb.PlanDeploymentRequest{Id: id}},
		pb.DeploymentService_CancelDeployment_FullMethodName:    {request: &pb.CancelDeploymentRequest{Id: id, Reason: "r"}},
		pb.DeploymentService_RetryDeployment_FullMethodName:     {request: &pb.RetryDeploymentRequest{Id: id}},
		pb.DeploymentService_ApproveDeployment_FullMethodName:   {request: &pb.ApproveDeploymentRequest{Id: id}},
		pb.DeploymentService_RejectDeployment_FullMethodName:    {request: &pb.RejectDeploymentRequest{Id: id, Reason: "r"}},
		pb.DeploymentService_ReportTest_FullMethodName:          {request: &pb.ReportTestRequest{Environment: env, Test: "smoke", DeploymentId: id}},
		pb.DeploymentService_UnapproveDeployment_FullMethodName: {request: &pb.UnapproveDeploymentRequest{Id: id}},
		pb.DeploymentService_RollbackDeployment_FullMethodName:  {request: &pb.RollbackDeploymentRequest{Environment: env, Reason: "r"}},
		pb.DeploymentService_OpenDataSource_FullMethodName:      {request: &pb.OpenDataSourceRequest{Id: id, DataSource: "db"}},

		pb.EnvironmentService_ListEnvironments_FullMethodName:     {request: &pb.ListEnvironmentsRequest{}, scope: anywhere},
		pb.EnvironmentService_GetEnvironment_FullMethodName:       {request: &pb.GetEnvironmentRequest{Name: env}},
		pb.EnvironmentService_ListActivations_FullMethodName:      {request: &pb.ListActivationsRequest{Environment: env}},
		pb.EnvironmentService_CheckDrift_FullMethodName:           {request: &pb.CheckDriftRequest{Environment: env}},
		pb.EnvironmentService_WatchEnvironments_FullMethodName:    {request: &pb.WatchEnvironmentsRequest{Name: env}, stream: true},
		pb.EnvironmentService_SyncEnvironment_FullMethodName:      {request: &pb.SyncEnvironmentRequest{Environment: env}},
		pb.EnvironmentService_PauseEnvironment_FullMethodName:     {request: &pb.PauseEnvironmentRequest{Environment: env, Reason: "r"}},
		pb.EnvironmentService_EndHold_FullMethodName:              {request: &pb.EndHoldRequest{Environment: env, Layers: []string{"roads"}, Reason: "r"}},
		pb.EnvironmentService_RepublishEnvironment_FullMethodName: {request: &pb.RepublishEnvironmentRequest{Environment: env, Reason: "why"}},
		pb.EnvironmentService_ResumeEnvironment_FullMethodName:    {request: &pb.ResumeEnvironmentRequest{Environment: env}},
		pb.EnvironmentService_ImportEnvironment_FullMethodName: {request: &pb.ImportEnvironmentRequest{
			Environment: env, Source: "production.json", SourceDigest: strings.Repeat("0", 64),
			Deployments: []*pb.Deployment{{Id: "production-20260101-000000", Environment: env, Commit: strings.Repeat("a", 40)}},
		}},

		pb.ClusterService_GetStatus_FullMethodName:          {request: &pb.GetStatusRequest{}, scope: anywhere},
		pb.ClusterService_ListMembers_FullMethodName:        {request: &pb.ListMembersRequest{}, scope: anywhere},
		pb.ClusterService_AddServer_FullMethodName:          {request: &pb.AddServerRequest{Address: "127.0.0.1:7702"}, scope: everywhere},
		pb.ClusterService_RemoveServer_FullMethodName:       {request: &pb.RemoveServerRequest{Id: "n2"}, scope: everywhere},
		pb.ClusterService_TransferLeadership_FullMethodName: {request: &pb.TransferLeadershipRequest{}, scope: everywhere},
		pb.ClusterService_FinishUpgrade_FullMethodName:      {request: &pb.FinishUpgradeRequest{}, scope: everywhere},
		pb.ClusterService_ChangeGossipKey_FullMethodName: {request: &pb.ChangeGossipKeyRequest{
			Operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_INSTALL, Key: make([]byte, 16),
		}, scope: everywhere},
		pb.ClusterService_ListGossipKeys_FullMethodName:  {request: &pb.ListGossipKeysRequest{}, scope: everywhere},
		pb.ClusterService_SaveSnapshot_FullMethodName:    {request: &pb.SaveSnapshotRequest{}, scope: everywhere, stream: true},
		pb.ClusterService_RestoreSnapshot_FullMethodName: {request: &pb.RestoreSnapshotRequest{}, scope: everywhere, stream: true},

		pb.CaptureService_ListCapturedTables_FullMethodName:   {request: &pb.ListCapturedTablesRequest{Environment: env}},
		pb.CaptureService_ListCaptures_FullMethodName:         {request: &pb.ListCapturesRequest{Environment: env, Layer: "db:roads"}},
		pb.CaptureService_GetCapture_FullMethodName:           {request: &pb.GetCaptureRequest{Id: capture}},
		pb.CaptureService_TakeCaptures_FullMethodName:         {request: &pb.TakeCapturesRequest{Environment: env}},
		pb.CaptureService_ApproveCapture_FullMethodName:       {request: &pb.ApproveCaptureRequest{Id: capture}},
		pb.CaptureService_RejectCapture_FullMethodName:        {request: &pb.RejectCaptureRequest{Id: capture, Reason: "r"}},
		pb.CaptureService_RollbackCapture_FullMethodName:      {request: &pb.RollbackCaptureRequest{Environment: env, Layer: "db:roads", Reason: "r"}},
		pb.RetirementService_RemoveEnvironment_FullMethodName: {request: &pb.RemoveEnvironmentRequest{Environment: env}, scope: everywhere},

		pb.CommitService_WaitForCommit_FullMethodName: {request: &pb.WaitForCommitRequest{Environment: env, Commit: "abcd", Timeout: &durationpb.Duration{}}},

		pb.RollbackService_GetRollback_FullMethodName: {request: &pb.GetRollbackRequest{Environment: env, OperationId: 1}},

		pb.AuditService_ListAuditRecords_FullMethodName:         {request: &pb.ListAuditRecordsRequest{Environment: env}},
		pb.AuditService_ListArchivedAuditRecords_FullMethodName: {request: &pb.ListArchivedAuditRecordsRequest{Environment: env}},
		pb.AuditService_VerifyAuditChain_FullMethodName:         {request: &pb.VerifyAuditChainRequest{}, scope: anywhere},

		pb.SettingsService_GetSettings_FullMethodName:   {request: &pb.GetSettingsRequest{}, scope: everywhere},
		pb.SettingsService_ApplySettings_FullMethodName: {request: &pb.ApplySettingsRequest{Settings: someSettings()}, scope: everywhere},
		pb.DebugService_CollectDebug_FullMethodName:     {request: &pb.CollectDebugRequest{}, scope: everywhere, stream: true},

		pb.NotificationService_ListNotifications_FullMethodName: {request: &pb.ListNotificationsRequest{}, scope: anywhere},
		pb.NotificationService_TestNotification_FullMethodName:  {request: &pb.TestNotificationRequest{Name: "x"}, scope: everywhere},
		pb.NotificationService_RetryNotification_FullMethodName: {request: &pb.RetryNotificationRequest{Name: "x"}, scope: everywhere},
		pb.NotificationService_SkipNotification_FullMethodName:  {request: &pb.SkipNotificationRequest{Name: "x"}, scope: everywhere},

		pb.TokenService_CreateToken_FullMethodName: {request: &pb.CreateTokenRequest{
			Hash: make([]byte, 32), ExpiresAt: timestamppb.New(epoch.AddDate(0, 0, 1)), Grants: []*pb.Grant{{Role: pb.Role_ROLE_VIEWER}},
		}, scope: everywhere},
		pb.ErasureService_EraseCaptures_FullMethodName: {request: &pb.EraseCapturesRequest{Environment: env, Layer: "db:roads", Reason: "r"}, scope: everywhere},

		pb.DataService_ListDataFiles_FullMethodName:  {request: &pb.ListDataFilesRequest{}, scope: everywhere},
		pb.DataService_RemoveDataFile_FullMethodName: {request: &pb.RemoveDataFileRequest{Sha256: strings.Repeat("a", 64), Reason: "r"}, scope: everywhere},
		pb.TokenService_ListTokens_FullMethodName:    {request: &pb.ListTokensRequest{}, scope: everywhere},
		pb.TokenService_RevokeToken_FullMethodName:   {request: &pb.RevokeTokenRequest{Id: "x"}, scope: everywhere},
	}
}

// whoever is an Authenticator that returns the identity that the test set last.
type whoever struct {
	mu       sync.Mutex
	identity Identity
	err      error
}

func (w *whoever) Identify(context.Context) (Identity, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.identity, w.err
}

func (w *whoever) become(i Identity, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.identity = i
	w.err = err
}

// callMethod makes one call and returns its code. It ends a stream after the first message.
func (a *api) callMethod(t *testing.T, method string, c cell) codes.Code {
	t.Helper()
	if !c.stream {
		return status.Code(a.conn.Invoke(t.Context(), method, c.request, &emptypb.Empty{}))
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stream, err := a.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, method)
	if err == nil {
		err = errors.Join(stream.SendMsg(c.request), stream.CloseSend(), stream.RecvMsg(&emptypb.Empty{}))
	}
	return status.Code(err)
}

// For every combination of method, role, kind of credential and environment, exactly those callers are accepted who
// have the role where it is needed.
func TestMethodsRolesCredentialsEnvironments(t *testing.T) {
	caller := &whoever{}
	a := serve(t, func(c *Config) {
		c.Register = nodeServices
		c.Authenticator = caller
	})
	capture := a.node.FailCapture("production")
	all := cells(a.node.Create("production", "roads"), capture)
	calls := 0
	for method, need := range methods {
		if need.public {
			continue
		}
		row, listed := all[method]
		switch {
		case need.node && !listed:
			row = cell{request: &emptypb.Empty{}}
		case !listed:
			t.Errorf("%s is not in the matrix", method)
			continue
		}
		caller.become(Identity{}, errors.New("no credentials"))
		if code := a.callMethod(t, method, row); code != codes.Unauthenticated {
			t.Errorf("%s without credentials: %s", method, code)
		}
		for _, kind := range []string{"token", "certificate", "oidc"} {
			for role := NoRole; role <= Admin; role++ {
				for _, in := range []string{"production", "development", AllEnvironments} {
					calls++ // another name each time, because nobody may approve a deployment that they began
					caller.become(Identity{Name: fmt.Sprintf("eve%d", calls), Authentication: kind, Roles: map[string]Role{in: role}}, nil)
					held := in == AllEnvironments || row.scope == anywhere || (row.scope == there && in == "production")
					want := need.node || role < need.least || !held
					if denied := a.callMethod(t, method, row) == codes.PermissionDenied; denied != want {
						t.Errorf("%s by %s@%s with a %s: denied %v, want %v", method, role, in, kind, denied, want)
					}
				}
			}
		}
	}
	for method := range all {
		if _, known := methods[method]; !known {
			t.Errorf("%s is no method", method)
		}
	}
}

// Lists leave out what the caller may not see.
func TestListsByEnvironment(t *testing.T) {
	a := serve(t, as(Identity{Name: "eve", Authentication: "token", Roles: map[string]Role{"development": Viewer}}))
	a.node.Create("production", "roads")
	a.node.Deploy("rivers")
	environments, err := a.environments.ListEnvironments(t.Context(), &pb.ListEnvironmentsRequest{})
	if err != nil || len(environments.GetEnvironments()) != 1 || environments.GetEnvironments()[0].GetName() != "development" {
		t.Errorf("%v, %v", environments, err)
	}
	deployments, err := a.deployments.ListDeployments(t.Context(), &pb.ListDeploymentsRequest{})
	if err != nil || len(deployments.GetDeployments()) == 0 {
		t.Fatal(err)
	}
	records, err := a.audits.ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{})
	if err != nil || len(records.GetRecords()) == 0 {
		t.Fatal(err)
	}
	a.node.Notify(&pb.NotificationValue{Name: "ours", Type: "webhook", Environments: []string{"development"}}, &pb.NotificationValue{Name: "all", Type: "webhook"},
		&pb.NotificationValue{Name: "both", Type: "webhook", Environments: []string{"development", "production"}})
	targets, err := pb.NewNotificationServiceClient(a.conn).ListNotifications(t.Context(), &pb.ListNotificationsRequest{})
	if err != nil || len(targets.GetNotifications()) != 1 || targets.GetNotifications()[0].GetName() != "ours" {
		t.Errorf("%v, %v", targets, err)
	}
	seen := ""
	for _, d := range deployments.GetDeployments() {
		seen += d.GetEnvironment() + " "
	}
	for _, r := range records.GetRecords() {
		seen += r.GetEnvironment() + " "
	}
	if strings.Contains(seen, "production") {
		t.Errorf("it sees %s", fmt.Sprint(seen))
	}
}
