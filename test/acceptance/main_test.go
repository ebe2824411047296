// Package acceptance checks from outside what the program promises. It uses real processes, which are killed and
// stopped, real Git repositories, real files, and the command line of operators. That includes the way of a deployment:
// approvals, holds, pauses, windows and rollbacks, while leaders are killed between the steps.
package acceptance

import (
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

const (
	development = "development"
	production  = "production"
)
