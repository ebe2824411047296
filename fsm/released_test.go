package fsm_test

import (
	"compress/bzip2"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

// Up to format 3, every command has the result that the third release gave it, or nodes of the two builds would part
// (I11). The file has the entries that this package's tests applied in that release. They form a tree: Parent is the
// line whose state an entry was applied to, or 0 for the empty state.
func TestI11ResultsOfTheThirdRelease(t *testing.T) {
	file, err := os.Open("testdata/log/v3.jsonl.bz2")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines, states := json.NewDecoder(bzip2.NewReader(file)), []*fsm.State{fsm.New()}
	for {
		var want struct {
			fsm.Entry
			Parent        int
			Hash, Refusal string
		}
		if err := lines.Decode(&want); errors.Is(err, io.EOF) && len(states) > 1000 {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		state, result, err := fsm.Apply(states[want.Parent], want.Entry)
		if err != nil {
			t.Fatalf("line %d: %v", len(states), err)
		}
		refusal := ""
		if result.Refusal != nil {
			refusal = result.Refusal.Reason + ": " + result.Refusal.Message
		}
		if hash := state.Hash(); hex.EncodeToString(hash[:4]) != want.Hash || refusal != want.Refusal {
			t.Fatalf("line %d, %q: state %x and refusal %q, want %s and %q", len(states), want.Data, hash[:4], refusal, want.Hash, want.Refusal)
		}
		states = append(states, state)
	}
}
