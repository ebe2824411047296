package fsm_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// parts returns the commands that store a data file.
func parts(data []byte, together ...string) []*pb.StoreData {
	var out []*pb.StoreData
	for offset := 0; offset < max(1, len(data)); offset += fsm.DataPart {
		out = append(out, &pb.StoreData{
			Sha256: hashOf(data), Size: int64(len(data)), Path: "environments/common/data/a.geojson", Offset: int64(offset),
			Data: versioncodec.Compress(data[offset:min(len(data), offset+fsm.DataPart)]), Together: together,
		})
	}
	return out
}

func (l *lab) storeData(data []byte) string {
	l.t.Helper()
	for _, part := range parts(data) {
		l.ok(l.lead(part))
	}
	return hashOf(data)
}

// dataLab is a lab in which format 3 is enabled.
func dataLab(t *testing.T, limit int64) *lab {
	l := newLab(t)
	l.raise(thirdFormat)
	settings := settings(environment("production", plainPolicy()))
	settings.MaxDataBytes = limit
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings, Reason: "the limit"}))
	return l
}

// deployData deploys a version that refers to a data file.
func (l *lab) deployData(commit string, data []byte) string {
	l.t.Helper()
	command := l.createData(commit, data)
	id := l.ok(l.lead(command)).DeploymentID
	l.run("production", id)
	l.advance(minute)
	return id
}

func (l *lab) createData(commit string, data []byte) *pb.CreateDeployment {
	l.t.Helper()
	encoded, err := versioncodec.Encode([]versioncodec.File{
		{Path: "environments/production/metadata.json", Content: []byte(commit)},
		versioncodec.Reference{Path: "environments/production/data/a.geojson", SHA256: hashOf(data), Size: int64(len(data))}.File(),
	})
	if err != nil {
		l.t.Fatal(err)
	}
	digest := versioncodec.Digest(encoded)
	l.ok(l.lead(&pb.UploadChunk{UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}))
	command := l.creation("production", commit, commit)
	command.Digest = digest
	return command
}

// I11: a new leader continues where the last one stopped. What comes out is what went in.
func TestI11DataFileInParts(t *testing.T) {
	l := dataLab(t, 0)
	data := bytes.Repeat([]byte("features "), 100_000)
	all := parts(data)
	l.ok(l.lead(all[0]))
	l.refused(l.lead(all[2]), fsm.ClassAborted, "part_out_of_order")
	l.newTerm()
	l.ok(l.lead(all[0])) // it is there already
	for _, part := range all[1:] {
		l.ok(l.lead(part))
	}
	file := l.state.DataFile(hashOf(data))
	var out bytes.Buffer
	if _, err := file.WriteTo(&out); err != nil || !file.Complete() || !bytes.Equal(out.Bytes(), data) {
		t.Fatalf("%d bytes came back, complete %v, %v", out.Len(), file.Complete(), err)
	}
	l.storeData(nil)
	wrong := parts([]byte("text"))[0]
	wrong.Sha256 = hashOf([]byte("other"))
	if got := l.ok(l.lead(wrong)); got.Value != 0 || l.state.DataFile(wrong.GetSha256()) != nil {
		t.Fatal("a file is stored under the hash of another one")
	}
}

// The oldest targets of rollbacks make room for a new file. What is in use does not.
func TestDataFilesStayWithinTheLimit(t *testing.T) {
	l := dataLab(t, 3000)
	var ids []string
	for _, name := range []string{"a", "b", "c", "d"} {
		data := bytes.Repeat([]byte(name), 1000)
		l.storeData(data)
		ids = append(ids, l.deployData("commit-"+name, data))
	}
	if l.state.DataFile(hashOf(bytes.Repeat([]byte("a"), 1000))) != nil || l.state.DataFile(hashOf(bytes.Repeat([]byte("b"), 1000))) == nil {
		t.Fatal("not the oldest file was dropped")
	}
	l.refused(l.submit("admin", &pb.RollbackCommand{Environment: "production", ToDeploymentId: ids[0], Reason: "back"}), fsm.ClassPrecondition, "no_content")
	r := l.lead(parts(bytes.Repeat([]byte("e"), 2001))[0])
	l.refused(r, fsm.ClassExhausted, "data_too_large")
	for _, want := range []string{"a.geojson has 2001 bytes", "MaxDataBytes", "PostGIS", "Registry.DataDirectory"} {
		if !strings.Contains(r.Refusal.Message, want) {
			t.Errorf("the refusal does not name %s: %s", want, r.Refusal.Message)
		}
	}
	if l.state.DataFile(hashOf(bytes.Repeat([]byte("b"), 1000))) == nil {
		t.Error("a file that did not fit dropped others")
	}
}

