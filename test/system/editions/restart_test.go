//go:build system

package editions

import (
	"bytes"
	"errors"
	"net/http"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A node that restarts without a leader cannot learn the cluster's format from its state, which is still empty.
func TestFilesKeepTheirBytesAfterARestartWithoutALeader(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 3})
	c.Repo.WriteCities("development", "Tokyo", 300)
	c.AwaitServed("development", c.Repo.Commit("Publish"))
	c.AwaitSettled("development")
	download := func(n *harness.Node) (content []byte) {
		harness.Eventually(t, harness.StartWithin, func() error {
			got, err := harness.Get(t.Context(), "http://"+n.HTTP+"/ogc/collections/cities/files/cities.gpkg")
			if err != nil {
				return err
			}
			content = got.Body
			if got.Code != http.StatusOK {
				return errors.New(string(content))
			}
			return nil
		})
		return content
	}
	want := download(c.Nodes[1])
	for _, n := range c.Nodes {
		n.Kill()
	}
	c.Nodes[0].Start()
	if got := download(c.Nodes[0]); !bytes.Equal(got, want) || !bytes.Contains(got, []byte("rtree_cities")) {
		t.Errorf("the file has %d bytes, and had %d on another node", len(got), len(want))
	}
}
