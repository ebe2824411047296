package leader

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// dataRig is a rig with a watcher. Data files are limited to 30 bytes in total, and other files to 10 bytes each.
type dataRig struct {
	*rig
	watcher *BranchWatcher
	reads   int
}

func newDataRig(t *testing.T) *dataRig {
	r := &dataRig{rig: newRig(t)}
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
		MaxFileBytes: 10, MaxDataBytes: 30, Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: &pb.PolicyValue{}}},
	}}}})
	r.watcher = r.newWatcher()
	return r
}

// poll finds a commit with data files at the head.
func (r *dataRig) poll(commit string, texts ...string) *Candidate {
	files := []gitsync.File{{Path: parser.MetadataPath("prod"), Content: []byte(`{"services": []}`)}}
	var sources []string
	for i, text := range texts {
		sources = append(sources, fmt.Sprintf(`{"id": "s%d", "type": "GeoJSON", "path": "data/%[1]d.geojson"}`, i))
		files = append(files, gitsync.File{Path: fmt.Sprintf("environments/prod/data/%d.geojson", i), Content: []byte(text), SHA256: versioncodec.Digest([]byte(text)), Size: int64(len(text))})
	}
	files = append(files, gitsync.File{Path: parser.DataSourcesPath("prod"), Content: []byte(`{"datasources": [` + strings.Join(sources, ",") + `]}`)})
	r.in.Candidates["prod"] = r.watcher.Find(r.store.State(), r.env(), commit, func(gitsync.Request) (*gitsync.Result, error) {
		r.reads++
		return &gitsync.Result{Commit: gitsync.CommitInfo{SHA: commit}, Files: files}, nil
	}).Candidate
	return r.in.Candidates["prod"]
}

func (r *dataRig) report(text string, room bool, nodes ...string) {
	for _, id := range nodes {
		m := &pb.RecordData{NodeId: id, Incarnation: id + "1", Index: r.store.State().Index(), Held: []string{versioncodec.Digest([]byte(text))}}
		if !room {
			m.NoRoom = m.GetHeld()
			m.Held = nil
		}
		r.apply(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: m}})
	}
}

func (r *dataRig) failsWith(reason string) {
	r.t.Helper()
	r.carryOut()
	if d := r.store.State().Deployment(r.env().CurrentID); d == nil || d.ReasonCode != reason || r.store.State().Reservation("prod") != nil {
		r.t.Errorf("want %s: %+v", reason, d)
	}
}

func TestI20FirstTheBytesThenTheDeployment(t *testing.T) {
	r := newDataRig(t)
	r.poll("c1", "a commit that is overtaken")
	r.carryOut()
	c := r.poll("c2", "roads", "wells")
	for range 2 { // the first reservation ends, and the second begins
		r.decides("propose reserve/prod ReserveData", "wake 2000")
		r.carryOut()
	}
	r.report("roads", true, "a", "b")
	r.report("wells", true, "a")
	r.report("wells", false, "b")
	r.decides("wake 2000")
	r.report("wells", true, "c")
	r.decides("upload prod", "wake 2000")
	r.upload(c)
	r.carryOut()
	if len(r.env().Waiting) != 1 {
		t.Errorf("%d deployments wait", len(r.env().Waiting))
	}
}

func TestTransfersThatCannotSucceed(t *testing.T) {
	for reason, cause := range map[string]func(*dataRig){
		"no_room":          func(r *dataRig) { r.report("wells", false, "b", "c") },
		"transfer_timeout": func(r *dataRig) { r.in.Now += 3_600_000 },
		"data_removed": func(r *dataRig) {
			r.apply(&pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: versioncodec.Digest([]byte("wells")), Reason: "private"}}})
		},
	} {
		r := newDataRig(t)
		r.poll("c1", "roads", "wells")
		r.carryOut()
		cause(r)
		r.failsWith(reason)
	}
	r := newDataRig(t)
	r.poll("c1", "ten bytes1", "ten bytes2", "ten bytes3", "1")
	r.failsWith("data_too_large")
}

// 0.3.0 stored data files in the log. They leave the state once a majority of the voters has them on disk.
func TestDataFilesInTheLogAreDetached(t *testing.T) {
	const text = "ten bytes!"
	r := &dataRig{rig: newRigIn(t, format.DataFiles)}
	r.apply(&pb.Payload{Command: &pb.Payload_StoreData{StoreData: &pb.StoreData{
		Sha256: versioncodec.Digest([]byte(text)), Size: int64(len(text)), Path: "roads.geojson", Data: versioncodec.Compress([]byte(text)),
	}}})
	r.raise(fsm.FormatVersion)
	r.watcher = r.newWatcher()

	r.report(text, true, "a")
	r.decides("wake 2000")
	r.report(text, true, "c")
	r.poll("c2", "eleven byte")
	r.decides("propose detach DetachData", "propose reserve/prod ReserveData", "wake 2000")
}

