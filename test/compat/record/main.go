//go:build linux

// Command record runs released programs, and records what it writes and shows. Tests compare later builds with the
// records. Run it in the top folder of the repository:
//
//	go run ./test/compat/record data CLUSTER    a cluster in test/compat/data/testdata
//	go run ./test/compat/record surface         what the newest release shows and its gRPC API, in test/compat/surface
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/compat/surface"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	recordings = "test/compat/data/testdata"
	shown      = "test/compat/surface/released.json"
	messages   = "test/compat/surface/released.binpb"
)

func main() {
	if err := record(context.Background(), strings.Join(os.Args[1:], " ")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func record(ctx context.Context, what string) error {
	name, one := strings.CutPrefix(what, "data ")
	cluster, known := clusters()[name]
	if what != "surface" && !(one && known) {
		return fmt.Errorf("say what to record: surface, or data and one of %s", strings.Join(data.Clusters(), ", "))
	}
	dir, err := os.MkdirTemp("", "honua-record-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return harness.Outside(ctx, dir, func(t testing.TB) {
		if what == "surface" {
			program := released.Binary(t, released.Newest)
			must(t, harness.SetBinary(program))
			content, err := json.MarshalIndent(surface.Look(t, program, program), "", " ")
			must(t, err)
			must(t, write(shown, string(content)+"\n"))
			api, err := filepath.Abs(messages)
			must(t, err)
			run(t, released.Source(t, released.Newest), "go", "tool", "-modfile=internal/tools/buf/go.mod", "buf", "build", "--exclude-source-info", "-o", api)
			return
		}
		must(t, harness.SetBinary(released.Binary(t, cluster.release)))
		keep(t, name, cluster.release, cluster.run(t))
	})
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
