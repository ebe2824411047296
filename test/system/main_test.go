//go:build system

package system

import (
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }
