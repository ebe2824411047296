package identity

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

func TestAdmissionBelongsToOneIncarnation(t *testing.T) {
	directory := t.TempDir()
	if err := RecordAdmission(directory, "first", 3, 70); err != nil {
		t.Fatal(err)
	}
	for incarnation, want := range map[string][2]uint64{"first": {3, 70}, "second": {}} {
		if term, index, err := Admission(directory, incarnation); err != nil || [2]uint64{term, index} != want {
			t.Errorf("%s: term %d, index %d, %v", incarnation, term, index, err)
		}
	}
	if err := ClearAdmission(directory); err != nil {
		t.Fatal(err)
	}
	if term, index, err := Admission(directory, "first"); err != nil || term != 0 || index != 0 {
		t.Errorf("after it was cleared: term %d, index %d, %v", term, index, err)
	}
}

func TestDamagedAdmissionIsRefused(t *testing.T) {
	directory := t.TempDir()
	if err := RecordAdmission(directory, "first", 3, 70); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(directory, admissionFile)
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, bytes.Replace(content, []byte("70"), []byte("30"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Admission(directory, "first"); err == nil || !strings.Contains(err.Error(), storage.JoinAnew) {
		t.Errorf("the error is %v", err)
	}
}
