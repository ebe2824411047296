package identity

import (
	"fmt"
	"path/filepath"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// admissionFile is separate from Directory, because earlier releases treat an unknown field there as corruption.
const admissionFile = "admission.json"

// admission is the log position that a new learner must reach before it takes part in elections.
type admission struct {
	Incarnation string `json:"incarnation"`
	Term        uint64 `json:"term"`
	Index       uint64 `json:"index"`
	Checksum    string `json:"checksum"`
}

func (a admission) sealed() admission {
	a.Checksum = ""
	a.Checksum = checksumOf(a)
	return a
}

func (a admission) complete() bool { return a.Incarnation != "" }
func (a admission) unsealed() bool { return false }

// RecordAdmission stores the log position that an incarnation must reach.
func RecordAdmission(directory, incarnation string, term, index uint64) error {
	return write(filepath.Join(directory, admissionFile), admission{Incarnation: incarnation, Term: term, Index: index})
}

// Admission returns what RecordAdmission has stored for an incarnation, or zeros.
func Admission(directory, incarnation string) (term, index uint64, err error) {
	path := filepath.Join(directory, admissionFile)
	a, found, intact, err := read[admission](path)
	if found && !intact {
		return 0, 0, corruptFileError(path)
	}
	if err != nil || a.Incarnation != incarnation {
		return 0, 0, err
	}
	return a.Term, a.Index, nil
}

// ClearAdmission deletes the record, if there is one.
func ClearAdmission(directory string) error {
	if err := durable.RemoveIfPresent(filepath.Join(directory, admissionFile)); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	return nil
}
