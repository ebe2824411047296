package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func threeVoters() []string { return []string{"a", "b", "c"} }

// storeLab has two environments, and stores data files outside the log.
func storeLab(t *testing.T, limit int64) *lab {
	l := dataLab(t, 0)
	l.enableStore()
	s := settings(environment("production", plainPolicy()), environment("development", plainPolicy()))
	s.MaxDataBytes = limit
	l.ok(l.submit("admin", &pb.SetSettings{Settings: s, Reason: "the limit"}))
	return l
}

func (l *lab) enableStore() {
	l.raise(fourthFormat)
}

// referencesTo names files whose paths begin with their contents.
func referencesTo(texts ...string) (files []versioncodec.Reference) {
	for _, text := range texts {
		files = append(files, versioncodec.Reference{Path: fmt.Sprintf("%.20s", text), SHA256: hashOf([]byte(text)), Size: int64(len(text))})
	}
	return files
}

func (l *lab) dataFile(text string) *fsm.DataFile { return l.state.DataFile(hashOf([]byte(text))) }

func (l *lab) reserve(env, digest string, texts ...string) (last fsm.Result) {
	for _, payload := range fsm.ReserveData(env, digest, "commit", referencesTo(texts...)) {
		last = l.lead(payload.GetReserveData())
	}
	return last
}

func (l *lab) holdsFiles(node string, texts ...string) {
	l.t.Helper()
	m := &pb.RecordData{NodeId: node, Incarnation: l.state.Node(node).Incarnation, Index: l.index}
	for _, f := range referencesTo(texts...) {
		m.Held = append(m.Held, f.SHA256)
	}
	l.ok(l.lead(m))
}

// offerFiles reserves files, uploads their version, and returns the command that records it.
func (l *lab) offerFiles(env string, texts ...string) *pb.CreateDeployment {
	l.t.Helper()
	files := []versioncodec.File{{Path: "environments/" + env + "/metadata.json", Content: []byte("{}")}}
	for _, r := range referencesTo(texts...) {
		files = append(files, r.File())
	}
	encoded, err := versioncodec.Encode(files)
	if err != nil {
		l.t.Fatal(err)
	}
	digest := versioncodec.Digest(encoded)
	l.ok(l.reserve(env, digest, texts...))
	l.ok(l.lead(&pb.UploadChunk{UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}))
	command := l.creation(env, digest[:40], "")
	command.Digest = digest
	command.Voters = threeVoters()
	command.PreviousCommit = l.env(env).DeployedCommit()
	return command
}

func (l *lab) createFiles(env string, texts ...string) string {
	l.t.Helper()
	command := l.offerFiles(env, texts...)
	l.holdsFiles("a", texts...)
	l.holdsFiles("b", texts...)
	return l.ok(l.lead(command)).DeploymentID
}

func (l *lab) deployFiles(env string, texts ...string) string {
	l.t.Helper()
	id := l.createFiles(env, texts...)
	l.run(env, id)
	l.advance(minute)
	return id
}

func pathsOf(files []*fsm.DataFile) string {
	var paths []string
	for _, f := range files {
		if f.Complete() {
			paths = append(paths, f.Path)
		}
	}
	slices.Sort(paths)
	return strings.Join(paths, " ")
}

func (l *lab) keepsFiles(want string) {
	l.t.Helper()
	if got := pathsOf(slices.Collect(l.state.DataFiles())); got != want {
		l.t.Errorf("the state keeps %q, want %q", got, want)
	}
}

func TestPreviousVersionsAreEvictedLast(t *testing.T) {
	l := storeLab(t, 10)
	previous := l.deployFiles("production", "p1")
	l.deployFiles("production", "p2")
	for _, night := range []string{"d1", "d2", "d3", "d4", "d5"} {
		l.deployFiles("development", night)
	}
	l.keepsFiles("d3 d4 d5 p1 p2")
	l.refused(l.reserve("development", "x", "d6", "large"), fsm.ClassExhausted, "data_too_large")
	l.keepsFiles("d3 d4 d5 p1 p2")
	if lost := l.state.LostPreviousVersion(l.env("production")); lost != nil {
		t.Errorf("%s counts as lost", lost.ID)
	}
	l.deployFiles("development", "d6", "d7", "d3") // the last one is that of the oldest version
	l.keepsFiles("d3 d5 d6 d7 p2")
	if lost := l.state.LostPreviousVersion(l.env("production")); lost == nil || lost.ID != previous {
		t.Errorf("lost is %v", lost)
	}
}

func TestWaitingAndReservedFilesAreNotEvicted(t *testing.T) {
	l := storeLab(t, 5)
	l.createFiles("production", "p1")
	l.ok(l.reserve("production", "x", "p2"))
	l.refused(l.reserve("development", "y", "d1"), fsm.ClassExhausted, "data_too_large")
	l.ok(l.reserve("", "z", "a backup has its own limit"))
	l.ok(l.reserve("development", "y", "p2", "d"))
	l.ok(l.reserve("", "z"))
	l.ok(l.reserve("production", "x"))
	l.ok(l.reserve("development", "another digest"))
	l.keepsFiles("d p1 p2")
	l.newTerm()
	l.observe("a", true)
	l.keepsFiles("p1")
}

