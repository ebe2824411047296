package admin

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/config/sharedsettings"
	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// fileValue returns the settings of a node's file.
func fileValue() *pb.SettingsValue {
	return &pb.SettingsValue{
		RepositoryUrl: "https://git.example.org/config.git", PollIntervalMs: 30_000, HistoryLimit: 100, MaxFileBytes: 1 << 20,
		MaxBundleBytes: 2 << 20, MaxDataBytes: 3 << 20, MaxFiles: 10, FetchTimeoutMs: 1000, FetchMemoryBytes: 64 << 20, Identities: map[string]string{"Ada": "ada"},
		Environments: []*pb.EnvironmentValue{{
			Name: "production", Branch: "main", Policy: &pb.PolicyValue{Canonical: []byte(`{"minimumApprovers":1,"forcePush":"approve"}`)},
			Verification: &pb.VerificationValue{Mode: "required"},
		}},
	}
}

// applySettingsFile puts the settings of a file into effect and returns them.
func applySettingsFile(t *testing.T, file *pb.SettingsValue) *fsm.Settings {
	t.Helper()
	n := admintest.New(t)
	n.Lead(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: file}}})
	return n.Store().State().Settings()
}

// The keys of all settings that differ from those in effect are named, but not their values.
func TestDifferingSettings(t *testing.T) {
	state := applySettingsFile(t, fileValue())
	tests := map[string]func(*pb.SettingsValue){
		"": func(v *pb.SettingsValue) { v.Identities = map[string]string{"ADA": "ada"} }, // the settings in effect have the name in lower case
		"GitOps.Identities.ada GitOps.Identities.grace": func(v *pb.SettingsValue) { v.Identities = map[string]string{"Grace": "grace"} },
		"GitOps.RepositoryUrl":                          func(v *pb.SettingsValue) { v.RepositoryUrl = "https://other.example.org" },
		"GitOps.Environments.production.Branch":         func(v *pb.SettingsValue) { v.Environments[0].Branch = "live" },
		"GitOps.Environments.staging": func(v *pb.SettingsValue) {
			v.Environments = append(v.Environments, &pb.EnvironmentValue{Name: "staging"})
		},
		"GitOps.Environments.production": func(v *pb.SettingsValue) { v.Environments = nil },
		"GitOps.DeploymentPolicies.production.MinimumApprovers": func(v *pb.SettingsValue) {
			v.Environments[0].Policy.Canonical = []byte(`{"minimumApprovers":2,"forcePush":"approve"}`)
		},
		"GitOps.Verifications.production.Commits": func(v *pb.SettingsValue) { v.Environments[0].Verification.EveryCommit = true },
	}
	for want, alter := range tests {
		file := fileValue()
		alter(file)
		if got := strings.Join(DifferingSettings(state, file), " "); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
	if keys := DifferingSettings(nil, fileValue()); keys != nil {
		t.Errorf("before there are settings: %v", keys)
	}
}

// No field of the settings is left out of the comparison.
func TestDifferingSettingsLookAtEveryField(t *testing.T) {
	n := admintest.New(t)
	whole := func() *pb.SettingsValue {
		v := fileValue()
		v.Notifications = []*pb.NotificationValue{{Name: "chat", Type: "teams", Url: "${HOOK}"}}
		return v
	}
	n.Notify()
	n.Lead(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: whole()}}})
	settings := *n.Store().State().Settings()
	settings.MaxDataBytes = whole().GetMaxDataBytes() // as from format 3 on
	state := &settings
	fields := (&pb.SettingsValue{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		file := whole()
		message := file.ProtoReflect()
		field := fields.Get(i)
		switch {
		case field.Kind() == protoreflect.BoolKind:
			message.Set(field, protoreflect.ValueOfBool(true))
		case !message.Has(field) && field.Kind() == protoreflect.StringKind:
			message.Set(field, protoreflect.ValueOfString("other"))
		case !message.Has(field) && field.Kind() == protoreflect.Int64Kind:
			message.Set(field, protoreflect.ValueOfInt64(1))
		default:
			message.Clear(fields.Get(i))
		}
		if len(DifferingSettings(state, file)) == 0 {
			t.Errorf("%s is not compared", fields.Get(i).Name())
		}
	}
}

// A node whose settings file differs counts as unhealthy and names the keys. If an admin has overruled the file, the
// node is healthy and still names them.
func TestNoticesOfASettingsFile(t *testing.T) {
	n := admintest.New(t)
	n.Lead(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: fileValue()}}})
	state := n.Store().State()
	slower := fileValue()
	slower.PollIntervalMs = 60_000
	const key = "GitOps.Watcher.PollIntervalSeconds"
	for _, tt := range []struct {
		name, digest string
		file         *pb.SettingsValue
		notice       bool
		overruled    []string
	}{
		{"the file in force", "d1", fileValue(), false, nil},
		{"the same in other words", "d2", fileValue(), false, nil},
		{"another file", "d2", slower, true, nil},
		{"overruled", "d1", slower, false, []string{key}},
	} {
		encoded, err := proto.Marshal(tt.file)
		if err != nil {
			t.Fatal(err)
		}
		v := serverView{
			member: RaftServer{ID: "n1"}, state: state, node: &fsm.Node{ID: "n1", Available: true, SettingsDigest: tt.digest},
			queried: true, response: &pb.GetNodeStatusResponse{SettingsDigest: tt.digest, Settings: encoded},
		}
		m := v.message()
		said := strings.Contains(strings.Join(m.GetNotices(), "; "), "in "+key+"; make the change")
		if said != tt.notice || m.GetHealthy() == tt.notice || !slices.Equal(m.GetOverruledKeys(), tt.overruled) {
			t.Errorf("%s: %v", tt.name, m)
		}
	}
}

// The settings file of a node is compared only if the node has sent it.
func TestSettingsFilesThatAreNotKnown(t *testing.T) {
	state := serve(t).node.Store().State()
	for name, encoded := range map[string][]byte{"nothing": nil, "garbage": {0xff}} {
		if keys, known := (serverView{state: state, response: &pb.GetNodeStatusResponse{Settings: encoded}}).ownFile(); known {
			t.Errorf("%s differs in %q", name, keys)
		}
	}
}

func TestStatusNamesAKeyThatIsNotApplied(t *testing.T) {
	a := serve(t)
	file := sharedsettings.ValueOf(a.state().Settings())
	file.HistoryLimit = 7
	encoded := must(proto.Marshal(file))(t)
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordSettingsFile{RecordSettingsFile: &pb.RecordSettingsFile{
		NodeId: "n1", Incarnation: "i1", Digest: "d2", Settings: encoded,
		Changes: must(sharedsettings.Changes(a.state(), "n1", "d2", encoded))(t),
	}}})
	entries := must(a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{}))(t).GetAttention().GetEntries()
	named := slices.ContainsFunc(entries, func(e *pb.AttentionEntry) bool {
		// The prefix keeps the notice from blocking a rolling restart.
		return e.GetCode() == "settings_not_applied" && !e.GetInformational() &&
			strings.HasPrefix(e.GetMessage(), health.SettingsNotice) && strings.Contains(e.GetMessage(), "GitOps.HistoryLimit")
	})
	if !named {
		t.Errorf("the entries are %v", entries)
	}
}
