package replicator

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// retain records a version with the reserved file, which no environment serves or stages.
func (l *lab) retain(text string) {
	file := versioncodec.Reference{Path: text, SHA256: hashOf(text), Size: int64(len(text))}
	encoded, err := versioncodec.Encode([]versioncodec.File{file.File()})
	l.must(err)
	l.apply(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: "u", Digest: versioncodec.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	l.commit()
}

func TestEphemeralReplicaKeepsOtherFilesOnlyWhileNeeded(t *testing.T) {
	inLab(t, func(l *lab) {
		replica := l.third(func(c *Config) { c.Ephemeral = true })
		fetcher := ReservationFetcher{Replicator: replica, BulkBytes: bulkBytes}
		holds := func(when string, want bool) {
			l.t.Helper()
			l.must(fetcher.Step(l.t.Context()))
			l.must(replica.FetchRetained(l.t.Context()))
			if got := replica.Blobs().Has(hashOf(parcels)); got != want {
				l.t.Errorf("%s, the replica has the file: %t", when, got)
			}
		}
		setAvailable := func(available bool) {
			for _, id := range []string{"a", "b"} {
				l.apply(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: id, Incarnation: id, Available: available}}})
			}
		}
		l.commit(parcels)
		l.heldBy(parcels, "a", "b")
		holds("while it is reserved", false)
		l.retain(parcels)
		holds("while it is retained", false)

		l.must(replica.Fetch(l.t.Context(), []string{hashOf(parcels)}, nil))
		l.must(replica.Report(l.t.Context()))
		holds("just after somebody needed it", true)
		setAvailable(false)
		time.Sleep(borrowFor)
		holds("I20: while it may be the last copy", true)
		setAvailable(true)
		holds("once a voter has it", false)
	})
}
