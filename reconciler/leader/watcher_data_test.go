package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestMissingDataAreReadFromGitAgain(t *testing.T) {
	r := newDataRig(t)
	c := r.poll("c1", "roads")
	r.carryOut()
	if r.watcher.needsGit(r.store.State(), r.env()) {
		t.Error("the leader has the file")
	}
	r.watcher.Close()
	if err := r.blobs.Prune(func(string) bool { return false }); err != nil {
		t.Fatal(err)
	}
	record := r.store.State().DataFile(c.Data[0].SHA256)
	for name, test := range map[string]struct {
		file         fsm.DataFile
		code         string
		again, inLog bool
	}{
		"nobody has it":          {file: fsm.DataFile{Detached: true}, again: true},
		"it waits for a format":  {file: fsm.DataFile{Detached: true}, code: codeFormat, again: true},
		"the commit was unread":  {file: fsm.DataFile{Detached: true}, code: "cut"},
		"another node has it":    {file: fsm.DataFile{Detached: true, Copies: []fsm.DataCopy{{NodeID: "b", Incarnation: "b1"}}}},
		"it was removed":         {file: fsm.DataFile{Detached: true, RemovedAtMs: 1}},
		"the log has it":         {inLog: true},
		"the log has part of it": {file: fsm.DataFile{Size: 5, Received: 2}, again: true},
	} {
		*record = test.file
		c.Code = test.code
		again := r.watcher.needsGit(r.store.State(), r.env())
		stored := r.watcher.storedData(r.store.State())(c.Data[0].SHA256)
		if again != test.again || (stored != nil) != test.inLog {
			t.Errorf("%s: read again: %t, stored: %v", name, again, stored)
		}
	}
}
