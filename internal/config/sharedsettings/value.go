package sharedsettings

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ValueOf is the inverse of fsm.SettingsOf. The result shares maps and lists with s.
func ValueOf(s *fsm.Settings) *pb.SettingsValue {
	v := &pb.SettingsValue{
		RepositoryUrl: s.RepositoryURL, Directory: s.Directory, PollIntervalMs: s.PollInterval, HistoryLimit: s.HistoryLimit,
		DryRun: s.DryRun, Identities: s.Identities, FetchTimeoutMs: s.FetchTimeout, FetchMemoryBytes: s.FetchMemoryBytes,
		MaxFileBytes: s.MaxFileBytes, MaxBundleBytes: s.MaxBundleBytes, MaxFiles: s.MaxFiles, MaxDataBytes: s.MaxDataBytes,
		MaxDataFileBytes: s.MaxDataFileBytes, MaxMirrorBytes: s.MaxMirrorBytes, MaxHistoryBytes: s.MaxHistoryBytes,
	}
	for _, e := range s.Environments {
		value := &pb.EnvironmentValue{Name: e.Name, Branch: e.Branch, Policy: policyValue(e.Policy)}
		if e.Verification.Mode != "" {
			setVerification(value, e.Verification.Mode, e.Verification.EveryCommit)
		}
		v.Environments = append(v.Environments, value)
	}
	for _, n := range s.Notifications {
		v.Notifications = append(v.Notifications, &pb.NotificationValue{
			Name: n.Name, Type: n.Type, Url: n.URL, Secret: n.Secret, Token: n.Token, Channel: n.Channel, Provider: n.Provider,
			Server: n.Server, Username: n.Username, From: n.From, To: n.To,
			Environments: n.Environments, Events: n.Events, OnUnknown: n.OnUnknown,
		})
	}
	return v
}

func policyValue(p *fsm.Policy) *pb.PolicyValue {
	if p == nil {
		return nil
	}
	v := &pb.PolicyValue{
		RequiresApproval: p.RequiresApproval, MinimumApprovers: p.MinimumApprovers, ForbidAuthorApproval: p.ForbidAuthorApproval,
		AutoRollback: p.AutoRollback, RollbackRequiresApproval: p.RollbackRequiresApproval,
		ApproveAfterRollback: p.ApproveAfterRollback, ApproveRewrite: p.ApproveRewrite, MinimumRisk: pb.RiskValue(p.MinimumRisk),
		ApprovalTimeoutMs: p.ApprovalTimeout, HealthCheckTimeoutMs: p.HealthCheckTimeout, StagingTimeoutMs: p.StagingTimeout,
		Canonical: p.Canonical,
	}
	if gate := p.After; gate != nil {
		v.After = &pb.GateValue{Environment: gate.Environment, HealthyForMs: gate.HealthyFor, Feeds: strings.Fields(gate.Feeds)}
	}
	return v
}
