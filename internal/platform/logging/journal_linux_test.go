package logging

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestInheritedJournalStreamIsNotTheJournal(t *testing.T) {
	file, err := os.CreateTemp(t.TempDir(), "log")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	own, err := exec.CommandContext(t.Context(), "stat", "-c", "%d:%i", file.Name()).Output()
	if err != nil {
		t.Fatal(err)
	}
	for stream, want := range map[string]bool{strings.TrimSpace(string(own)): true, "8:12345": false, "": false} {
		if got := IsJournal(file, stream); got != want {
			t.Errorf("JOURNAL_STREAM=%s: %t", stream, got)
		}
	}
}