// A removed file is in no version, and its hash stays refused. What is in use has to be replaced first.
func TestRemovedDataStaysRefused(t *testing.T) {
	l := dataLab(t, 0)
	private := []byte("names")
	public := []byte("no names")
	l.storeData(private)
	first := l.deployData("c1", private)
	remove := &pb.RemoveData{Sha256: hashOf(private), Reason: "personal data"}
	l.refused(l.submit("admin", remove), fsm.ClassPrecondition, "data_in_use")
	l.storeData(public)
	l.deployData("c2", public)
	l.refused(l.submit("admin", &pb.RemoveData{Sha256: hashOf(private)}), fsm.ClassInvalid, "no_reason")
	l.refused(l.submit("admin", &pb.RemoveData{Sha256: "x", Reason: "r"}), fsm.ClassInvalid, "bad_hash")
	l.ok(l.submit("admin", remove))
	file := l.state.DataFile(hashOf(private))
	if file == nil || len(file.Parts) > 0 || file.Complete() || l.state.Version(l.deployment(first).Digest) != nil {
		t.Fatalf("the file is still there: %+v", file)
	}
	l.refused(l.rollback("production", ""), fsm.ClassPrecondition, "no_target")
	l.refused(l.lead(parts(private)[0]), fsm.ClassInvalid, "data_removed")
	if refusal := fsm.AsRefusal(l.state.RefusesData(hashOf(private), "a.geojson")); refusal == nil || refusal.Reason != "data_removed" {
		t.Errorf("a leader would propose the file again: %v", refusal)
	}
	if err := l.state.RefusesData(hashOf(public), "a.geojson"); err != nil {
		t.Errorf("another file is refused: %v", err)
	}
	if file.RemovedIndex != l.state.DataRemovedAt() || l.state.DataRemovedAt() == 0 {
		t.Errorf("removed by entry %d, newest is %d", file.RemovedIndex, l.state.DataRemovedAt())
	}
	l.ok(l.submit("admin", remove))
	if again := l.state.DataFile(hashOf(private)); again.RemovedIndex <= file.RemovedIndex || again.Path != file.Path {
		t.Errorf("after a repetition: %+v", again)
	}
}

// A version that has a removed file as a whole goes with it, unless it is in use.
func TestVersionWithAWholeRemovedFile(t *testing.T) {
	l := dataLab(t, 0)
	first := l.deployment(l.deploy("production", "c1"))
	remove := &pb.RemoveData{Sha256: hashOf([]byte("names")), Reason: "personal data", Contents: []string{first.Digest}}
	l.refused(l.submit("admin", remove), fsm.ClassPrecondition, "data_in_use")
	second := l.deployment(l.deploy("production", "c2"))
	l.ok(l.submit("admin", remove))
	if l.state.Version(first.Digest) != nil || l.state.Version(second.Digest) == nil {
		t.Error("the content with the file is kept, or another one is gone")
	}
}

