// Package recovery checks from outside, with real processes, what operators rely on when something is wrong: backups
// and restores, lost majorities and disks, damage, restarts and upgrades under load.
package recovery

import (
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

const production = "production"
