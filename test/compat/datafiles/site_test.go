//go:build system

package datafiles

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

// site is a node and its repository, both run by one build.
type site struct {
	*harness.Cluster

	t       *testing.T
	program string
}

// newSite prepares a repository without layers. Its node is not started yet.
func newSite(t *testing.T, program string) *site {
	t.Helper()
	s := &site{Cluster: harness.Start(t, harness.Options{Nodes: 1, Idle: true, Program: program}), t: t, program: program}
	s.Repo.Git("rm", "-rq", ".")
	if _, err := s.run("init", "."); err != nil {
		t.Fatal(err)
	}
	s.Repo.Write("environments/common/shared-config.json", "{}") // the defaults are compared, and not what `init` writes
	s.Repo.Open("development")
	return s
}

// run runs the site's build in its repository. An error has the command's complaint.
func (s *site) run(args ...string) ([]byte, error) {
	command := exec.CommandContext(s.t.Context(), s.program, args...)
	command.Dir = s.Repo.Dir
	out, err := command.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %s", err, bytes.TrimSpace(exit.Stderr))
	}
	return out, err
}

func (s *site) publish() {
	s.t.Helper()
	commit := s.Repo.Commit("Publish")
	s.Nodes[0].Start()
	s.AwaitServed("development", commit)
}

// get decodes a document below the collections, and returns the status.
func (s *site) get(path string, into any) int {
	s.t.Helper()
	response, err := s.Nodes[0].Get(s.t.Context(), "/ogc/collections/"+path)
	if err == nil && response.Code == http.StatusOK {
		err = response.Decode(into)
	}
	if err != nil {
		s.t.Fatal(path, err)
	}
	return response.Code
}

// page has the served features without their links, which name the node.
type page struct {
	Features []struct {
		ID, Geometry json.RawMessage
		Properties   map[string]any
	}
}

func (s *site) features(layer, crs string) page {
	s.t.Helper()
	var all page
	if status := s.get(layer+"/items?limit=100&crs="+crs, &all); status != http.StatusOK || len(all.Features) == 0 {
		s.t.Fatalf("%s in %s: status %d, %d features", layer, crs, status, len(all.Features))
	}
	return all
}
