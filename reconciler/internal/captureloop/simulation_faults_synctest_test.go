package captureloop_test

import (
	"bytes"

	"github.com/honua-io/honua-gitops/fsm"
)

// The checks tolerate these faults of the state machine, which only a new format can correct. Each goes with its fault.

// escapesApproveAlways reports whether a change both ends approval: always and gives the table another name. The new
// name's record does not inherit the setting, so its capture needs no approval, as it would under the old name.
func (c change) escapesApproveAlways() bool {
	return !c.approveAlways() && c.layer.capture.Table != c.next.capture.Table
}

// noteLeakedFiles notes the files whose references a restore may leak. If the backup has the record of a capture
// under another name of its table, that record replaces the present one, whose file is never released.
func (s *simulation) noteLeakedFiles(backup []byte) {
	saved, err := fsm.ReadSnapshot(bytes.NewReader(backup))
	s.must(err)
	s.locked(func() {
		for _, c := range allCaptures(s.store.State()) {
			if moved := saved.Capture(c.ID); c.Retained && moved != nil && moved.Table != c.Table {
				s.oracle.leakedFiles[c.SHA256] = true
			}
		}
	})
}
