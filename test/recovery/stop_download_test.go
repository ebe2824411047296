package recovery

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestStoppingLeaderHandsOverAndFinishesADownload(t *testing.T) {
	t.Parallel()
	const cities = 1000
	c := harness.Start(t, harness.Options{})
	var features []string
	for range cities { // 12 MB, which exceeds the sockets' buffers
		features = append(features, `{"type":"Feature","geometry":{"type":"Point","coordinates":[7,45]},`+
			`"properties":{"name":"`+strings.Repeat("x", 12000)+`"}}`)
	}
	c.Repo.WriteCities(development, "Aosta", 1)
	c.Repo.Write(harness.CitiesPath(development), `{"type":"FeatureCollection","features":[`+strings.Join(features, ",")+`]}`)
	c.AwaitServed(development, c.Repo.Commit("Add many cities"))
	leader := c.Leader()

	url := "http://" + leader.HTTP + "/ogc/collections/cities/items?f=json&limit=1000"
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept-Encoding", "identity")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()

	stopped := make(chan error, 1)
	go func() { stopped <- leader.End(syscall.SIGTERM) }()
	wait.Until(t, "another node leads", func() bool {
		status, _ := c.Others(leader)[0].Status(t.Context())
		return status.GetHasQuorum() && status.GetLeaderId() != leader.ID
	})
	// The reader stalls for longer than all other steps of a stop take.
	stall, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	select {
	case err := <-stopped:
		t.Fatalf("the node exited during a download with status %d: %v", response.StatusCode, err)
	case <-stall.Done():
	}
	body, err := io.ReadAll(response.Body)
	var collection struct{ Features []struct{} }
	if err != nil || json.Unmarshal(body, &collection) != nil || len(collection.Features) != cities {
		t.Errorf("got %d features in %d bytes: %v", len(collection.Features), len(body), err)
	}
	if err := wait.Receive(t, stopped); err != nil {
		t.Error(err)
	}
}