// A backup from before the removal goes through the log with the file. The hash stays refused, and every node has to clean
// its log again.
func TestRemovalOutlivesARestore(t *testing.T) {
	l := dataLab(t, 0)
	private := []byte("names")
	l.storeData(private)
	backup := l.save()
	l.ok(l.submit("admin", &pb.RemoveData{Sha256: hashOf(private), Reason: "personal data"}))
	removed := l.state.DataRemovedAt()
	l.ok(l.restore(l.bringBackup(backup, 100_000), false))
	if file := l.state.DataFile(hashOf(private)); file == nil || file.RemovedAtMs == 0 || len(file.Parts) > 0 {
		t.Errorf("the file is back: %+v", file)
	}
	if now := l.state.DataRemovedAt(); now <= removed || now != l.index {
		t.Errorf("the log is clean after entry %d, and entry %d has the file again", now, l.index)
	}
}

func TestBadPartsOfDataFiles(t *testing.T) {
	data := bytes.Repeat([]byte("features "), 60_000) // two whole parts and a rest
	for name, test := range map[string]struct {
		after  int // how many parts are there
		spoil  func(*pb.StoreData)
		class  fsm.Class
		reason string
	}{
		"no hash":                 {0, func(m *pb.StoreData) { m.Sha256 = "x" }, fsm.ClassInvalid, "bad_part"},
		"negative size":           {0, func(m *pb.StoreData) { m.Size = -1 }, fsm.ClassInvalid, "bad_part"},
		"negative place":          {0, func(m *pb.StoreData) { m.Offset = -1 }, fsm.ClassInvalid, "bad_part"},
		"no data":                 {0, func(m *pb.StoreData) { m.Data = nil }, fsm.ClassInvalid, "bad_part"},
		"too much data":           {0, func(m *pb.StoreData) { m.Data = make([]byte, fsm.MaxChunk+1) }, fsm.ClassInvalid, "bad_part"},
		"the first part missing":  {0, func(m *pb.StoreData) { m.Offset = fsm.DataPart }, fsm.ClassAborted, "part_out_of_order"},
		"the second part missing": {1, func(m *pb.StoreData) { m.Offset = 2 * fsm.DataPart }, fsm.ClassAborted, "part_out_of_order"},
		"another size":            {1, func(m *pb.StoreData) { m.Size++ }, fsm.ClassAborted, "part_out_of_order"},
		"a short part":            {1, func(m *pb.StoreData) { m.Data = versioncodec.Compress(data[fsm.DataPart : 2*fsm.DataPart-1]) }, fsm.ClassInvalid, "part_unreadable"},
		"a long part":             {1, func(m *pb.StoreData) { m.Data = versioncodec.Compress(data[fsm.DataPart-1 : 2*fsm.DataPart]) }, fsm.ClassInvalid, "part_unreadable"},
		"more than the rest":      {2, func(m *pb.StoreData) { m.Data = versioncodec.Compress(data[2*fsm.DataPart-1:]) }, fsm.ClassInvalid, "part_unreadable"},
	} {
		t.Run(name, func(t *testing.T) {
			l := dataLab(t, 0)
			all := parts(data)
			for _, part := range all[:test.after] {
				l.ok(l.lead(part))
			}
			test.spoil(all[test.after])
			l.refused(l.lead(all[test.after]), test.class, fsm.Code(test.reason))
		})
	}
}

// A version can only refer to data files that are there, and counts as one user of each.
func TestReferencesToDataFiles(t *testing.T) {
	l := dataLab(t, 0)
	data := []byte("features")
	half := bytes.Repeat([]byte("x"), fsm.DataPart+1)
	l.storeData(data)
	l.ok(l.lead(parts(half)[0]))
	file := func(path string, data []byte, size int) versioncodec.File {
		return versioncodec.Reference{Path: "environments/production/data/" + path, SHA256: hashOf(data), Size: int64(size)}.File()
	}
	for name, test := range map[string]struct {
		files  []versioncodec.File
		reason string
	}{
		"a file that is not there":    {[]versioncodec.File{file("a.geojson", []byte("other"), 5)}, "data_missing"},
		"a file that is not complete": {[]versioncodec.File{file("a.geojson", half, len(half))}, "data_missing"},
		"another size":                {[]versioncodec.File{file("a.geojson", data, 7)}, "bundle_unreadable"},
		"one file under two names":    {[]versioncodec.File{file("a.geojson", data, 8), file("b.geojson", data, 8)}, ""},
	} {
		encoded, err := versioncodec.Encode(append(test.files, versioncodec.File{Path: "environments/production/metadata.json", Content: []byte(name)}))
		if err != nil {
			t.Fatal(err)
		}
		digest := versioncodec.Digest(encoded)
		r := l.lead(&pb.UploadChunk{UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)})
		reason := ""
		if r.Refusal != nil {
			reason = string(r.Refusal.Reason)
		}
		if reason != test.reason {
			t.Errorf("%s: refused for %q, want %q", name, reason, test.reason)
		}
	}
	if refs := l.state.DataFile(hashOf(data)).Refs; refs != 1 {
		t.Errorf("one content uses the file, and %d are counted", refs)
	}
}

