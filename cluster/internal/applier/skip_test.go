package applier

import (
	"errors"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
)

func TestMalformedSkipIsRejected(t *testing.T) {
	digest := entryDigest(nil)
	for _, text := range []string{"7", "7:ab", "x:" + digest, "99999999999999999999:" + digest, "7:" + digest + "z", "0:" + digest} {
		if _, _, err := parseSkip(text); !errors.Is(err, errSkip) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if result, ok := (skips{7: digest}).skipped(&raft.Log{Index: 7}); !ok || result.Index != 7 {
		t.Errorf("%+v, %t", result, ok)
	}
}

// An entry that halts every node is skipped once an operator names it.
func TestSkip(t *testing.T) {
	directory := t.TempDir()
	a := initialised(t)
	bad := storage.Seal([]byte("?"))
	bad.Index = 2
	bad.Term = 1
	got := a.Apply(&bad).(Outcome)
	if got.Err == nil || !strings.Contains(got.Err.Error(), "2:"+entryDigest(bad.Data)) {
		t.Fatalf("the node that halts does not name the entry: %v", got.Err)
	}
	for _, wrong := range []string{"", "2", "x:" + entryDigest(nil), "0:" + entryDigest(nil), "2:abc"} {
		if err := Skip(directory, wrong); !errors.Is(err, errSkip) {
			t.Errorf("%q: %v", wrong, err)
		}
	}
	if err := Skip(directory, "7:"+strings.ToUpper(entryDigest([]byte("other")))); err != nil {
		t.Fatal(err)
	}
	if err := Skip(directory, "2:"+entryDigest(bad.Data)); err != nil {
		t.Fatal(err)
	}
	a = initialised(t)
	if err := a.LoadSkips(directory); err != nil || len(a.skips) != 2 {
		t.Fatal(a.skips, err)
	}
	if got := a.Apply(&bad).(Outcome); got.Err != nil || fsm.AsRefusal(got.Result.Err()).Reason != "skipped" {
		t.Fatalf("%+v", got)
	}
	if got := a.Apply(clustertest.Entry(t, 3, clustertest.Poll())).(Outcome); got.Err != nil {
		t.Fatalf("what follows is not applied: %v", got.Err)
	}
	other := storage.Seal([]byte("!"))
	other.Index = 7
	other.Term = 1
	if got := a.Apply(&other).(Outcome); got.Err == nil {
		t.Fatal("another entry at that index was passed over")
	}
}
