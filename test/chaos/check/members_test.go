package check

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

func TestMembersFindsOtherVotersAndReportedDifferences(t *testing.T) {
	for name, test := range map[string]struct {
		voters   []string
		log      string
		findings int
	}{
		"the same voters":       {[]string{"node1"}, "", 0},
		"a removed voter":       {[]string{"node1", "replica1"}, "", 1},
		"no vote":               {nil, "", 1},
		"a reported difference": {[]string{"node1"}, logtext.MembersDiffer, 1},
	} {
		n := &Node{ID: "node1", LogFile: filepath.Join(t.TempDir(), "honua.log")}
		if err := os.WriteFile(n.LogFile, []byte(test.log), 0o600); err != nil {
			t.Fatal(err)
		}
		var v Verdict
		members(&v, &Evidence{Nodes: []*Node{n}, Round: history.Round{Ends: []history.End{{Node: n.ID, Voters: test.voters}}}})
		if len(v.Findings) != test.findings {
			t.Errorf("%s: %v", name, v.Findings)
		}
	}
}
