//go:build !quicktest

package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// The scripts test the commands that need no cluster, in the way in which
// operators type them.
func TestScripts(t *testing.T) {
	t.Parallel()
	testscript.Run(t, testscript.Params{Dir: "../../test/scripts", UpdateScripts: *update})
}
