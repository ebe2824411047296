//go:build linux

package data_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// 0.3.0 kept data files in the state. They move to the store, where a rollback finds them without the repository.
func TestFilesOfTheThirdFormatMoveToTheStore(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Gated)
	c.Repo.Hide()
	start(c)
	harness.Eventually(t, harness.DeployWithin, func() error {
		state := c.ReplicatedState()
		for file := range state.DataFiles() {
			if !file.Detached && file.RemovedBy == "" {
				return fmt.Errorf("the state still has the content of %s", file.SHA256)
			}
		}
		if limit := state.MaxDataBytes(); limit != 512<<20 {
			return fmt.Errorf("the limit is %d", limit)
		}
		return nil
	})
	c.CLI("deployment", "rollback", "-e", "production", "--approver", "operator", "--reason", "a test").Expect(t, 0)
	response, err := c.Nodes[0].Get(t.Context(), "/environments/production/ogc/collections/cities/items")
	if err != nil || !strings.Contains(string(response.Body), "Biella") {
		t.Errorf("the rollback serves %.300s: %v", response.Body, err)
	}
}

// recordedState returns the state in the backup of a recorded cluster.
func recordedState(t *testing.T, name string) *fsm.State {
	t.Helper()
	state, err := fsm.ReadSnapshot(bytes.NewReader(data.File(t, name, "backup.snap")))
	if err != nil {
		t.Fatal(name, err)
	}
	return state
}
