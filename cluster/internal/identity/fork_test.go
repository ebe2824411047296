package identity

import "testing"

// The first recovery is one of 0.13. The second keeps the entries up to term 5, and the third those up to term 9.
func TestRecoveryIDSaysWhereItsTimelineForked(t *testing.T) {
	timeline := Timeline{Number: 3, ID: nextRecoveryID(nextRecoveryID("0b9c6e0e-7d0c-4a57-9d3c-0d1f8f3f6a11", 5), 9)}
	for earlier, want := range []uint64{0, 5, 9, 0, 0} {
		if got, known := timeline.ForkTerm(uint64(earlier)); got != want || known != (want > 0) {
			t.Errorf("it left timeline %d after term %d (%t), want %d", earlier, got, known, want)
		}
	}
	for term, want := range map[uint64]uint64{1: 1, 5: 1, 6: 2, 9: 2, 10: 3} {
		if got := timeline.OfEntry(term); got != want {
			t.Errorf("term %d is in timeline %d, want %d", term, got, want)
		}
	}
}
