package admin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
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
		header := &pb.RestoreSnapshotHeader{Digest: versioncodec.Digest(file.Bytes()) + test.digest, Size: uint64(file.Len())}
		file.Truncate(file.Len() - test.missing)
		_, err = readBackup(header, file, blobs.Lease())
		refused, ok := errors.AsType[*problem](err)
		if !ok {
			refused = &problem{}
		}
		if ok != (err != nil) || string(refused.reason) != reason || (err == nil && !blobs.Has(versioncodec.Digest([]byte("roads")))) {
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
	roads := versioncodec.Reference{Path: "roads.geojson", SHA256: versioncodec.Digest([]byte("roads")), Size: 5}
	encoded, err := versioncodec.Encode([]versioncodec.File{roads.File()})
	store := fsm.NewStore(fsm.New())
	for _, payload := range []*pb.Payload{
		{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "c2", ClusterName: "other", Settings: &pb.SettingsValue{
			Environments: []*pb.EnvironmentValue{{Name: "production", Branch: "main", Policy: &pb.PolicyValue{}}},
		}}}},
		{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FormatVersion}}},
		{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n9", Incarnation: "i9"}}},
		fsm.ReserveData("production", "digest", "commit", []versioncodec.Reference{roads})[0],
		{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{NodeId: "n9", Incarnation: "i9", Index: 4, Held: []string{roads.SHA256}}}},
		{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
			UploadId: "u", Digest: versioncodec.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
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
	a := serve(t, func(c *Config) {
		c.Data = ownDisk{blobs: blobs}
		c.Proposer = noReservations{c.Proposer}
	})
	file := foreignBackup(t, "roads")
	restore := func(force bool) error {
		stream, err := a.clusters.RestoreSnapshot(t.Context())
		if err != nil {
			return err
		}
		header := &pb.RestoreSnapshotHeader{Digest: versioncodec.Digest(file), Size: uint64(len(file)), Reason: "a test", Force: force}
		_ = stream.Send(&pb.RestoreSnapshotRequest{Header: header, Data: file}) // the response says what is wrong
		_, err = stream.CloseAndRecv()
		return err
	}
	wantCode(t, restore(false), codes.FailedPrecondition, "FOREIGN_BACKUP")
	wantCode(t, restore(true), codes.ResourceExhausted, "OVERLOADED")
}

// ownBackups is a store that writes backups of its own files.
type ownBackups struct{ ownDisk }

func (ownBackups) WriteBackup(_ context.Context, w io.Writer, state *fsm.State) error {
	return fsm.WriteBackup(w, state, func(w io.Writer, f *fsm.DataFile) error {
		_, err := io.WriteString(w, strings.TrimSuffix(f.Path, ".geojson"))
		return err
	})
}

func serveWithData(t *testing.T, alter ...func(*Config)) *api {
	t.Helper()
	blobs := must(blobstore.Open(blobstore.Config{Directory: filepath.Join(t.TempDir(), "data")}))(t)
	return serve(t, append(alter, func(c *Config) { c.Data = ownBackups{ownDisk{blobs: blobs}} })...)
}

func (a *api) save(t *testing.T) (file []byte, err error) {
	t.Helper()
	stream := must(a.clusters.SaveSnapshot(t.Context(), &pb.SaveSnapshotRequest{}))(t)
	for {
		part, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return file, nil
		} else if err != nil {
			return nil, err
		}
		file = append(file, part.GetData()...)
	}
}

// restore sends a backup in two messages.
func (a *api) restore(t *testing.T, file []byte) (*pb.RestoreSnapshotResponse, error) {
	t.Helper()
	stream := must(a.clusters.RestoreSnapshot(t.Context()))(t)
	header := &pb.RestoreSnapshotHeader{Digest: versioncodec.Digest(file), Size: uint64(len(file)), Reason: "a test", Actor: "grace", Force: true}
	_ = stream.Send(&pb.RestoreSnapshotRequest{Header: header, Data: file[:9]}) // the response says what is wrong
	_ = stream.Send(&pb.RestoreSnapshotRequest{Data: file[9:]})
	return stream.CloseAndRecv()
}

