//go:build linux

package data

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// shownFeatures is the number of features of a layer that features.json holds in full.
const shownFeatures = 3

// Feature is a GeoJSON feature without its links.
type Feature struct {
	ID         any `json:"id"`
	Geometry   any `json:"geometry"`
	Properties any `json:"properties"`
}

// Served describes the features of one layer.
type Served struct {
	Count int `json:"count"`
	// SHA256 is the hash of all features, in the order in which they are served.
	SHA256 string    `json:"sha256"`
	First  []Feature `json:"first"`
}

// Features returns what a node serves to the public, with keys such as "production/wells".
func Features(ctx context.Context, n *harness.Node, environments []string) (map[string]Served, error) {
	layers := map[string]Served{}
	for _, environment := range environments {
		ids, err := n.Collections(ctx, environment)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			served, err := featuresOf(ctx, n, environment, id)
			if err != nil {
				return nil, fmt.Errorf("%s/%s: %w", environment, id, err)
			}
			layers[environment+"/"+id] = served
		}
	}
	return layers, nil
}

func featuresOf(ctx context.Context, n *harness.Node, environment, layer string) (Served, error) {
	response, err := n.Get(ctx, "/environments/"+environment+"/ogc/collections/"+layer+"/items?limit=10000")
	if err != nil {
		return Served{}, err
	}
	if response.Code != http.StatusOK {
		return Served{}, fmt.Errorf("status %d: %.300s", response.Code, response.Body)
	}
	var page struct{ Features []Feature }
	if err := response.Decode(&page); err != nil {
		return Served{}, err
	}
	canonical, err := json.Marshal(page.Features)
	if err != nil {
		return Served{}, err
	}
	return Served{
		Count:  len(page.Features),
		SHA256: fmt.Sprintf("%x", sha256.Sum256(canonical)),
		First:  page.Features[:min(len(page.Features), shownFeatures)],
	}, nil
}

// RecordedFeatures returns what a released build served of a recorded cluster.
func RecordedFeatures(t testing.TB, cluster string) (layers map[string]Served) {
	t.Helper()
	if err := json.Unmarshal(File(t, cluster, "features.json"), &layers); err != nil {
		t.Fatal(err)
	}
	return layers
}
