package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
)

func candidateOf(t *testing.T, policy string) *Candidate {
	t.Helper()
	fetched := &gitsync.Result{
		Commit: gitsync.CommitInfo{SHA: "c1"},
		Files:  []gitsync.File{{Path: "environments/production/metadata.json", Content: []byte(`{"services": []}`)}},
	}
	if policy != "" {
		fetched.Policy = []byte(policy)
	}
	r := newRig(t)
	return r.newWatcher().Find(r.store.State(), &fsm.Environment{Name: "production", Branch: "main"}, "c1",
		func(gitsync.Request) (*gitsync.Result, error) { return fetched, nil }).Candidate
}

// A commit whose policy cannot be read must not get the digest of the same
// files without a policy, because that version may be active or held.
func TestUnreadablePolicyHasNoDigest(t *testing.T) {
	plain := candidateOf(t, "")
	if plain.Digest == "" || len(plain.Problems) > 0 {
		t.Fatalf("the files alone are refused: %v", plain.Problems)
	}
	broken := candidateOf(t, "environments:\n  production:\n    minimumApprovers: many\n")
	if len(broken.Problems) == 0 || broken.ReasonCode != "policy_invalid" {
		t.Fatalf("the policy passes: %q %v", broken.ReasonCode, broken.Problems)
	}
	if broken.Digest != "" || broken.Encoded != nil {
		t.Errorf("it has the digest %.7s", broken.Digest)
	}
}