// afterReservation calls a function as soon as data files were reserved.
type afterReservation struct {
	Proposer
	then func(reserved uint64, hashes []string)
}

func (p afterReservation) Propose(ctx context.Context, id string, issued int64, caller *pb.Caller, payload *pb.Payload) (fsm.Result, error) {
	result, err := p.Proposer.Propose(ctx, id, issued, caller, payload)
	var hashes []string
	for _, f := range payload.GetReserveData().GetFiles() {
		hashes = append(hashes, f.GetSha256())
	}
	if len(hashes) > 0 {
		p.then(result.Index, hashes)
	}
	return result, err
}

// A backup is restored when a majority of the voters has its files, and only then (I20).
func TestBackupWithDataIsRestored(t *testing.T) {
	from := serveWithData(t)
	from.deploy(from.commitData(t, "development", "first", "roads", "rivers"))
	from.deploy(from.commitData(t, "development", "second", "roads"))
	must(pb.NewDataServiceClient(from.conn).RemoveDataFile(t.Context(), &pb.RemoveDataFileRequest{Sha256: dataReference("rivers").SHA256, Reason: "private"}))(t)
	file := must(from.save(t))(t)
	for _, refusal := range []string{"", "NO_ROOM", "BACKUP_INCOMPLETE"} {
		var a *api
		a = serveWithData(t, func(c *Config) {
			c.Proposer = afterReservation{c.Proposer, func(reserved uint64, hashes []string) {
				if !slices.Equal(hashes, []string{dataReference("roads").SHA256}) {
					t.Errorf("reserved: %q", hashes)
				}
				report := &pb.RecordData{NodeId: "n1", Incarnation: "i1", Index: reserved}
				switch refusal {
				case "":
					report.Held = hashes
				case "NO_ROOM":
					report.NoRoom = hashes
				default:
					a.node.Call(fsm.ReserveData("", "another backup", "", []versioncodec.Reference{dataReference("lakes")})[0])
				}
				a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: report}})
			}}
		})
		response, err := a.restore(t, file)
		if refusal != "" {
			if got := clientErrorOf(t, err); got.reason != refusal || got.message == "" || a.node.Environment("development").Active != nil {
				t.Errorf("%+v, want %s", got, refusal)
			}
			continue
		}
		prototest.Has(t, must(response, err)(t), `applied_index: %d epoch: %d environments: 1`, a.state().Index(), from.state().Meta().Epoch+1)
		if missing := response.GetMissingData(); len(missing) != 0 || a.lastAudited().Actor != "grace" {
			t.Errorf("missing: %q, audited: %+v", missing, a.lastAudited())
		}
		if f := a.state().DataFile(dataReference("roads").SHA256); f.Path != "roads.geojson" || f.Size != 5 || len(f.Copies) != 1 {
			t.Errorf("%+v", f)
		}
	}
}

func TestBackupWithoutItsDataIsRefused(t *testing.T) {
	a := serve(t)
	a.deploy(a.commitData(t, "development", "first", "roads"))
	if _, err := a.save(t); err == nil {
		t.Error("a server that lacks the file saved it")
	}
}

func TestRestoreNamesTheLayersThatItPublishes(t *testing.T) {
	from := serve(t)
	from.deploy(from.commit(t, admintest.Commit("aa"), files("Roads", "a.geojson")))
	file := must(from.save(t))(t)
	for open, want := range map[bool][]string{true: {"development/cadastre", "development/roads"}, false: nil} {
		t.Run(fmt.Sprint("development is open: ", open), func(t *testing.T) {
			t.Parallel() // each restore waits for a head
			a := serve(t, func(c *Config) { c.Access.OpenPreviews = open })
			if got := must(a.restore(t, file))(t).GetPublicLayers(); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
				t.Errorf("%q, want %q", got, want)
			}
		})
	}
}
