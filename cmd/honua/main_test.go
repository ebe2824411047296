package main

import (
	"bytes"
	"context"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// update rewrites the golden files: go test ./cmd/honua -update.
var update = flag.Bool("update", false, "rewrite golden files")

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"honua": func() { os.Exit(mainWithSignals()) }})
}

// outcome has the exit code and the output of a command line.
type outcome struct {
	code     int
	out, err string
}

// honua runs a command line in this process.
func honua(t *testing.T, args ...string) outcome {
	t.Helper()
	return honuaWith(t.Context(), t, "", args...)
}

func honuaWith(ctx context.Context, t *testing.T, input string, args ...string) outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, wait.Limit) // commands that wait would otherwise hang the test
	defer cancel()
	var out, err bytes.Buffer
	s := cli.NewSession(strings.NewReader(input), &out, &err, func(string) string { return "" })
	code := run(ctx, s, args)
	return outcome{code, out.String(), err.String()}
}
