package sharedsettings

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestKeyChangesOnlyIfAMajorityOfTheVotersAgrees(t *testing.T) {
	const key = "GitOps.HistoryLimit"
	withLimit := func(limit uint32) *pb.SettingsValue {
		return &pb.SettingsValue{HistoryLimit: limit, MaxDataBytes: fsm.InitialMaxDataBytes}
	}
	inEffect := fileOf(withLimit(100))
	for name, test := range map[string]struct {
		// edited has the new value in the file of each voter that has changed the key.
		edited []uint32
		voters int
		want   bool
	}{
		"the only voter":         {[]uint32{5}, 1, true},
		"one of two":             {[]uint32{5}, 2, false},
		"one of three":           {[]uint32{5}, 3, false},
		"two of three":           {[]uint32{5, 5}, 3, true},
		"three different values": {[]uint32{5, 6, 7}, 3, false},
		"two against two":        {[]uint32{5, 5, 6, 6}, 4, false},
		"three of four":          {[]uint32{5, 6, 5, 5}, 4, true},
	} {
		var reports []*fsm.SettingsFile
		for _, limit := range test.edited {
			encoded, err := proto.Marshal(withLimit(limit))
			if err != nil {
				t.Fatal(err)
			}
			change := encodeChange(inEffect.hash(key), inEffect.hash(key))
			reports = append(reports, &fsm.SettingsFile{Settings: encoded, Changes: map[string]string{key: change}})
		}
		source := agreedKeys(inEffect, reports, test.voters)[key]
		if (source != nil) != test.want || (source != nil && source.settings.GetHistoryLimit() != 5) {
			t.Errorf("%s: the key follows %v, want a change: %t", name, source, test.want)
		}
	}
}

func gated(t *testing.T, rules string) *pb.SettingsValue {
	t.Helper()
	return &pb.SettingsValue{
		MaxDataBytes: fsm.InitialMaxDataBytes,
		Environments: []*pb.EnvironmentValue{environment(t, "a", rules), environment(t, "b", "")},
	}
}

func reportOf(t *testing.T, v *pb.SettingsValue) *fsm.SettingsFile {
	t.Helper()
	encoded, err := proto.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return &fsm.SettingsFile{Settings: encoded}
}

func TestEditOfOneFieldKeepsTheOtherFieldsOfARule(t *testing.T) {
	for key, test := range map[string]struct{ before, edited, inEffect, want string }{
		"After.Feeds": {
			"after: {environment: b, healthyFor: 1h}", "after: {environment: b, healthyFor: 1h, feeds: [x]}",
			"after: {environment: b, healthyFor: 24h}", "after: {environment: b, healthyFor: 24h, feeds: [x]}",
		},
		"RemovedFeaturesRisk.Share": {
			"removedFeaturesRisk: {share: 0.2, risk: Medium}", "removedFeaturesRisk: {share: 0.1, risk: Medium}",
			"removedFeaturesRisk: {share: 0.2, risk: Critical}", "removedFeaturesRisk: {share: 0.1, risk: Critical}",
		},
		"AllowedHours.End": {
			`allowedHours: {start: "08:00", end: "16:00"}`, `allowedHours: {start: "08:00", end: "15:00"}`,
			`allowedHours: {start: "10:00", end: "16:00"}`, `allowedHours: {start: "10:00", end: "15:00"}`,
		},
	} {
		key = "GitOps.DeploymentPolicies.a." + key
		if edited := Diff(gated(t, test.before), gated(t, test.edited)); !slices.Equal(edited, []string{key}) {
			t.Fatalf("%s: the edit changes %q", key, edited)
		}
		merged, err := merge(fileOf(gated(t, test.inEffect)), map[string]*file{key: fileOf(gated(t, test.edited))})
		if err != nil || len(Diff(merged, gated(t, test.want))) > 0 {
			t.Errorf("%s: %v, %v", key, merged, err)
		}
	}
}

func TestEditThatDoesNotFitTheSettingsIsUnapplied(t *testing.T) {
	const (
		short = "after: {environment: b, healthyFor: 1h}"
		long  = "after: {environment: b, healthyFor: 24h}"
	)
	for key, test := range map[string]struct{ before, edited, inEffect string }{
		"After":            {short, long, ""},
		"After.HealthyFor": {"", short, long},
	} {
		origins, err := editOrigins(fileOf(gated(t, test.inEffect)), fileOf(gated(t, test.edited)), reportOf(t, gated(t, test.before)))
		if err != nil || origins["GitOps.DeploymentPolicies.a."+key] != unapplied {
			t.Errorf("%s: %v, %v", key, origins, err)
		}
	}
}

func TestEditThatAnEarlierReleaseRecordedStaysPending(t *testing.T) {
	const rule = "GitOps.DeploymentPolicies.a.After"
	inEffect := fileOf(gated(t, "after: {environment: b, healthyFor: 1h}"))
	own := fileOf(gated(t, "after: {environment: b, healthyFor: 2h}"))
	edits, _ := openKeys(inEffect, own, map[string]string{rule: encodeChange(inEffect.hash(rule), inEffect.hash(rule))})
	if !slices.Equal(edits, []string{rule + ".HealthyFor"}) {
		t.Errorf("pending: %q", edits)
	}
}
