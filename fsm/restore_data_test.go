package fsm_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestRestoreKeepsRemovalsOfFilesInTheBackup(t *testing.T) {
	old := storeLab(t, 100)
	old.deployFiles("production", "good")
	earlier := old.deployFiles("production", "earlier")
	active := old.deployFiles("production", "active", "roads")
	waiting := old.createFiles("development", "waiting")
	l := storeLab(t, 100)
	removed := []string{"earlier", "active", "waiting"}
	for _, f := range referencesTo(removed...) {
		l.ok(l.submit("ann", &pb.RemoveData{Sha256: f.SHA256, Reason: "personal"}))
	}
	l.ok(l.restore(l.bringBackup(old.save(), 1<<16), true))
	l.keepsFiles("good roads")
	l.serves("production", active)
	l.is(waiting, fsm.Failed)
	if l.state.Version(l.deployment(earlier).Digest) != nil {
		t.Error("a rollback can go to a removed file")
	}
	for _, text := range removed {
		if f := l.dataFile(text); f.RemovedIndex != l.index || f.Path != text {
			t.Errorf("%s: %+v", text, f)
		}
	}
	if !l.state.DataLost(l.dataFile("roads")) {
		t.Error("holders were taken from the backup")
	}
}

func TestI20RestoreNeedsAMajorityOfHolders(t *testing.T) {
	old := storeLab(t, 100)
	l := storeLab(t, 100)
	old.deployFiles("production", "roads")
	digest := l.bringBackup(old.save(), 1<<16)
	restore := &pb.RestoreBackup{UploadId: "u", Digest: digest, Reason: "a test", Voters: threeVoters()}
	l.refused(l.submit("ann", restore), fsm.ClassAborted, "backup_incomplete")
	l.ok(l.reserve("", digest, "roads"))
	l.holdsFiles("b", "roads")
	l.refused(l.submit("ann", restore), fsm.ClassAborted, "backup_incomplete")
	l.holdsFiles("c", "roads")
	l.ok(l.reserve("", "another backup", "roads"))
	l.refused(l.submit("ann", restore), fsm.ClassAborted, "backup_incomplete")
	l.ok(l.reserve("", digest, "roads"))
	l.ok(l.submit("ann", restore))
	if got := l.state.Holders(l.dataFile("roads")); !slices.Equal(got, []string{"b", "c"}) || l.state.Reservation("") != nil {
		t.Errorf("the holders are %v", got)
	}
}

// A backup has the files in the state and those beside it, and is still a snapshot.
func TestBackupCarriesDataFiles(t *testing.T) {
	l := dataLab(t, 1<<20)
	texts := []string{"in the state", "small", strings.Repeat("a", fsm.DataPart), strings.Repeat("b", 2*fsm.DataPart+1)}
	want := map[string]string{}
	for _, text := range texts {
		want[hashOf([]byte(text))] = text
	}
	l.storeData([]byte(texts[0]))
	l.deployData("c1", []byte(texts[0]))
	l.enableStore()
	l.deployFiles("production", texts[1:]...)
	l.ok(l.reserve("production", "x", "on its way"))
	var file bytes.Buffer
	if err := fsm.WriteBackup(&file, l.state, func(w io.Writer, f *fsm.DataFile) error {
		_, err := io.WriteString(w, want[f.SHA256])
		return err
	}); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	store := func(hash string, _ int64, content io.Reader) error {
		text, err := io.ReadAll(content)
		got[hash] = string(text)
		return err
	}
	if saved, err := fsm.ReadBackup(bytes.NewReader(file.Bytes()), store); err != nil || !maps.Equal(got, want) || !saved.DataFile(hashOf([]byte(texts[0]))).Detached {
		t.Errorf("%d of %d files: %v", len(got), len(want), err)
	}
	if read, err := fsm.ReadSnapshot(bytes.NewReader(file.Bytes())); err != nil || read.Hash() != l.state.Hash() {
		t.Errorf("as a snapshot: %v", err)
	}
	if size, err := fsm.VerifySnapshot(bytes.NewReader(file.Bytes())); err != nil || size != int64(file.Len()) {
		t.Error(err)
	}
	for at := file.Len() - 700; at < file.Len(); at += 13 {
		flipped := slices.Clone(file.Bytes())
		flipped[at] ^= 4
		for _, broken := range [][]byte{flipped, file.Bytes()[:at]} {
			_, verifyErr := fsm.VerifySnapshot(bytes.NewReader(broken))
			if _, err := fsm.ReadBackup(bytes.NewReader(broken), store); !errors.Is(err, fsm.ErrSnapshotDamaged) || verifyErr == nil {
				t.Fatalf("damage at byte %d: %v", at, err)
			}
		}
	}
	if fsm.WriteBackup(io.Discard, l.state, func(io.Writer, *fsm.DataFile) error { return nil }) == nil {
		t.Error("a backup is written without its files")
	}
}

func TestBackupSaysWhichFilesItLacks(t *testing.T) {
	old := storeLab(t, 100)
	l := storeLab(t, 100)
	old.deployFiles("production", "lost", "roads")
	l.ok(l.restore(l.bringBackup(old.save(), 1<<16), true))
	l.holdsFiles("b", "roads")
	l.ok(l.reserve("production", "x", "on its way"))
	var file bytes.Buffer
	if err := fsm.WriteBackup(&file, l.state, func(w io.Writer, f *fsm.DataFile) error {
		_, err := io.WriteString(w, f.Path)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if info, err := fsm.ReadSnapshotInfo(&file); err != nil || !slices.Equal(info.MissingData, referencesTo("lost")) {
		t.Errorf("%v, %v", info.MissingData, err)
	}
}
