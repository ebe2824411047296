package node

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// beginWithFile takes a version to staging whose data file only the node n2 has.
func (l *lab) beginWithFile(text string) string {
	l.t.Helper()
	return l.beginWithServices(text, "", nil)
}

// beginWithServices is like beginWithFile, with the elements of the list of services and an encoded plan.
func (l *lab) beginWithServices(text, services string, plan []byte) string {
	l.t.Helper()
	file := model.DataFile{Path: "environments/" + l.focus + "/data/a.geojson", SHA256: versioncodec.Digest([]byte(text)), Size: int64(len(text))}
	encoded, digest, err := planning.EncodeVersion(planning.StoredVersion{Dialect: model.NewestDialect, Data: []model.DataFile{file}, Files: []parser.File{
		{Path: parser.DataSourcesPath(l.focus), Content: []byte(`{"datasources":[{"id":"a","type":"GeoJSON","path":"data/a.geojson"}]}`)},
		{Path: parser.MetadataPath(l.focus), Content: []byte(`{"services":[` + services + `]}`)},
	}})
	if err != nil {
		l.t.Fatal(err)
	}
	l.lead(fsm.ReserveData(l.focus, digest, text, []versioncodec.Reference{versioncodec.Reference(file)})[0])
	l.lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{NodeId: "n2", Incarnation: "i2", Index: l.index, Held: []string{file.SHA256}}}})
	l.lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{UploadId: text, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}}})
	l.beginRecorded(l.lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: l.focus, ExpectedSequence: l.environment().Sequence, IdStem: l.focus + "-20260102-030405", Commit: text, Digest: digest, Branch: "main",
		PreviousCommit: l.environment().DeployedCommit(), Voters: []string{"n2"}, Plan: plan,
	}}}).DeploymentID)
	return digest
}

// A node that lacks a file continues serving its old version (I6), and keeps that on its disk although the state has
// dropped it.
func TestNodeThatLacksAFileServesWhatItHas(t *testing.T) {
	l := newDataLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	blobs := n.Data().Blobs()
	put := func(text string) string {
		hash, err := blobs.Put(int64(len(text)), strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	catchUp := func(wantBehind bool, wantDigest string) {
		t.Helper()
		behind, err := n.CatchUp(t.Context(), l.store.State())
		if s := n.Serves()[0]; err != nil || behind != wantBehind || s.Digest != wantDigest || strings.Contains(s.Problem, "a.geojson") != behind {
			t.Fatalf("behind %t, %+v, %v", behind, s, err)
		}
	}
	old := l.beginWithFile("old")
	oldFile := put("old")
	l.activate()
	l.finish()
	catchUp(false, old)
	text := ""
	newest := ""
	for l.store.State().Version(old) != nil {
		text += "+"
		newest = l.beginWithFile(text)
		if response, err := n.Stage(t.Context(), l.question()); err != nil || response.GetAccepted() {
			t.Fatalf("staged without the file: %v, %v", response, err)
		}
		l.activate()
		l.finish()
	}
	catchUp(true, old)
	unknown := put("a later entry may name it")
	for _, caughtUp := range []bool{false, true} {
		l.caughtUp.Store(caughtUp)
		if err := n.Prune(); err != nil || blobs.Has(unknown) == caughtUp {
			t.Errorf("caught up %t: %v, %v", caughtUp, blobs.Hashes(), err)
		}
	}
	if _, err := n.versions.get(old); err != nil || !blobs.Has(oldFile) {
		t.Errorf("what is served was pruned: %v", err)
	}
	put(text)
	catchUp(false, newest)
	if blobs.Has(oldFile) {
		t.Error("the old file stays")
	}
}

// A node that serves nothing does not wait for a file that nobody has: the other layers are better than none.
func TestActivationWaitsForMissingFiles(t *testing.T) {
	l := newDataLab(t)
	n := l.open()
	defer n.Close()
	for _, serves := range []bool{false, true} {
		l.beginWithFile(fmt.Sprint(serves))
		l.activate()
		l.finish()
		for cause, waits := range map[error]bool{io.ErrUnexpectedEOF: true, replicator.ErrNoHolder: serves} {
			if err := n.loadActive(t.Context(), l.store.State(), l.environment(), failingFetch(cause)); (err != nil) != waits {
				t.Errorf("it serves something: %t, %v: %v", serves, cause, err)
			}
		}
		if !serves {
			l.catchUp(n)
		}
	}
}

func TestPrefetchBeginsAgainForAnotherActivation(t *testing.T) {
	l := newDataLab(t)
	n := l.open()
	defer n.Close()
	l.beginWithFile("roads")
	l.activate()
	p := newPrefetcher(n)
	for _, active := range []fsm.Active{{Epoch: 1, Index: 1}, {Epoch: 1, Index: 2}, {Epoch: 2, Index: 2}} {
		env := *l.environment()
		active.Digest = env.Active.Digest
		env.Active = &active
		if p.ready(t.Context(), l.store.State(), &env) {
			t.Fatalf("%+v is ready by the work for another activation", active)
		}
		wait.Done(t, p.workers.Wait)
		if active.Epoch == 2 && (len(p.succeeded) != 1 || !p.ready(t.Context(), l.store.State(), &env)) {
			t.Error("the end of the work is not told")
		}
	}
}
