// Package security checks from outside what docs/operations/security.md promises about identities and encryption. It uses real
// processes with TLS on every port, and looks at what they refuse.
package security

import (
	"fmt"
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) {
	if err := setCanaries(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(harness.Main(m))
}

const development = "development"
