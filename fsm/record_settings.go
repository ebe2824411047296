package fsm

func encodeMeta(m *Meta) []byte { return metaCodec.encode(m) }

var metaCodec = codec[Meta]{
	numberField(1, func(m *Meta) *uint32 { return &m.Format }),
	textField(2, func(m *Meta) *string { return &m.ClusterID }),
	textField(3, func(m *Meta) *string { return &m.ClusterName }),
	numberField(4, func(m *Meta) *uint64 { return &m.Epoch }),
	numberField(5, func(m *Meta) *uint64 { return &m.Index }),
	numberField(6, func(m *Meta) *uint64 { return &m.Term }),
	numberField(7, func(m *Meta) *int64 { return &m.Now }),
	numberField(8, func(m *Meta) *uint64 { return &m.Ordinal }),
	optionalField(9, settingsCodec, func(m *Meta) **Settings { return &m.Settings }),
	optionalField(10, pauseCodec, func(m *Meta) **Pause { return &m.Freeze }),
	numberField(11, func(m *Meta) *int64 { return &m.RequestHorizon }),
	numberField(12, func(m *Meta) *uint64 { return &m.AuditSequence }),
	sumField(13, func(m *Meta) *[32]byte { return &m.AuditHead }),
	sumField(14, func(m *Meta) *[32]byte { return &m.AuditAnchor }),
	numberField(15, func(m *Meta) *uint64 { return &m.PollGeneration }),
	numberField(16, func(m *Meta) *uint64 { return &m.Events }),
	textField(17, func(m *Meta) *string { return &m.DefaultEnvironment }),
	numberField(18, func(m *Meta) *int64 { return &m.TermBegan }),
	numberField(19, func(m *Meta) *uint32 { return &m.ShortTerms }),
	numberField(20, func(m *Meta) *uint64 { return &m.SettingsRevision }),
	numberField(21, func(m *Meta) *uint64 { return &m.LastWithdrawal }),
	optionalField(22, endedPausesCodec, func(m *Meta) **endedPauses { return &m.endedFreezes }),
}

// Settings are the shared settings, which are the same on all nodes.
type Settings struct {
	RepositoryURL    string
	Environments     []EnvironmentSettings
	PollInterval     int64
	HistoryLimit     uint32
	DryRun           bool
	MaxFileBytes     int64
	MaxBundleBytes   int64
	MaxFiles         uint32
	FetchTimeout     int64
	FetchMemoryBytes int64
	Identities       map[string]string
	// Notifications are the targets of messages, by name. Format 1 has none.
	Notifications []Notification
	// MaxDataBytes limits all data files together; 0 means the default.
	MaxDataBytes int64
	// FileDigest is the digest of the files that were followed or overruled last.
	FileDigest string
	// Directory is the folder of the repository that has the configuration; empty for its root.
	Directory string
	// MaxDataFileBytes limits one data file; 0 means the default.
	MaxDataFileBytes int64
	// MaxMirrorBytes limits a mirror on disk; 0 means the default.
	MaxMirrorBytes int64
	// MaxHistoryBytes limits what one fetch unpacks; 0 means the default.
	MaxHistoryBytes int64
}

// Environment returns the settings of an environment, or nil.
func (s *Settings) Environment(name string) *EnvironmentSettings {
	if s == nil {
		return nil
	}
	for i := range s.Environments {
		if s.Environments[i].Name == name {
			return &s.Environments[i]
		}
	}
	return nil
}

var settingsCodec = codec[Settings]{
	textField(1, func(s *Settings) *string { return &s.RepositoryURL }),
	listField(2, environmentSettingsCodec, func(s *Settings) *[]EnvironmentSettings { return &s.Environments }),
	numberField(3, func(s *Settings) *int64 { return &s.PollInterval }),
	numberField(4, func(s *Settings) *uint32 { return &s.HistoryLimit }),
	flagField(5, func(s *Settings) *bool { return &s.DryRun }),
	numberField(6, func(s *Settings) *int64 { return &s.MaxFileBytes }),
	numberField(7, func(s *Settings) *int64 { return &s.MaxBundleBytes }),
	numberField(8, func(s *Settings) *uint32 { return &s.MaxFiles }),
	numberField(9, func(s *Settings) *int64 { return &s.FetchTimeout }),
	numberField(10, func(s *Settings) *int64 { return &s.FetchMemoryBytes }),
	textMapField(11, func(s *Settings) *map[string]string { return &s.Identities }),
	textField(12, func(s *Settings) *string { return &s.FileDigest }),
	listField(13, notificationCodec, func(s *Settings) *[]Notification { return &s.Notifications }),
	numberField(14, func(s *Settings) *int64 { return &s.MaxDataBytes }),
	textField(15, func(s *Settings) *string { return &s.Directory }),
	numberField(16, func(s *Settings) *int64 { return &s.MaxDataFileBytes }),
	numberField(17, func(s *Settings) *int64 { return &s.MaxMirrorBytes }),
	numberField(18, func(s *Settings) *int64 { return &s.MaxHistoryBytes }),
}

// EnvironmentSettings is one environment of the settings.
type EnvironmentSettings struct {
	Name   string
	Branch string
	Policy *Policy
	// Verification says which commits have to be signed.
	Verification Verification
}

var environmentSettingsCodec = codec[EnvironmentSettings]{
	textField(1, func(e *EnvironmentSettings) *string { return &e.Name }),
	textField(2, func(e *EnvironmentSettings) *string { return &e.Branch }),
	policyField(3, func(e *EnvironmentSettings) **Policy { return &e.Policy }),
	inlineField(4, verificationCodec, func(e *EnvironmentSettings) *Verification { return &e.Verification }),
}

var verificationCodec = codec[Verification]{
	textField(1, func(v *Verification) *string { return &v.Mode }),
	flagField(2, func(v *Verification) *bool { return &v.EveryCommit }),
}

// Policy says when a deployment may begin, and who has to approve it. Durations are in milliseconds.
type Policy struct {
	RequiresApproval         bool
	MinimumApprovers         uint32
	ForbidAuthorApproval     bool
	ApprovalTimeout          int64
	AutoRollback             bool
	RollbackRequiresApproval bool
	ApproveAfterRollback     bool
	ApproveRewrite           bool
	MinimumRisk              Risk
	HealthCheckTimeout       int64
	StagingTimeout           int64
	Canonical                []byte
	// After is the gate before each deployment, or nil. Earlier formats have none.
	After *Gate
}

var policyCodec = codec[Policy]{
	flagField(1, func(p *Policy) *bool { return &p.RequiresApproval }),
	numberField(2, func(p *Policy) *uint32 { return &p.MinimumApprovers }),
	flagField(3, func(p *Policy) *bool { return &p.ForbidAuthorApproval }),
	numberField(4, func(p *Policy) *int64 { return &p.ApprovalTimeout }),
	flagField(5, func(p *Policy) *bool { return &p.AutoRollback }),
	flagField(6, func(p *Policy) *bool { return &p.RollbackRequiresApproval }),
	flagField(7, func(p *Policy) *bool { return &p.ApproveAfterRollback }),
	flagField(8, func(p *Policy) *bool { return &p.ApproveRewrite }),
	enumField(9, len(riskNames), func(p *Policy) *Risk { return &p.MinimumRisk }),
	numberField(10, func(p *Policy) *int64 { return &p.HealthCheckTimeout }),
	numberField(11, func(p *Policy) *int64 { return &p.StagingTimeout }),
	blobField(12, func(p *Policy) *[]byte { return &p.Canonical }),
	optionalField(13, gateCodec, func(p *Policy) **Gate { return &p.After }),
}
