package cluster

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

func TestWhatNamesNoEntry(t *testing.T) {
	digest := entryDigest(nil)
	for _, text := range []string{"7", "7:ab", "x:" + digest, "99999999999999999999:" + digest, "7:" + digest + "z", "0:" + digest} {
		if _, _, err := parseSkip(text); !errors.Is(err, ErrSkip) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if result, ok := (skips{7: digest}).skipped(&raft.Log{Index: 7}); !ok || result.Index != 7 {
		t.Errorf("%+v, %t", result, ok)
	}
}
