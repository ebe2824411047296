//go:build system

package editions

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/system/internal/team"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

const (
	production = "production"
	// capturedLayer reads a captured table, and fileLayer a file of the repository.
	capturedLayer = "places"
	fileLayer     = "stops"
)

// row is one feature as a client has downloaded it.
type row struct {
	ID   int64  `parquet:"id,optional"`
	Name string `parquet:"name,optional"`
	Rank int64  `parquet:"rank,optional"`
}

// rowsOf generates the rows of a load, ordered by id. A load is one complete set of rows for a layer, and the test
// numbers its loads from 1. Loads differ in their size, their ids and the order of their ranks, so that a mixture of
// two loads equals neither.
func rowsOf(load int) (rows []row) {
	for i := range int64(200 + load%7) {
		rows = append(rows, row{ID: 1 + i + int64(load%3), Name: fmt.Sprint("load ", load), Rank: i * int64(load+3) % 50})
	}
	return rows
}

// selection is a query string, with a function that computes the query's expected result from the rows of a load.
type selection struct {
	query string
	apply func([]row) []row
}

var (
	everything = selection{"", func(rows []row) []row { return rows }}
	sorted     = selection{"&sortby=-rank", func(rows []row) []row {
		slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(b.Rank, a.Rank) })
		return rows
	}}
	filtered = selection{"&filter=rank%3C30", func(rows []row) []row {
		return slices.DeleteFunc(rows, func(r row) bool { return r.Rank >= 30 })
	}}
)

// loadOf returns the number of the load whose rows equal the downloaded rows, or an error if no load matches exactly.
func (s selection) loadOf(copied []row) (load int, err error) {
	if len(copied) == 0 {
		return 0, fmt.Errorf("I31: the copy is empty")
	}
	if _, err := fmt.Sscanf(copied[0].Name, "load %d", &load); err != nil {
		return 0, err
	}
	if want := s.apply(rowsOf(load)); !slices.Equal(copied, want) {
		return 0, fmt.Errorf("I31: the copy begins like load %d, but is\n%v\ninstead of\n%v", load, copied, want)
	}
	return load, nil
}

// publisher publishes new loads of capturedLayer and fileLayer, in a cluster whose commits need no approval.
type publisher struct {
	*team.Team

	loads int
}

func newPublisher(t *testing.T) *publisher {
	p := &publisher{Team: team.New(t, harness.Options{
		Environments: []string{production},
		Policies: map[string]harness.Section{production: {
			"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical", "AfterRollback": "auto",
		}},
	})}
	p.SQL("CREATE TABLE places (id integer PRIMARY KEY, name text, rank integer, geom geometry(Point, 4326))")
	p.WriteSources(
		fmt.Sprintf(`{"id": "gis", "type": "PostgreSQL", "connectionString": %q, "capture": {}}`, p.Connection()),
		`{"id": "file", "type": "GeoJSON", "path": "/data/stops.geojson"}`)
	const columns = "properties: [{name: name, type: string}, {name: rank, type: integer}]"
	p.Define(capturedLayer, "gis:places", columns)
	p.Define(fileLayer, "file:stops", columns)
	p.Repo.Write("environments/production/appsettings.json",
		`{"Ogc": {"ConsistentPaging": true}, "ResponseCaching": {"Enabled": true, "Public": true, "MaxAgeSeconds": 3600}}`)
	return p
}

func (p *publisher) nextLoad() []row {
	p.loads++
	return rowsOf(p.loads)
}

func (p *publisher) writeTable(rows []row) {
	var values []string
	for _, r := range rows {
		values = append(values, fmt.Sprintf("(%d, '%s', %d, ST_Point(10 + %[1]d / 1e3, 50 + %[1]d %% 7 / 1e2, 4326))", r.ID, r.Name, r.Rank))
	}
	p.SQL("TRUNCATE places; INSERT INTO places VALUES " + strings.Join(values, ", "))
}

func (p *publisher) writeFile(rows []row) {
	var features []string
	for _, r := range rows {
		const feature = `{"type":"Feature","id":%d,"properties":{"name":%q,"rank":%d},"geometry":{"type":"Point","coordinates":[10.%03[1]d,50.0%[4]d]}}`
		features = append(features, fmt.Sprintf(feature, r.ID, r.Name, r.Rank, r.ID%7))
	}
	p.Repo.Write("data/stops.geojson", `{"type":"FeatureCollection","features":[`+strings.Join(features, ",\n")+"]}")
}

// deploy commits the next load to fileLayer's file, and waits until that commit is deployed.
func (p *publisher) deploy() {
	p.T.Helper()
	p.writeFile(p.nextLoad())
	p.Deploy("Publish a load")
}

// capture writes the next load to capturedLayer's table, and publishes a capture of the table. It approves the capture
// if necessary.
func (p *publisher) capture() {
	p.T.Helper()
	p.writeTable(p.nextLoad())
	harness.Eventually(p.T, harness.DeployWithin, func() error { // retry, because a new leader or a restore may replace the capture
		var answer struct {
			Tables []struct {
				Outcome string
				Capture struct{ ID string }
			}
		}
		taken := p.CLI("capture", "take", capturedLayer, "-e", production, "-o", "json")
		if json.Unmarshal([]byte(taken.Out), &answer) != nil || len(answer.Tables) != 1 {
			return fmt.Errorf("capture take: %s%s", taken.Out, taken.Err)
		}
		if table := answer.Tables[0]; table.Outcome == "AwaitingApproval" {
			p.CLI("capture", "approve", table.Capture.ID, "--approver", "ann")
		}
		return p.servedByVoters(capturedLayer, p.loads)
	})
}

// servedByVoters returns an error unless every running voter serves the given load of a layer.
func (p *publisher) servedByVoters(layer string, load int) error {
	for _, n := range p.Nodes {
		if !n.Running() {
			continue
		}
		got, err := n.Get(p.T.Context(), "/ogc/collections/"+layer+"/items?limit=1")
		if err != nil || !strings.Contains(string(got.Body), fmt.Sprintf(`"load %d"`, load)) {
			return fmt.Errorf("%s does not serve load %d of %s: %v, %.200s", n.ID, load, layer, err, got.Body)
		}
	}
	return nil
}
