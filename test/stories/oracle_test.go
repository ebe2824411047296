package stories

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The oracle of exposure knows only which cells each audience can read. It shares no code with the product, and does not
// compare configurations or filters.

const (
	public = "public"

	low      = pb.RiskLevel_RISK_LEVEL_LOW
	medium   = pb.RiskLevel_RISK_LEVEL_MEDIUM
	high     = pb.RiskLevel_RISK_LEVEL_HIGH
	critical = pb.RiskLevel_RISK_LEVEL_CRITICAL
)

func services() []string { return []string{"city", "police", "firms"} }

// cell is one column of one row. The geometry is a column too.
type cell struct {
	serial int
	column string
}

// reach is what one version serves: the cells of each layer, and who can read that layer.
type reach map[string]layerReach

type layerReach struct {
	audience string
	cells    map[cell]bool
}

// find returns the first layer that shows a cell to one of some audiences, or "".
func (r reach) find(c cell, audiences ...string) string {
	for _, id := range slices.Sorted(maps.Keys(r)) {
		if r[id].cells[c] && slices.Contains(audiences, r[id].audience) {
			return id
		}
	}
	return ""
}

// crawl reads a version of production as the public, and as a reader of each service.
func (x *exposureStory) crawl(digest string) (reach, error) {
	found := reach{}
	for _, audience := range append([]string{public}, services()...) {
		var list struct{ Collections []struct{ ID string } }
		if _, err := x.get(audience, digest, "", &list); err != nil {
			return nil, err
		}
		for _, c := range list.Collections {
			if known, listed := found[c.ID]; listed && known.audience == public {
				continue
			} else if listed {
				return nil, fmt.Errorf("the readers of %s and of %s can read %s", known.audience, audience, c.ID)
			}
			cells, err := x.crawlLayer(audience, digest, c.ID)
			if err != nil {
				return nil, err
			}
			found[c.ID] = layerReach{audience, cells}
		}
	}
	return found, nil
}

func (x *exposureStory) crawlLayer(audience, digest, id string) (map[cell]bool, error) {
	var page struct {
		Features []struct {
			Geometry   struct{ Coordinates []float64 }
			Properties map[string]any
		}
	}
	body, err := x.get(audience, digest, "/"+id+"/items?limit=10000", &page)
	if err != nil {
		return nil, err
	}
	cells := map[cell]bool{}
	for _, f := range page.Features {
		serial := serialAt(f.Geometry.Coordinates[0])
		cells[cell{serial, "geometry"}] = true
		for _, column := range []string{"status", "zone"} {
			if f.Properties[column] != nil {
				cells[cell{serial, column}] = true
			}
		}
	}
	for _, marker := range regexp.MustCompile(`marker-(\d+)-([a-z]+)-`).FindAllStringSubmatch(body, -1) { // wherever it stands
		serial, _ := strconv.Atoi(marker[1])
		cells[cell{serial, marker[2]}] = true
	}
	return cells, nil
}

func (x *exposureStory) get(audience, digest, path string, into any) (string, error) {
	request, err := http.NewRequestWithContext(x.t.Context(), http.MethodGet, "https://"+x.Nodes[0].HTTP+"/environments/production/ogc/collections"+path, nil)
	if err != nil {
		return "", err
	}
	if audience != public {
		request.Header.Set("Authorization", "Bearer "+x.tokens[audience])
	}
	answer, err := x.http.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	r := harness.Response{Code: answer.StatusCode, Header: answer.Header, Body: body}
	if err != nil || r.Code != http.StatusOK || r.Digest() != digest {
		return "", fmt.Errorf("%s as %s: status %d, digest %.7s instead of %.7s, %v, %.200s", path, audience, r.Code, r.Digest(), digest, err, body)
	}
	return string(body), r.Decode(into)
}

// intended returns what production serves of a town once that is deployed. Every crawl of a deployment confirms it.
func intended(t town) reach {
	all := reach{}
	for id, l := range t.inProduction() {
		shown := layerReach{public, map[cell]bool{}}
		if l.Private {
			shown.audience = l.Service
		}
		columns := append(slices.Clone(l.Columns), "geometry")
		if l.Columns == nil {
			columns = append(columns, allColumns()...)
		}
		if l.IDColumn != "" {
			columns = append(columns, l.IDColumn)
		}
		for _, name := range t.datasetsOf(l) {
			for _, r := range t.Datasets[name].Rows {
				if filters()[l.Filter](t.Datasets[name].values(r)["status"], r.Zone) {
					for _, column := range columns {
						shown.cells[cell{r.Serial, column}] = true
					}
				}
			}
		}
		all[id] = shown
	}
	return all
}

// version is a town as production served it.
type version struct {
	town
	reach
}

