package attention

import (
	"regexp"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func withThreeVoters(c Cluster) Cluster {
	c.Nodes = []Node{healthy("n1"), healthy("n2"), healthy("n3")}
	for _, n := range c.Nodes {
		n.Voter = true
	}
	return c
}

func TestNodesWithoutGitAreNamed(t *testing.T) {
	c := withThreeVoters(running())
	c.Nodes[1].RepositoryError = "refused"
	c.Nodes[2].RepositoryError = "refused"
	wantEntries(t, c, `no_git_access|n2, n3|cannot read the repository.*refused|.*honua config check --git`)
}

func TestFailedPollNamesTheNodesWithItsError(t *testing.T) {
	c := withThreeVoters(running(Environment{Environment: &pb.Environment{Name: "prod", PollError: "down"}, PollErrorCode: "unavailable"}))
	c.Nodes[0].RepositoryError = "down"
	c.Nodes[1].RepositoryError = "down"
	c.Nodes[2].RepositoryError = "refused"
	wantEntries(t, c, `no_git_access|n3|.*refused|.*`, `poll_failed|prod|.*down.*failed on n1, n2|.*`)
}

func TestWorkOfTheLeaderNamesItAndTheHandover(t *testing.T) {
	const advice = `.*if only the leader, n1, has this problem: honua cluster transfer-leader$`
	for _, code := range []string{"worker_failed", "mirror_storage", "import_failed", "authentication_failed"} {
		c := running(Environment{Environment: &pb.Environment{Name: "prod", PollError: "it failed"}, PollErrorCode: code})
		wantEntries(t, withThreeVoters(c), `poll_failed|prod|`+advice)
		if entries := Entries(c); len(entries) != 1 || regexp.MustCompile(advice).MatchString(entries[0].GetRemedy()) {
			t.Errorf("a single node gets %v", entries)
		}
	}

	c := withThreeVoters(running())
	c.Notifications = []*pb.Notification{{Name: "chat", Problem: "no route to host"}}
	wantEntries(t, c, `notification_failed|chat|`+advice)

	held := []*pb.CapturedTable{{Name: "places", Failure: "connection refused"}}
	c = running(Environment{Environment: &pb.Environment{Name: "prod", HeldTables: held}})
	wantEntries(t, withThreeVoters(c), `capture_failed|prod|`+advice)
}
