package gitsync

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// A result lists every commit since the deployed one that changes the environment, because the newest message alone can
// hide what an earlier commit does.
func TestCommitsThatChangeAnEnvironment(t *testing.T) {
	s := newSite(t)
	commit := func(message string, files map[string]string, parents ...string) string {
		return s.repo.Commit(gitserver.Change{Files: sample(files), Message: message, Parents: parents})
	}
	deployed := commit("deployed", nil)
	removes := map[string]string{"environments/production/metadata.json": `{"services":[{}]}`}
	first := commit("Remove the cadastre", removes, deployed)
	removes["environments/staging/metadata.json"] = "{}"
	staging := commit("Only for staging", removes, first)
	removes[".gitops/deployment-policy.yaml"] = "production:\n  requiresApproval: false\n"
	policy := commit("No approvals", removes, staging)
	removes["environments/common/shared-config.json"] = `{"x":1}`
	common := commit("A shared setting", removes, policy)
	side := commit("A side branch", map[string]string{"README.md": "side"}, deployed)
	merge := commit("Merge the side branch", removes, common, side)

	m := s.open(s.fileURL())
	var messages []string
	for _, c := range read(t, m, Request{Commit: merge, Deployed: deployed}).Commits {
		messages = append(messages, c.Message)
	}
	slices.Sort(messages) // commits of one second have no order of their own
	if want := []string{"A shared setting", "No approvals", "Remove the cadastre"}; !slices.Equal(messages, want) {
		t.Errorf("got %q, want %q", messages, want)
	}
	if got := read(t, m, Request{Commit: merge}).Commits; len(got) > 0 {
		t.Errorf("for a first deployment there are %v", got)
	}
}