// gain is a cell that an audience newly reaches through a layer, with the least risk that the design gives to that.
type gain struct {
	cell
	layer, audience string
	risk            pb.RiskLevel
	// byData is true if the row became visible because its data changed, not because a layer grants more access.
	byData bool
}

// gains returns the cells that are newly reached. A new row is a mere data update if the audience could read that column
// of a row like it.
func (x *exposureStory) gains(old, next version) (found []gain) {
	for _, id := range slices.Sorted(maps.Keys(next.reach)) {
		audience := next.reach[id].audience
		for c := range next.reach[id].cells {
			known := x.standIn(c, old.town)
			if x.onlyExtendsPattern(c, old.town, next.town) {
				known = x.similarCell(c, old.Datasets[trails])
			}
			if old.find(known, public, audience) == "" {
				g := gain{cell: c, layer: id, audience: audience}
				g.risk, g.byData = x.leastRisk(g, known, old, next)
				found = append(found, g)
			}
		}
	}
	return found
}

// standIn returns the cell itself if a town has its row, and otherwise that of an earlier row of the same kind.
func (x *exposureStory) standIn(c cell, t town) cell {
	d := t.Datasets[x.rows[c.serial].dataset]
	if d == nil || slices.ContainsFunc(d.Rows, func(r record) bool { return r.Serial == c.serial }) {
		return c
	}
	return x.similarCell(c, d)
}

// similarCell finds a row of d with the same status and zone as c's row, and returns its cell in c's column.
// Filters test only status and zone, so they treat both rows alike.
func (x *exposureStory) similarCell(c cell, d *dataset) cell {
	own := x.rows[c.serial]
	alike := slices.IndexFunc(d.Rows, func(r record) bool { return r.Status == own.Status && r.Zone == own.Zone })
	return cell{d.Rows[alike].Serial, c.column}
}

// onlyExtendsPattern reports whether c comes from a new file that counts as an ordinary data update. Such a file matches
// the existing path pattern, no layer names it directly, and production has not served the cell as private data.
func (x *exposureStory) onlyExtendsPattern(c cell, old, next town) bool {
	name := x.rows[c.serial].dataset
	for _, l := range next.inProduction() {
		if l.Dataset == name {
			return false
		}
	}
	isNew := old.Datasets[trails] != nil && old.Datasets[name] == nil
	return isNew && next.Datasets[name].Kind == inFolder && !x.remembered[c]
}

// leastRisk is the table of the design. known is the stand-in for the gained cell in the old version.
func (x *exposureStory) leastRisk(g gain, known cell, old, next version) (risk pb.RiskLevel, byData bool) {
	dataset := x.rows[g.serial].dataset
	reads := func(l layerReach) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(l.cells)), func(c cell) bool { return x.rows[c.serial].dataset == dataset })
	}
	if x.onlyRespelled(g, old.town, next.town) {
		return high, true
	}
	earlier, existed := old.reach[g.layer]
	others := slices.DeleteFunc(services(), func(service string) bool { return service == g.audience })
	private := old.find(known, others...) != "" || next.find(g.cell, others...) != ""
	switch {
	case g.audience == public && (private || x.remembered[known]) && old.reach != nil:
		return critical, false
	case private:
		return high, false
	case existed && earlier.cells[cell{known.serial, "geometry"}]:
		return medium, false // another column of a row that the layer showed
	case slices.ContainsFunc(slices.Collect(maps.Values(old.reach)), reads):
		return high, false
	}
	return low, false
}

// onlyRespelled reports whether a change in the spelling of a value is enough to expose the cell: with the new data, any of
// the old layer definitions would already show it to the same audience.
func (x *exposureStory) onlyRespelled(g gain, old, next town) bool {
	name := x.rows[g.serial].dataset
	if old.Datasets[name] == nil || old.Datasets[name].Respelled == next.Datasets[name].Respelled {
		return false
	}
	old.Datasets = maps.Clone(old.Datasets)
	old.Datasets[name] = next.Datasets[name]
	return intended(old).find(g.cell, public, g.audience) != ""
}

// uncovered says why a plan does not cover a gain, or returns "".
func uncovered(plan *pb.Plan, g gain, rowWasShown bool) string {
	if plan.GetRisk() < g.risk {
		return fmt.Sprintf("its risk is %s, not %s", plan.GetRisk(), g.risk)
	}
	lines := slices.Concat(plan.GetAdded(), plan.GetModified())
	at := slices.IndexFunc(lines, func(line *pb.PlanChange) bool { return line.GetKind() == "Layer" && line.GetId() == g.layer })
	if at < 0 {
		return "it does not name the layer"
	}
	text := lines[at].String()
	isNew := at < len(plan.GetAdded())
	namesColumn := g.column == "geometry" || strings.Contains(text, g.column) || strings.Contains(text, "every column")
	if (isNew || rowWasShown) && !namesColumn {
		return "it does not name the column"
	}
	return ""
}
