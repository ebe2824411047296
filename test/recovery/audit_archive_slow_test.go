//go:build slow

package recovery

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// I16: routine traffic displaces an approval from the state, but not from the export.
func TestAuditExportHasAnApprovalThatTheStateHasDropped(t *testing.T) {
	t.Parallel()
	c, _ := approved(t, 1)
	// more than the 20,000 records that are retained
	const (
		callers = 32
		pauses  = 660
	)
	conn, err := c.Nodes[0].Conn()
	if err != nil {
		t.Fatal(err)
	}
	environments := pb.NewEnvironmentServiceClient(conn)
	var calls sync.WaitGroup
	for range callers {
		calls.Go(func() {
			for range pauses {
				if _, err := environments.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{Environment: production, Reason: "traffic"}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wait.Done(t, calls.Wait)
	if strings.Contains(c.CLI("audit", "list", "--limit", "0").Expect(t, 0).Out, "deployment.approve") {
		t.Fatal("the state still has the approval")
	}

	file := filepath.Join(t.TempDir(), "audit.jsonl")
	c.CLI("audit", "export", "--append", file).Expect(t, 0)
	wantText(t, readFile(t, file), `"action":"deployment.approve"`)
	wantText(t, c.CLI("audit", "verify").Expect(t, 0).Out, "records from 1 on")

	if err := os.RemoveAll(filepath.Join(c.Nodes[0].Dir, "cluster", "audit")); err != nil {
		t.Fatal(err)
	}
	wantText(t, c.CLI("audit", "verify").Expect(t, 0).Out, "The records 1 to ")
}