func TestManyFilesAreReservedInBoundedCommands(t *testing.T) {
	l := storeLab(t, 1<<20)
	var texts []string
	for i := range 4500 {
		texts = append(texts, fmt.Sprint("trail", i))
	}
	commands := fsm.ReserveData("production", "x", "c", referencesTo(texts...))
	l.refused(l.lead(commands[1].GetReserveData()), fsm.ClassAborted, "chunk_out_of_order")
	for _, payload := range commands {
		if size := proto.Size(payload); size > fsm.MaxChunk {
			t.Errorf("a command has %d bytes", size)
		}
		l.keepsFiles("")
		l.ok(l.lead(payload.GetReserveData()))
	}
	if got := len(slices.Collect(l.state.DataFiles())); got != len(texts) {
		t.Errorf("%d files are on record", got)
	}
}

func TestRemovalEndsReservations(t *testing.T) {
	l := storeLab(t, 100)
	l.offerFiles("production", "people", "roads")
	l.offerFiles("development", "wells")
	l.ok(l.submit("ann", &pb.RemoveData{Sha256: hashOf([]byte("people")), Reason: "personal"}))
	l.keepsFiles("wells")
	l.refused(l.reserve("development", "x", "wells", "people"), fsm.ClassInvalid, "data_removed")
}

func TestOnlyNewClustersGetTheLargerLimit(t *testing.T) {
	fresh := empty(t)
	upgraded := storeLab(t, 0)
	unset := settings(environment("production", plainPolicy()))
	fresh.ok(fresh.lead(&pb.InitCluster{ClusterId: "id", Settings: unset}))
	fresh.ok(fresh.lead(&pb.RaiseFormat{Format: fourthFormat}))
	for l, want := range map[*lab]int64{fresh: 4 << 30, upgraded: 512 << 20} {
		l.ok(l.submit("admin", &pb.SetSettings{Settings: unset, Reason: "something else"}))
		if got := l.state.MaxDataBytes(); got != want {
			t.Errorf("the limit is %d, want %d", got, want)
		}
	}
}

func TestLongReservationComesInParts(t *testing.T) {
	l := storeLab(t, 1<<30)
	files := referencesTo("roads", "rivers", "lakes")
	for i := range files {
		files[i].Path = strings.Repeat("p", fsm.MaxChunk/2)
	}
	parts := fsm.ReserveData("production", "digest", "commit", files)
	l.ok(l.lead(parts[0].GetReserveData()))
	for _, change := range []func(*pb.ReserveData){
		func(m *pb.ReserveData) { m.Digest = "another" }, func(m *pb.ReserveData) { m.Total++ }, func(m *pb.ReserveData) { m.Offset++ },
	} {
		wrong := proto.CloneOf(parts[1].GetReserveData())
		change(wrong)
		l.refused(l.lead(wrong), fsm.ClassAborted, "chunk_out_of_order")
	}
	for _, part := range parts[1:] {
		if l.state.Reservation("production").Granted() || l.dataFile("roads") != nil {
			t.Fatal("it is granted before its last part")
		}
		l.ok(l.lead(part.GetReserveData()))
	}
	if r := l.state.Reservation("production"); len(parts) != 3 || !r.Granted() || !slices.Equal(r.Files, files) {
		t.Errorf("%d parts gave %d files", len(parts), len(r.Files))
	}
}

func TestReservationsThatAreWrong(t *testing.T) {
	l := storeLab(t, 100)
	l.ok(l.reserve("production", "digest", "roads"))
	known := hashOf([]byte("roads"))
	other := hashOf(nil)
	for _, files := range [][]*pb.DataReference{
		{{Sha256: "no hash"}}, {{Sha256: other, Size: -1}}, {{Sha256: other, Size: 1 << 62}}, {{Sha256: known, Size: 6}}, {{Sha256: other}, {Sha256: known, Size: 5}},
	} {
		l.refused(l.lead(&pb.ReserveData{Environment: "development", Digest: "another", Total: 1, Files: files}), fsm.ClassInvalid, "bad_reservation")
	}
}

func TestVersionsAtHandAreTheActiveAndThePreviousOne(t *testing.T) {
	l := storeLab(t, 100)
	l.deployFiles("production", "oldest")
	want := []string{l.deployment(l.deployFiles("production", "previous")).Digest, l.deployment(l.deployFiles("production", "active")).Digest}
	var got []string
	for _, b := range l.state.VersionsAtHand(l.env("production")) {
		got = append(got, b.Digest)
	}
	slices.Sort(want)
	if !slices.Equal(slices.Compact(slices.Sorted(slices.Values(got))), want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
