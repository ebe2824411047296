package identity

import "testing"

func TestRecoveryIsUnfinishedFromItsBeginningToItsEnd(t *testing.T) {
	directory := t.TempDir()
	for _, step := range []struct {
		name     string
		do       func() error
		snapshot string
		found    bool
	}{
		{"none", func() error { return nil }, "", false},
		{"one without an earlier snapshot", func() error { return BeginRecovery(directory, "") }, "", true},
		{"its end", func() error { return EndRecovery(directory) }, "", false},
		{"a second one", func() error { return BeginRecovery(directory, "2-100") }, "2-100", true},
		{"its repetition", func() error { return BeginRecovery(directory, "3-9") }, "3-9", true},
		{"its end", func() error { return EndRecovery(directory) }, "", false},
	} {
		if err := step.do(); err != nil {
			t.Fatal(err)
		}
		snapshot, found, err := UnfinishedRecovery(directory)
		if snapshot != step.snapshot || found != step.found || err != nil {
			t.Errorf("after %s: %q, %t, %v", step.name, snapshot, found, err)
		}
	}
}
