package stories

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// config is what a commit has. Both environments have the same layers.
type config struct {
	Layers map[string]*layer
	Policy policy
}

// policy is that of production.
type policy struct {
	Always, Gate bool
	Approvers    int
}

// stricter returns the stricter value of each field.
func (p policy) stricter(other policy) policy {
	return policy{Always: p.Always || other.Always, Gate: p.Gate || other.Gate, Approvers: max(p.Approvers, other.Approvers)}
}

type layer struct {
	Title string
	// Columns are those of the file beside "name". If Listed is not nil, only those are published.
	Columns, Listed []string
	Rows            []row
}

type row struct{ ID, Edits, Moves int }

func encode(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func (c config) clone() (copied config) {
	if err := json.Unmarshal([]byte(encode(c)), &copied); err != nil {
		panic(err)
	}
	return copied
}

func (s *story) unique() int {
	s.serial++
	return s.serial
}

func (s *story) newLayer() *layer {
	l := &layer{Title: "Title", Columns: []string{"owner", "phone"}}
	if s.random.IntN(2) == 0 {
		l.Listed = []string{"owner"}
	}
	for range 4 {
		l.Rows = append(l.Rows, row{ID: s.unique()})
	}
	return l
}

// edit returns a configuration with one more change, and says which.
func (s *story) edit(before config) (config, string) {
	c := before.clone()
	id := pick(s, slices.Sorted(maps.Keys(c.Layers)))
	l := c.Layers[id]
	edits := map[string]func(){
		"title":      func() { l.Title = fmt.Sprint("Title ", s.unique()) },
		"value":      func() { l.Rows[s.random.IntN(len(l.Rows))].Edits = s.unique() },
		"place":      func() { l.Rows[0].Moves++ },
		"more rows":  func() { l.Rows = slices.Concat(l.Rows, s.newLayer().Rows, s.newLayer().Rows) },
		"fewer rows": func() { l.Rows = l.Rows[:max(3, s.random.IntN(len(l.Rows)))] },
		"new column": func() { l.Columns = append(l.Columns, fmt.Sprint("column", s.unique())) },
		"lost column": func() {
			l.Columns = l.Columns[min(1, len(l.Columns)):]
			l.Listed = nil
		},
		"list":       func() { l.Listed = append([]string{}, l.Columns[:s.random.IntN(len(l.Columns)+1)]...) },
		"no list":    func() { l.Listed = nil },
		"new layer":  func() { c.Layers[fmt.Sprint("layer", s.unique())] = s.newLayer() },
		"lost layer": func() { delete(c.Layers, id) },
		"policy":     func() { c.Policy = s.newPolicy() },
	}
	what := pick(s, slices.Sorted(maps.Keys(edits)))
	edits[what]()
	if len(c.Layers) == 0 || encode(c) == encode(before) {
		return s.edit(before)
	}
	return c, what + " of " + id
}

func (s *story) newPolicy() policy {
	return policy{Always: s.random.IntN(3) == 0, Gate: s.random.IntN(3) > 0, Approvers: 1 + s.random.IntN(2)}
}

type object = map[string]any

// commit writes a configuration, and makes it the head of the branch.
func (s *story) commit(c config, message string, flags ...string) {
	var sources, layers []object
	for _, id := range slices.Sorted(maps.Keys(c.Layers)) {
		l := c.Layers[id]
		s.Repo.Write("environments/common/data/"+id+".geojson", l.file())
		sources = append(sources, object{"id": id, "type": "GeoJSON", "path": "data/" + id + ".geojson"})
		definition := object{"id": id, "title": l.Title, "datasource": id, "geometryType": "Point", "srid": 4326}
		if l.Listed != nil {
			properties := []object{{"name": "name", "type": "string"}}
			for _, name := range l.Listed {
				properties = append(properties, object{"name": name, "type": "string"})
			}
			definition["properties"] = properties
		}
		layers = append(layers, definition)
	}
	for _, name := range s.Environments {
		s.Repo.Write("environments/"+name+"/datasources.json", encode(object{"datasources": sources}))
		s.Repo.Write("environments/"+name+"/metadata.json", encode(object{"services": []object{{"id": "maps", "title": "Maps", "layers": layers}}}))
	}
	rules := object{"requiresApproval": c.Policy.Always, "minimumApprovers": c.Policy.Approvers, "minimumRiskLevelForApproval": "Medium", "afterRollback": "auto"}
	if c.Policy.Gate {
		rules["after"] = object{"environment": staging, "healthyFor": s.healthyFor}
	}
	s.Repo.Write(".gitops/deployment-policy.yaml", encode(object{"environments": object{production: rules}}))
	s.commitFiles(message, flags...)
	s.configs[s.head] = c
	s.bases[s.head] = []string{s.checked[production].GetCommit()}
	s.history = append(s.history, c)
}

// commitFiles makes the working tree the head of the branch.
func (s *story) commitFiles(message string, flags ...string) {
	s.Repo.Git("add", "-A")
	s.Repo.Git(append([]string{"commit", "-q", "--allow-empty", "-m", fmt.Sprint(s.unique(), " ", message)}, flags...)...)
	s.head = s.Repo.Git("rev-parse", "HEAD")[:40]
	s.t.Logf("commit %.7s: %s", s.head, message)
}

func (l *layer) file() string {
	var features []object
	for _, r := range l.Rows {
		properties := object{"name": fmt.Sprintf("row %d, edit %d", r.ID, r.Edits)}
		for _, column := range l.Columns {
			properties[column] = fmt.Sprint(column, " of ", r.ID)
		}
		point := object{"type": "Point", "coordinates": []float64{float64(r.ID) / 8, 50 + float64(r.Moves)/1000}}
		features = append(features, object{"type": "Feature", "id": r.ID, "properties": properties, "geometry": point})
	}
	return encode(object{"type": "FeatureCollection", "features": features})
}
