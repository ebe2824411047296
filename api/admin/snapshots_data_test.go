package admin

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestBackupsWithDataThatAreRefused(t *testing.T) {
	a := serve(t)
	a.enableDataStore()
	roads := bundle.Reference{Path: "roads.geojson", SHA256: bundle.Digest([]byte("roads")), Size: 5}
	encoded, err := bundle.Encode([]bundle.File{roads.File()})
	if err != nil {
		t.Fatal(err)
	}
	since := a.node.Lead(fsm.ReserveData("production", "digest", "commit", []bundle.Reference{roads})[0]).Index
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{NodeId: "n1", Incarnation: "i1", Index: since, Held: []string{roads.SHA256}}}})
	a.node.Lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: "u", Digest: bundle.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: bundle.Compress(encoded),
	}}})
	for reason, test := range map[string]struct {
		content, digest string
		room            int64
		missing         int
	}{
		"":               {content: "roads", room: 5},
		"no_room":        {content: "roads", room: 4},
		"backup_damaged": {content: "toads", room: 5},
		"backup_digest":  {content: "roads", room: 5, digest: "another"},
		"cut_off":        {content: "roads", room: 5, missing: 1},
	} {
		var file bytes.Buffer
		blobs, err := blobstore.Open(blobstore.Config{Directory: filepath.Join(t.TempDir(), "data"), Room: func() int64 { return test.room }})
		if err = errors.Join(err, fsm.WriteBackup(&file, a.node.Store().State(), func(w io.Writer, _ *fsm.DataFile) error {
			_, err := io.WriteString(w, test.content)
			return err
		})); err != nil {
			t.Fatal(err)
		}
		header := &pb.RestoreSnapshotHeader{Digest: bundle.Digest(file.Bytes()) + test.digest, Size: uint64(file.Len())}
		file.Truncate(file.Len() - test.missing)
		_, err = readBackup(header, &file, blobs.Lease())
		refused := &problem{}
		if errors.As(err, &refused) != (err != nil) || refused.reason != reason || err == nil && !blobs.Has(roads.SHA256) {
			t.Errorf("want %q: %v", reason, err)
		}
	}
}
