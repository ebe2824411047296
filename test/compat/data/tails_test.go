//go:build linux

package data_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestRecordedTailsDiffer(t *testing.T) {
	var indexes []uint64
	for _, id := range []string{"node1", "node2", "node3"} {
		info, err := fsm.ReadSnapshotInfo(bytes.NewReader(data.File(t, data.Tails, id+".snap")))
		if err != nil {
			t.Fatal(err)
		}
		indexes = append(indexes, info.Index)
	}
	if indexes[0] <= indexes[1] || indexes[1] <= indexes[2] {
		t.Errorf("the logs end at %d, want each to be shorter than the one before", indexes)
	}
}

// Two of three nodes of 0.11.0 return with this build, and reach the floor without the third. The acknowledged write
// survives (I3). The uncommitted one survives only if the longest log wins, and the late node agrees either way (I11).
func TestFullStopWithUnequalLogsLosesNoAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	for late, wantUncommitted := range map[string]bool{"node1": false, "node2": true} {
		t.Run("without "+late, func(t *testing.T) {
			c := data.Open(t, data.Tails)
			for _, n := range c.Others(c.Node(late)) {
				n.Start()
			}
			harness.Eventually(t, harness.StartWithin, func() error {
				status, err := c.Node("node3").Status(t.Context())
				if err == nil && status.GetFormat() != format.Floor {
					err = fmt.Errorf("the format is %d, want %d", status.GetFormat(), format.Floor)
				}
				return err
			})
			wantReleasedFeatures(t, c, data.Tails)

			c.Node(late).Start()
			c.AwaitReady()
			c.AwaitEqualStates()
			tokens := c.CLI("token", "list").Expect(t, 0).Out
			if !strings.Contains(tokens, data.Acknowledged) || strings.Contains(tokens, data.Uncommitted) != wantUncommitted {
				t.Errorf("want the acknowledged token, and the uncommitted one: %t\n%s", wantUncommitted, tokens)
			}
			c.CLI("audit", "verify").Expect(t, 0)
			c.CheckJournals("development")
		})
	}
}
