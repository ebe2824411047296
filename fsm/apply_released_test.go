package fsm_test

import (
	"compress/bzip2"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

// recorded is an entry, and its outcome in a build. The entries of a file form a tree: Parent is the line whose state
// the entry was applied to, or 0 for the empty state.
type recorded struct {
	fsm.Entry
	Parent int
	outcome
}

type outcome struct {
	Hash, Refusal string
	// Result is not in the file of 0.3.0.
	Result string `json:",omitempty"`
}

// replayRecorded applies the entries of a file, and gives each to compare, with its outcome in this build.
func replayRecorded(t *testing.T, path string, compare func(line int, want recorded, got outcome)) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	states := []*fsm.State{fsm.New()}
	for lines := json.NewDecoder(bzip2.NewReader(file)); lines.More(); {
		var want recorded
		if err := lines.Decode(&want); err != nil {
			t.Fatal(err)
		}
		state, result, err := fsm.Apply(states[want.Parent], want.Entry)
		if err != nil {
			t.Fatalf("line %d: %v", len(states), err)
		}
		hash := state.Hash()
		got := outcome{Hash: hex.EncodeToString(hash[:4]), Result: describeResult(result)}
		if result.Refusal != nil {
			got.Refusal = string(result.Refusal.Reason) + ": " + result.Refusal.Message
		}
		compare(len(states), want, got)
		states = append(states, state)
	}
	if len(states) < 1000 {
		t.Fatalf("%s has only %d entries", path, len(states)-1)
	}
}

func describeResult(r fsm.Result) string {
	if r.Refusal != nil {
		return fmt.Sprintln(r.Index, r.Replayed, r.Refusal.Class)
	}
	detail, value := r.Rollback() // all accessors read these two
	return fmt.Sprintln(r.Index, r.Replayed, r.Environment, r.DeploymentID, r.Sequence, value, detail)
}

// Up to format 3, every command has the result that 0.3.0 gave it, or nodes of the two builds would diverge
// (I11). The file has the entries that this package's tests applied in that release.
func TestI11ResultsUpToFormat3(t *testing.T) {
	t.Parallel()
	replayRecorded(t, "testdata/log/v3.jsonl.bz2", func(line int, want recorded, got outcome) {
		got.Result = ""
		if got != want.outcome {
			t.Fatalf("line %d, %q: %q, want %q", line, want.Data, got, want.outcome)
		}
	})
}

// The same holds for the later formats. Each file was recorded by the release that introduced the format, with entries
// from its tests and from the simulator, and must never be recorded again.
func TestI11ResultsOfReleasedFormats(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"v4", "v5", "v6", "v7", "v8", "v9", "v10", "v11", "v12", "v13"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			replayRecorded(t, "testdata/log/"+name+".jsonl.bz2", func(line int, want recorded, got outcome) {
				if got != want.outcome {
					t.Fatalf("line %d, %q: %q, want %q", line, want.Data, got, want.outcome)
				}
			})
		})
	}
}