// What only waits uses its data, too, in every environment.
func TestDataOfWaitingDeploymentsAreInUse(t *testing.T) {
	l := dataLab(t, 0)
	l.ok(l.submit("admin", &pb.SetSettings{Reason: "one more", Settings: settings(environment("an-empty-one", plainPolicy()), environment("production", plainPolicy()))}))
	public := []byte("no names")
	private := []byte("names")
	l.storeData(public)
	l.deployData("c1", public)
	l.storeData(private)
	l.ok(l.lead(l.createData("c2", private)))
	l.refused(l.submit("admin", &pb.RemoveData{Sha256: hashOf(private), Reason: "personal data"}), fsm.ClassPrecondition, "data_in_use")
}

func TestWhenDataFilesAreComplete(t *testing.T) {
	for f, want := range map[*fsm.DataFile]bool{
		{Size: 3, Received: 3}: true, {}: true, {Size: 3, Received: 2}: false,
		{Size: 3, Received: 3, Hash: []byte("unfinished")}: false, {Size: 3, Received: 3, RemovedAtMs: 1}: false,
	} {
		if f.Complete() != want {
			t.Errorf("%+v is complete: %t", f, !want)
		}
	}
}

// A file that no version uses yet outlasts one change of the leader, in whichever term it was stored.
func TestUnusedDataOutlastsOneTerm(t *testing.T) {
	l := dataLab(t, 100)
	l.newTerm()
	hash := l.storeData([]byte("roads"))
	for _, retained := range []bool{true, false} {
		l.newTerm()
		l.observe("a", true)
		if (l.state.DataFile(hash) != nil) != retained {
			t.Errorf("in term %d it is kept: %t", l.term, !retained)
		}
	}
}

// When a removal is repeated, the versions that had the whole file are gone. Old logs still have to be cleaned of them.
func TestSecondRemovalRemembersTheVersions(t *testing.T) {
	l := dataLab(t, 100)
	hash := hashOf([]byte("people"))
	digest := l.upload("people")
	l.ok(l.submit("ann", &pb.RemoveData{Sha256: hash, Reason: "personal", Contents: []string{digest}}))
	l.ok(l.submit("ann", &pb.RemoveData{Sha256: hash, Reason: "Git was rewritten"}))
	entry, err := fsm.Encode(fsm.Header{}, wrap(&pb.UploadChunk{Digest: digest}))
	if err != nil || !l.state.RemovedData().In(entry) {
		t.Errorf("an entry with the bundle is not recognised: %v", err)
	}
}

func TestVersionWithRemovedDataIsNotLost(t *testing.T) {
	l := storeLab(t, 100)
	l.deployFiles("production", "private")
	l.deployFiles("production", "public")
	for _, hash := range l.state.Version(l.state.PreviousVersion(l.env("production")).Digest).Data {
		l.ok(l.submit("admin", &pb.RemoveData{Sha256: hash, Reason: "personal data"}))
	}
	env := l.env("production")
	target := l.state.PreviousVersion(env)
	lost := l.state.LostPreviousVersion(env)
	if target != nil || lost != nil {
		t.Errorf("the target is %v, and %v counts as lost", target, lost)
	}
}