// The files of the newest candidate stay on the disk. If one is gone nevertheless, the commit is read again.
func TestFilesOfACandidateStayOrAreReadAgain(t *testing.T) {
	r := newDataRig(t)
	blobs := r.blobs
	left := func() int {
		if err := blobs.Prune(func(string) bool { return false }); err != nil {
			t.Fatal(err)
		}
		return len(blobs.Hashes())
	}
	r.poll("c1", "dams", "roads")
	r.poll("c2", "roads", "wells")
	wells := r.poll("c2", "roads", "wells").Data[1].SHA256
	if r.reads != 2 || left() != 2 {
		t.Errorf("%d reads, %d files", r.reads, left())
	}
	if os.Remove(blobs.Path(wells)) != nil || blobs.Verify(wells) == nil {
		t.Fatal("the file is still there")
	}
	r.poll("c2", "roads", "wells")
	if r.reads != 3 || left() != 2 {
		t.Errorf("after the loss: %d reads, %d files", r.reads, left())
	}
	r.watcher.Close()
	if left() != 0 {
		t.Error("files outlast the watcher")
	}
}

func TestResponsesAreRecordedWhileANodeMakesProgress(t *testing.T) {
	r := newDataRig(t)
	r.upload(r.poll("c1"))
	r.carryOut()
	r.carryOut()
	r.answer(false, true, "a", "b")
	r.decides("ask c to stage", "wake 2000")
	r.apply(&pb.Payload{Command: &pb.Payload_RecordProgress{RecordProgress: &pb.RecordProgress{NodeId: "c", Incarnation: "c1", Environment: "prod", Operation: r.env().Operation.ID}}})
	r.decides("ask c to stage", "propose env/prod staged a=true b=true", "wake 2000")
	r.carryOut()
	r.decides("ask c to stage", "wake 2000")
}

func TestReservationEndsWithItsCandidate(t *testing.T) {
	for name, change := range map[string]func(*dataRig){
		"retired":      func(r *dataRig) { r.env().Retired = true },
		"a new leader": func(r *dataRig) { delete(r.in.Candidates, "prod") },
		"active":       func(r *dataRig) { r.env().Active = &fsm.Active{Digest: r.in.Candidates["prod"].Digest} },
	} {
		r := newDataRig(t)
		r.poll("c1", "roads")
		r.carryOut()
		change(r)
		r.carryOut()
		if r.store.State().Reservation("prod") != nil {
			t.Errorf("%s: the reservation stays", name)
		}
	}
}

func TestI20ReservationLeavesOutReplicatedActiveFiles(t *testing.T) {
	r := newDataRig(t)
	first := r.poll("c1", "roads", "wells")
	r.carryOut()
	r.report("roads", true, "a", "b")
	r.report("wells", true, "a", "b")
	r.activate(first)
	reserves := func(want ...model.DataFile) {
		t.Helper()
		r.carryOut()
		if got := r.store.State().Reservation("prod"); !got.Granted() || !slices.Equal(got.Files, references(want)) {
			t.Fatalf("reserved %+v, want %v", got, want)
		}
		r.decides("wake 2000")
	}
	c := r.poll("c2", "roads", "dams")
	reserves(c.Data[1])

	r.report("roads", false, "b") // an unchanged file loses its majority
	r.report("dams", true, "a", "b")
	reserves(c.Data...)
	r.report("roads", true, "c")
	r.decides("upload prod", "wake 2000")
}

func TestReservationStartsOverIfItsListChanges(t *testing.T) {
	files := make([]versioncodec.Reference, 2000)
	for i := range files {
		files[i].Path = fmt.Sprintf("%04d", i)
	}
	sent := len(nextReservation(&Candidate{}, files, nil).GetReserveData().GetFiles())
	for name, test := range map[string]struct {
		earlier fsm.Reservation
		offset  int
	}{
		"the same list":  {fsm.Reservation{Total: 2000, Files: files[:sent]}, sent},
		"another length": {fsm.Reservation{Total: 1999, Files: files[:sent]}, 0},
		"other files":    {fsm.Reservation{Total: 2000, Files: files[1 : sent+1]}, 0},
	} {
		if got := nextReservation(&Candidate{}, files, &test.earlier).GetReserveData().GetOffset(); int(got) != test.offset {
			t.Errorf("%s: continues at %d, want %d", name, got, test.offset)
		}
	}
}
