package planning

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// storeLayers stores a version with the layers that withLayers describes, and returns its digest.
func storeLayers(t *testing.T, store *fsm.Store, layers string) string {
	t.Helper()
	stored := storedWithLayers(layers)
	encoded, digest, err := EncodeVersion(stored)
	if err != nil {
		t.Fatal(err)
	}
	var files []versioncodec.Reference
	for _, file := range stored.Data {
		files = append(files, versioncodec.Reference(file))
	}
	applyTo(t, store, fsm.ReserveData("production", digest, "commit", files)[0])
	chunk := &pb.UploadChunk{UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}
	applyTo(t, store, &pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: chunk}})
	return digest
}

func TestPlanNamesTheLayersThatARollbackRecorded(t *testing.T) {
	// A rollback goes from wrong to good, and a later commit brings next.
	for name, test := range map[string]struct{ good, wrong, next, want string }{
		"the data return":                     {"a:1 b:1", "a:2 b:1", "a:2 b:3", "a"},
		"the data return under another title": {"a:1", "a:2:Wrong", "a:2:Other", "a"},
		"the data of two layers return":       {"a:1 b:1", "a:2 b:2", "a:2 b:2", "a b"},
		"corrected data keep the title":       {"a:1", "a:2:Wrong", "a:3:Wrong", ""},
		"the title returns with other data":   {"a:1", "a:1:Wrong", "a:2:Wrong", "a"},
		"the access returns":                  {"a:1", "a:1:Title:private", "a:1:Title:private", "a"},
		"a new layer returns":                 {"b:1", "a:2 b:1", "a:2 b:1", "a"},
		"a new layer gets corrected data":     {"b:1", "a:2 b:1", "a:3 b:1", ""},
		"a removal returns":                   {"a:1 b:1", "b:1", "b:2", "a"},
		"another layer gets the same data":    {"a:1 b:1", "a:2 b:1", "a:1 b:2", ""},
	} {
		store := newCluster(t, "production")
		good := storeLayers(t, store, test.good)
		wrong := storeLayers(t, store, test.wrong)
		rolledBack := RolledBackLayers{}
		for _, digest := range NewVersions(nil).RolledBackDigests(store.State(), "production", wrong, good) {
			rolledBack[digest] = "production-1"
		}

		plan, _ := Make(Request{Environment: "production", Before: withLayers(t, test.good), After: withLayers(t, test.next), RolledBack: rolledBack})
		var named []string
		for _, reason := range plan.Reasons {
			if reason.Code == model.ReasonRolledBack {
				named = append(named, reason.Subject)
			}
		}
		if got := strings.Join(named, " "); got != test.want {
			t.Errorf("%s: the plan names %q, want %q", name, got, test.want)
		}
	}
}
