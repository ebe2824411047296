package attention

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestSlowAndHungDisksAreNamed(t *testing.T) {
	c := running()
	c.Nodes = []Node{healthy("n1"), healthy("n2"), healthy("n3")}
	for i := range c.Nodes {
		c.Nodes[i].Voter = true
		c.Nodes[i].Disk = health.Disk{Fsync: 49 * time.Millisecond, Writing: time.Second}
	}
	wantEntries(t, c)

	c.Nodes[0].Disk.Fsync = 121 * time.Millisecond
	c.Nodes[1].Disk.Fsync = 123 * time.Millisecond
	wantEntries(t, c, `disk_slow|n1, n2|.*takes 120ms`)

	c.Nodes[1].Disk.Writing = 20 * time.Second
	c.Nodes[1].Problems = c.Nodes[1].Disk.Findings()
	c.Status = &pb.GetStatusResponse{NodeId: "n1", Quorum: 2}
	wantEntries(t, c, `no_leader|.*disk of n1 and n2: [^;]*$`, `disk_slow|n1|`, `disk_hangs|n2|.*20s`)

	for i := 1; i < len(c.Nodes); i++ {
		c.Nodes[i].Disk = health.Disk{}
		c.Nodes[i].Problems = []health.Finding{{Code: health.NodeDown.Code}}
	}
	wantEntries(t, c, `no_leader|.*start nodes until 2 voters`, `node_down|n2, n3|`, `disk_slow|n1|`)
}
