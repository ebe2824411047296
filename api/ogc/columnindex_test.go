package ogc

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// homesBench serves a file as the layers listed and unlisted, which hide every third row. listed also hides the column
// owner. The hidden values depend on the secret; with an odd one, hidden rows have other ids and types too.
func homesBench(t *testing.T, secret uint64, columns dataset.Scheduler) (*bench, *dataset.Cache) {
	t.Helper()
	b := newBench(t, nil)
	cache := dataset.NewCache(dataset.Config{Directory: t.TempDir(), ColumnScheduler: columns})
	t.Cleanup(cache.Close)
	driver, err := indexed.New(indexed.Config{DataDirectory: b.directory, Logger: b.logger, Indexes: cache})
	if err != nil {
		t.Fatal(err)
	}
	b.drivers[model.TypeGeoJSON] = driver
	public := rand.New(rand.NewPCG(1, 0))
	hidden := rand.New(rand.NewPCG(secret, 1))
	features := make([]string, 1500)
	for i := range features {
		r := public
		id := i
		status := "open"
		quote := ""
		if i%3 == 0 {
			r = hidden
			status = "sealed"
			if secret%2 == 1 {
				id = 10_000 + i
				quote = `"`
			}
		}
		features[i] = fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%d,%d]},"properties":{"street":"Οδός %d","rooms":%s,"status":%q,"owner":"%d"}}`,
			id, r.IntN(20), r.IntN(20), r.IntN(40), quote+fmt.Sprint(r.IntN(9))+quote, status, hidden.IntN(100))
	}
	b.write("towns.geojson", `{"type":"FeatureCollection","features":[`+strings.Join(features, ",")+`]}`)
	m := townModel()
	listed := m.Services[0].Layers[0]
	listed.ID = "listed"
	listed.Filter = "status = 'open'"
	listed.IDColumn = ""
	unlisted := listed
	unlisted.ID = "unlisted"
	unlisted.Properties = nil
	listed.Properties = []model.Property{{Name: "street", Type: "string"}, {Name: "rooms", Type: "integer"}}
	m.Services[0].Layers = []model.Layer{listed, unlisted}
	b.activate("digest", m)
	return b, cache
}

func homesQuery(r *rand.Rand) string {
	oneOf := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	filter := func(format string, value int) string { return "&filter=" + url.QueryEscape(fmt.Sprintf(format, value)) }
	query := "/ogc/collections/" + oneOf("listed", "unlisted") + "/items?properties=street,rooms" + oneOf("", "&limit=3", "&f=csv") +
		oneOf("", filter("rooms > %d", r.IntN(9)), filter("street LIKE 'Οδός %d%%'", r.IntN(9)), filter("rooms IS NULL OR rooms <> %d", r.IntN(9))) +
		oneOf("", "", "&bbox=2,2,12,12")
	hiddenID := geo.Cursor{Key: "id", Value: fmt.Sprint("1:", 3*r.IntN(400))}
	return query + oneOf("", "&sortby=-rooms", "&sortby=street,rooms&offset=7", "&page-cursor="+hiddenID.String())
}

func TestHiddenRowsAndColumnsAffectNoAnswer(t *testing.T) {
	scanned, _ := homesBench(t, 0, nil)
	indexed, cache := homesBench(t, 1, dataset.ScheduleOn(scheduler.New(scheduler.Config{})))
	r := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		query := homesQuery(r)
		want := scanned.get(query)
		got := indexed.get(query)
		body := strings.ReplaceAll(string(got.body), indexed.server.URL, scanned.server.URL)
		if got.StatusCode != http.StatusOK || body != string(want.body) {
			t.Fatalf("%s: %s\n%.1000s\nwant\n%.1000s", query, got.Status, body, want.body)
		}
		wait.Until(t, "the column indexes are built", func() bool { return cache.ColumnStats().Pending == 0 })
	}
	for _, query := range []string{"owner=7", "sortby=owner", "filter=owner%20IS%20NULL"} {
		if got := indexed.get("/ogc/collections/listed/items?" + query); got.StatusCode != http.StatusBadRequest {
			t.Errorf("%s: %s", query, got.Status)
		}
	}
	if stats := cache.ColumnStats(); stats.Built != 3 || stats.Pending != 0 {
		t.Errorf("want one build for each of street, rooms and status: %+v", stats)
	}
}
