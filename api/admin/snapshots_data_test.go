package admin

import (
	"bytes"
	"context"
	"errors"
	"io"
	"path/filepath"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestBackupsWithDataThatAreRefused(t *testing.T) {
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
		file := bytes.NewBuffer(foreignBackup(t, test.content))
		blobs, err := blobstore.Open(blobstore.Config{Directory: filepath.Join(t.TempDir(), "data"), Room: func() int64 { return test.room }})
		if err != nil {
			t.Fatal(err)
		}
		header := &pb.RestoreSnapshotHeader{Digest: bundle.Digest(file.Bytes()) + test.digest, Size: uint64(file.Len())}
		file.Truncate(file.Len() - test.missing)
		_, err = readBackup(header, file, blobs.Lease())
		refused := &problem{}
		if errors.As(err, &refused) != (err != nil) || refused.reason != reason || err == nil && !blobs.Has(bundle.Digest([]byte("roads"))) {
			t.Errorf("want %q: %v", reason, err)
		}
	}
}

// ownDisk is a DataStore for restores only.
type ownDisk struct {
	DataStore

	blobs *blobstore.Store
}

func (d ownDisk) Blobs() *blobstore.Store { return d.blobs }

// noReservations fails where other nodes would begin to fetch files.
type noReservations struct{ Proposer }

func (p noReservations) Propose(ctx context.Context, id string, issued int64, caller *pb.Caller, payload *pb.Payload) (fsm.Result, error) {
	if payload.GetReserveData() != nil {
		return fsm.Result{}, errOverloaded
	}
	return p.Proposer.Propose(ctx, id, issued, caller, payload)
}

// foreignBackup returns the backup of a cluster with another name. Its one data file is sound if the content is "roads".
func foreignBackup(t *testing.T, content string) []byte {
	t.Helper()
	roads := bundle.Reference{Path: "roads.geojson", SHA256: bundle.Digest([]byte("roads")), Size: 5}
	encoded, err := bundle.Encode([]bundle.File{roads.File()})
	store := fsm.NewStore(fsm.New())
	for _, payload := range []*pb.Payload{
		{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "c2", ClusterName: "other", Settings: &pb.SettingsValue{
			Environments: []*pb.EnvironmentValue{{Name: "production", Branch: "main", Policy: &pb.PolicyValue{}}},
		}}}},
		{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FourthFormat}}},
		{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n9", Incarnation: "i9"}}},
		fsm.ReserveData("production", "digest", "commit", []bundle.Reference{roads})[0],
		{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{NodeId: "n9", Incarnation: "i9", Index: 4, Held: []string{roads.SHA256}}}},
		{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
			UploadId: "u", Digest: bundle.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: bundle.Compress(encoded),
		}}},
	} {
		data, encodeErr := fsm.Encode(fsm.Header{Term: 1, ProposedAt: epoch.UnixMilli()}, payload)
		result, applyErr := store.Apply(fsm.Entry{Index: store.State().Index() + 1, Term: 1, Data: data})
		err = errors.Join(err, encodeErr, applyErr, result.Err())
	}
	var file bytes.Buffer
	if err := errors.Join(err, fsm.WriteBackup(&file, store.State(), func(w io.Writer, _ *fsm.DataFile) error {
		_, err := io.WriteString(w, content)
		return err
	})); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestFilesOfAForeignBackupAreSpreadOnlyByForce(t *testing.T) {
	blobs, err := blobstore.Open(blobstore.Config{Directory: filepath.Join(t.TempDir(), "data")})
	if err != nil {
		t.Fatal(err)
	}
	a := serve(t, func(c *Config) { c.Data, c.Proposer = ownDisk{blobs: blobs}, noReservations{c.Proposer} })
	a.enableDataStore()
	file := foreignBackup(t, "roads")
	restore := func(force bool) error {
		stream, err := a.clusters.RestoreSnapshot(t.Context())
		if err != nil {
			return err
		}
		header := &pb.RestoreSnapshotHeader{Digest: bundle.Digest(file), Size: uint64(len(file)), Reason: "a test", Force: force}
		_ = stream.Send(&pb.RestoreSnapshotRequest{Header: header, Data: file}) // the answer says what is wrong
		_, err = stream.CloseAndRecv()
		return err
	}
	wantCode(t, restore(false), codes.FailedPrecondition, "FOREIGN_BACKUP")
	wantCode(t, restore(true), codes.ResourceExhausted, "OVERLOADED")
}
