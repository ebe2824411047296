//go:build unix && oldreleases

package program

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

func TestProgramsForOldReleasesGoOnWorking(t *testing.T) {
	for _, commit := range released.Old() {
		t.Run(commit[:7], func(t *testing.T) { checkProgramWorks(t, released.Source(t, commit)) })
	}
}
