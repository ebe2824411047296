package node

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/content"
)

// beginWithFile takes a version to staging whose data file only the node n2 has.
func (l *lab) beginWithFile(text string) string {
	l.t.Helper()
	file := catalog.DataFile{Path: "environments/" + l.focus + "/data/a.geojson", SHA256: bundle.Digest([]byte(text)), Size: int64(len(text))}
	encoded, digest, err := content.Encode(content.Bundle{Dialect: catalog.WithData, Data: []catalog.DataFile{file}, Files: []catalog.File{
		{Path: catalog.DataSourcesPath(l.focus), Content: []byte(`{"datasources":[{"id":"a","type":"GeoJSON","path":"data/a.geojson"}]}`)},
		{Path: catalog.MetadataPath(l.focus), Content: []byte(`{"services":[]}`)},
	}})
	if err != nil {
		l.t.Fatal(err)
	}
	l.lead(fsm.ReserveData(l.focus, digest, text, []bundle.Reference{bundle.Reference(file)})[0])
	l.lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{NodeId: "n2", Incarnation: "i2", Index: l.index, Held: []string{file.SHA256}}}})
	l.lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{UploadId: text, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: bundle.Compress(encoded)}}})
	l.beginRecorded(l.lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: l.focus, ExpectedSequence: l.environment().Sequence, IdStem: l.focus + "-20260102-030405", Commit: text, Digest: digest, Branch: "main",
		PreviousCommit: l.environment().DeployedCommit(), Voters: []string{"n2"},
	}}}).DeploymentID)
	return digest
}

// A node that lacks a file goes on serving its old version (I6), and keeps that on its disk although the state has dropped it.
func TestNodeThatLacksAFileServesWhatItHas(t *testing.T) {
	l := newLab(t)
	l.lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n1", Incarnation: "i1", Available: true, Format: fsm.FourthFormat}}})
	l.lead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FourthFormat}}})
	l.lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n2", Incarnation: "i2"}}})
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
	old, oldFile := l.beginWithFile("old"), put("old")
	l.activate()
	l.finish()
	catchUp(false, old)
	text, newest := "", ""
	for l.store.State().Bundle(old) != nil {
		text += "+"
		newest = l.beginWithFile(text)
		if answer, err := n.Stage(t.Context(), l.question()); err != nil || answer.GetAccepted() {
			t.Fatalf("staged without the file: %v, %v", answer, err)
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
	if _, err := n.bundles.get(old); err != nil || !blobs.Has(oldFile) {
		t.Errorf("what is served was pruned: %v", err)
	}
	put(text)
	if catchUp(false, newest); blobs.Has(oldFile) {
		t.Error("the old file stays")
	}
}
