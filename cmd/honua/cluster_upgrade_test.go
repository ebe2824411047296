package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A node of 0.4.0 reports success with format 4, whatever the other nodes run.
func TestFinishUpgradeThroughAnOldNode(t *testing.T) {
	for name, test := range map[string]struct {
		formats []uint32
		code    int
		want    string
	}{
		"only the CLI is new":       {[]uint32{4, 4, 4}, cli.ExitDone, "Format 4 is enabled"},
		"the leader is old":         {[]uint32{5, 4, 5}, cli.ExitError, "format 4 instead of 5; upgrade node2, and"},
		"two nodes are old":         {[]uint32{4, 4, 5}, cli.ExitError, "upgrade node1, node2, and"},
		"it was upgraded meanwhile": {[]uint32{5, 5, 5}, cli.ExitError, "5; run this command again"},
	} {
		t.Run(name, func(t *testing.T) {
			api := &fakeAPI{finishedFormat: 4, status: &pb.GetStatusResponse{}}
			for i, format := range test.formats {
				api.status.Servers = append(api.status.Servers, &pb.Server{Id: fmt.Sprint("node", i+1), Format: format})
			}
			got := honua(t, "cluster", "finish-upgrade", "--address", api.serve(t))
			if got.code != test.code || !strings.Contains(got.out+got.err, test.want) {
				t.Errorf("%+v", got)
			}
		})
	}
}
