package attention

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestWorkInProgressNamesCommitStepAndProgress(t *testing.T) {
	for want, p := range map[string]*pb.Planning{
		"is queued behind other work":                        {Step: "queued"},
		"is being fetched":                                   {Step: "fetch"},
		"is being fetched: 2.4 MiB so far":                   {Step: "fetch", DoneBytes: 2_500_000},
		"is being imported: 0 B of 381.5 MiB":                {Step: "import", TotalBytes: 400_000_000},
		"is being fetched; the newer commit 9f8e7d6 is next": {Step: "fetch", NewerHead: "9f8e7d6c5b"},
		"is being compared with the active version":          {Step: "compare"},
		"waits until the environment before it has a plan":   {Step: "gate"},
		"is being transferred to the nodes":                  {Step: "transfer"},
	} {
		p.Commit = "1a2b3c4d5e"
		c := running(Environment{Environment: &pb.Environment{Name: "dev", Planning: p}})
		wantEntries(t, c, "planning|dev|commit 1a2b3c4 "+want+"|$")
		if !Entries(c)[0].GetInformational() {
			t.Errorf("%s needs action", want)
		}
	}
}
