package sharedsettings

import (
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
