//go:build system && slow

package editions

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const forgotten = "a-name-to-be-forgotten"

// editionFiles returns the paths of the GeoPackage and Parquet files that node n has built for downloads. It includes
// files that the node has deleted but still holds open.
func (p *publisher) editionFiles(n *harness.Node) (paths []string) {
	p.T.Helper()
	folder := filepath.Join(n.Dir, "cluster", "editions")
	paths, err := filepath.Glob(filepath.Join(folder, "*"))
	p.Must(err)
	descriptors, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", n.PID()))
	p.Must(err)
	for _, descriptor := range descriptors {
		if target, _ := os.Readlink(descriptor); strings.HasPrefix(target, folder) { // the descriptor may have been closed meanwhile
			paths = append(paths, target)
		}
	}
	return paths
}

// beginDownloads makes each node build the Parquet file and the GeoPackage of a layer. It returns one GeoPackage response
// from each node with its body unread, so that the transfer stalls.
func (p *publisher) beginDownloads(layer string) (stalled []*http.Response) {
	p.T.Helper()
	for _, n := range p.Nodes {
		at := "http://" + n.HTTP + "/ogc/collections/" + layer + "/files/" + layer
		for _, extension := range []string{".parquet", ".gpkg"} {
			got, err := http.Get(at + extension)
			p.Must(err)
			p.T.Cleanup(func() { got.Body.Close() })
			if got.StatusCode != http.StatusOK {
				p.T.Fatalf("%s%s: %s", at, extension, got.Status)
			}
			if extension == ".gpkg" {
				stalled = append(stalled, got)
			}
		}
	}
	return stalled
}

// expectErased checks that no node still has a file that it built for downloads, and that each stalled download was cut
// off.
func (p *publisher) expectErased(stalled []*http.Response) {
	p.T.Helper()
	for _, n := range p.Nodes {
		if left := p.editionFiles(n); len(left) > 0 {
			p.T.Errorf("%s still has %q", n.ID, left)
		}
	}
	for _, got := range stalled {
		if rest, err := io.ReadAll(got.Body); err == nil {
			p.T.Errorf("%s sent all %d bytes", got.Request.URL, len(rest))
		}
	}
}

// I30: once `honua capture erase` or `honua data remove` has finished, the deleted data must also be gone from the
// files that nodes have built for downloads, even from a file that was being sent to a client.
func TestErasureReachesTheFilesOfEditions(t *testing.T) {
	p := newPublisher(t)
	large := p.nextLoad()
	for i := range large {
		large[i].Name = strings.Repeat("x", 60_000) // so that the file exceeds the connection's buffers
	}
	large[len(large)-1].Name = forgotten
	p.writeTable(large)
	p.writeFile(large)
	content, err := os.ReadFile(filepath.Join(p.Repo.Dir, "data", "stops.geojson"))
	p.Must(err)
	p.Start()

	stalled := p.beginDownloads(capturedLayer)
	p.SQL("DELETE FROM places WHERE name = '" + forgotten + "'")
	p.Honua(0, "", "capture", "erase", capturedLayer, "-e", production, "--reason", "a request", "--approver", "ann")
	p.expectErased(stalled)

	stalled = p.beginDownloads(fileLayer)
	p.deploy()
	p.Honua(0, "", "data", "remove", fmt.Sprintf("%x", sha256.Sum256(content)), "--reason", "a request")
	p.expectErased(stalled)

	for _, layer := range []string{capturedLayer, fileLayer} {
		got, err := p.Nodes[0].Get(t.Context(), "/ogc/collections/"+layer+"/files/"+layer+".gpkg")
		if err != nil || got.Code != http.StatusOK || strings.Contains(string(got.Body), forgotten) {
			t.Errorf("the next file of %s: %d, %v", layer, got.Code, err)
		}
	}
}
