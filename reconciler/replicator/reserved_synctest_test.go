package replicator

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/blobstore"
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
		l.apply(fsm.ReserveData("dev", "large", "commit", []versioncodec.Reference{{Path: "large", SHA256: hash, Size: int64(len(large))}})[0])
		l.heldBy(large, "a")
		if l.sent.Load() == 0 {
			l.t.Fatal("the large transfer has not started")
		}
		l.commit(parcels)
		l.heldBy(parcels, "a", "b")
	})
}

func TestSmallReservationIsFetchedWithinTheStep(t *testing.T) {
	inLab(t, func(l *lab) {
		l.commit(parcels)
		l.heldBy(parcels, "a", "b")
		fetcher := ReservationFetcher{
			Replicator: l.third(func(c *Config) { c.Room = func() int64 { return 0 } }),
			BulkBytes:  int64(len(parcels)),
			Background: func(BulkTransfer) { l.t.Error("a bulk transfer was started") },
		}
		if err := fetcher.Step(l.t.Context()); !errors.Is(err, blobstore.ErrNoRoom) {
			l.t.Errorf("got %v, want %v", err, blobstore.ErrNoRoom)
		}
	})
}

func TestBulkTransferStartsOnceAndEndsWithItsReservation(t *testing.T) {
	inLab(t, func(l *lab) {
		l.commit(parcels)
		var started []BulkTransfer
		fetcher := ReservationFetcher{
			Replicator: l.third(func(*Config) {}),
			Background: func(transfer BulkTransfer) { started = append(started, transfer) },
		}
		l.must(fetcher.Step(l.t.Context()))
		l.must(fetcher.Step(l.t.Context()))
		if len(started) != 1 {
			l.t.Fatalf("%d transfers were started, want 1", len(started))
		}

		file := versioncodec.Reference{Path: parcels, SHA256: hashOf(parcels), Size: int64(len(parcels))}
		l.apply(fsm.ReserveData("prod", "newer", "commit", []versioncodec.Reference{file})[0])

		if done, err := started[0](l.t.Context()); !done || err != nil {
			l.t.Errorf("after a newer reservation, done is %t, and the error is %v", done, err)
		}
	})
}
