package peerreport

import (
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Two nodes relay the last report of a dead one back and forth. The time on the wire is not part of its age.
func TestRelayedReportExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := &Table{}
		to := &Table{}
		from.Add("dead", &pb.PeerReport{NodeId: "dead", CreatedNs: 1})
		for second := range 20 {
			reports := from.Fresh()
			if fresh := reports.Of("dead") != nil; fresh != (second < 6) {
				t.Errorf("fresh after %d s: %t", second, fresh)
			}
			time.Sleep(time.Second)
			to.Add("relay", reports...)
			from, to = to, from
		}
	})
}

func TestFirstHandReportReplacesOneWithALaterClock(t *testing.T) {
	var table Table
	table.Add("a", &pb.PeerReport{NodeId: "a", CreatedNs: 9, Ready: true})
	table.Add("a", &pb.PeerReport{NodeId: "a", CreatedNs: 2})
	table.Add("relay", &pb.PeerReport{NodeId: "a", CreatedNs: 1, Ready: true})
	if got := table.Fresh().Of("a"); got.GetCreatedNs() != 2 {
		t.Errorf("the table has %v", got)
	}
}
