package replicator

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestI22BulkTransferDelaysNoOtherEnvironment(t *testing.T) {
	inLab(t, func(l *lab) {
		l.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Reason: "test", Settings: &pb.SettingsValue{
			Environments: []*pb.EnvironmentValue{{Name: "dev", Branch: "main", Policy: &pb.PolicyValue{}}, {Name: "prod", Branch: "main", Policy: &pb.PolicyValue{}}},
		}}}})
		large := strings.Repeat("x", bulkBytes+1)
		lease := l.nodes["a"].Blobs().Lease()
		defer lease.Release()
		hash, err := lease.Put(int64(len(large)), strings.NewReader(large))
		l.must(err)
		l.apply(fsm.ReserveData("dev", "large", "commit", []bundle.Reference{{Path: "large", SHA256: hash, Size: int64(len(large))}})[0])
		l.heldBy(large, "a")
		if l.sent.Load() == 0 {
			l.t.Fatal("the large transfer has not started")
		}
		l.commit(parcels)
		l.heldBy(parcels, "a", "b")
	})
}
