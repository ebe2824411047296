package plans

import (
	"slices"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/internal/model"
)

func (d *differ) services(before, after *model.Model) {
	old := byID(before.Services, serviceID)
	now := byID(after.Services, serviceID)
	d.plan.Removal.ServicesBefore = len(before.Services)
	for i := range after.Services {
		service := &after.Services[i]
		subject := subject{kind: KindService, id: service.ID, at: service.Pos}
		earlier, found := old[model.Fold(service.ID)]
		if !found {
			d.added(subject)
			continue
		}
		d.modified(subject, serviceFields(earlier, service))
	}
	for i := range before.Services {
		service := &before.Services[i]
		if _, found := now[model.Fold(service.ID)]; !found {
			d.plan.Removal.ServicesRemoved++
			d.removed(subject{kind: KindService, id: service.ID, at: service.Pos})
		}
	}
}

func serviceFields(old, next *model.Service) (fields fieldList) {
	fields.addIf("id", old.ID != next.ID)
	fields.addIf("title", old.Title != next.Title)
	fields.addIf("description", old.Description != next.Description)
	fields.terms(old.Terms, next.Terms)
	fields.access(old.Private, next.Private)
	fields.info(old.Info, next.Info)
	fields.extras(old.Extra, next.Extra)
	return fields.withoutSuperseded()
}

func (d *differ) layers(before, after *model.Model, gains *exposureDiff) {
	old := model.LayersByID(before)
	now := model.LayersByID(after)
	pair := pairer(before, after)
	public := PublicTablesOf(before, after)
	captured := sync.OnceValue(func() []DataPair { return capturedLayers(before) })
	d.plan.Removal.LayersBefore = before.LayerCount()
	for layer := range after.Layers() {
		p := pair(old[model.Fold(layer.ID)], layer)
		var table *TableData
		if data := d.data[model.Fold(layer.ID)]; data != nil {
			table = data.Table
		}
		exposure := append(gains.changes(p.Before, layer), public.WithTable(table).hiddenChecks(p)...)
		if p.Before == nil {
			d.addedLayer(p, exposure)
			d.judgeAddedLayer(p, captured)
		} else {
			d.modifiedLayer(p, exposure)
		}
	}
	for layer := range before.Layers() {
		if _, found := now[model.Fold(layer.ID)]; !found {
			d.plan.Removal.LayersRemoved++
			d.removed(layerSubject(layer))
		}
	}
}

// addedLayer adds a new layer, and says what it shows to whom.
func (d *differ) addedLayer(p DataPair, exposure []fieldChange) {
	var columns []string
	published := *p.After
	if data := d.data[model.Fold(p.After.ID)]; data != nil {
		columns = data.Columns
		if data.Table != nil && data.Table.Key != "" {
			columns = data.Table.Columns
			published.IDColumn = data.Table.Key
		}
	}
	s := layerSubject(p.After)
	s.detail = joinClauses(append(accessClauses(exposure), publication(&published, p.NewSource, columns)))
	d.added(s)
	for _, c := range exposure {
		d.judgeField(s, c)
	}
}

const newPublicLayer = "a new layer is public"

// NameReaders says who can read the new public layers, in an environment that is private as a whole. Their risk stays.
func (p *Plan) NameReaders(readers string) {
	for i := range p.Reasons {
		if p.Reasons[i].Message == newPublicLayer {
			p.Reasons[i].Message = "a new layer is readable with " + readers
		}
	}
}

// judgeAddedLayer rates what a new layer publishes. captured returns the captured layers of the earlier model.
func (d *differ) judgeAddedLayer(p DataPair, captured func() []DataPair) {
	if !d.ratesNewLayers {
		return
	}
	s := layerSubject(p.After)
	if !p.After.Private {
		d.judge(s, changeAddedPublic, newPublicLayer)
	}
	if at := slices.IndexFunc(captured(), p.bypasses); at >= 0 {
		d.judge(s, changeAddedLive, "it serves the captured table of layer "+captured()[at].Before.ID+
			" live, so loads reach readers without review, even those that wait or were rejected")
	}
}

func (d *differ) modifiedLayer(p DataPair, exposure []fieldChange) {
	columns, words := p.columnChanges()
	changes := slices.Concat(exposure, p.layerFields(columns), d.stated[ruleKey{KindLayer, model.Fold(p.After.ID)}])
	clauses := accessClauses(exposure)
	for _, c := range filterChanges(p.Before, p.After) {
		clauses = append(clauses, c.detail)
	}
	if !d.data[model.Fold(p.After.ID)].namesColumns() {
		clauses = append(clauses, words)
	}
	if data := d.data[model.Fold(p.After.ID)]; data != nil && data.Table != nil && data.Table.Key != "" && !p.SameRows() {
		clauses = append(clauses, "ids from "+data.Table.Key)
	}
	s := layerSubject(p.After)
	s.detail = joinClauses(clauses)
	d.modified(s, changes)
}

// isExposureField reports whether a change of the field adds a clause to the line of its layer.
func isExposureField(field string) bool { return field == "access" || field == "filter" }

// accessClauses returns the gains that the values of the fields do not show.
func accessClauses(exposure []fieldChange) (clauses []string) {
	for _, c := range exposure {
		if c.field == "access" && c.before == "" {
			clauses = append(clauses, c.detail)
		}
	}
	return clauses
}

func joinClauses(clauses []string) string {
	return strings.Join(slices.DeleteFunc(clauses, func(clause string) bool { return clause == "" }), "; ")
}

func layerSubject(l *model.Layer) subject {
	return subject{kind: KindLayer, id: l.ID, service: l.Service, at: l.Pos}
}

func (p DataPair) layerFields(columns []fieldChange) []fieldChange {
	old := p.Before
	next := p.After
	var fields fieldList
	fields.addIf("id", old.ID != next.ID)
	if model.Fold(old.Service) != model.Fold(next.Service) {
		fields = append(fields, fieldChange{
			field: "service", rule: "service", before: old.Service, after: next.Service, detail: "the layer moves from service " + old.Service + " to " + next.Service,
		})
	}
	fields.addIf("title", old.Title != next.Title)
	fields.addIf("description", old.Description != next.Description)
	fields.terms(old.Terms, next.Terms)
	switch {
	case model.Fold(old.DataSource) == model.Fold(next.DataSource):
	case p.renamedSource():
		fields = append(fields, fieldChange{field: "datasource", rule: changeSourceRenamed, before: old.DataSource, after: next.DataSource})
	default:
		fields.values("datasource", old.DataSource, next.DataSource)
	}
	fields.captureOfLayer(p)
	fields.values("table", old.Table, next.Table)
	fields.addIf("geometryColumn", old.GeometryColumn != next.GeometryColumn)
	fields.addIf("geometryType", old.GeometryType != next.GeometryType)
	fields.addIf("srid", old.SRID != next.SRID)
	fields.values("idColumn", old.IDColumn, next.IDColumn) // readers get its values, also if properties does not list it
	fields = append(fields, filterChanges(old, next)...)
	fields.rowSecurity(old, next)
	fields = append(fields, columns...)
	fields.addIf("bbox", !slices.Equal(old.BBox, next.BBox))
	fields.zoomRange(old, next)
	fields.guards(old, next)
	fields.changeLimits(p)
	fields.layerInfo(old, next)
	fields.extras(model.UnknownProperties(old), model.UnknownProperties(next))
	return fields.withoutSuperseded()
}

// The changes of the key rowSecurity.
const (
	changeRowSecurityWaived   = "row security waived"
	changeRowSecurityRequired = "row security required"
)

func (l *fieldList) rowSecurity(old, next *model.Layer) {
	change := fieldChange{field: "rowSecurity", rule: changeRowSecurityRequired, before: old.RowSecurity, after: next.RowSecurity}
	if next.RowSecurity == model.RowSecurityNone {
		change.rule = changeRowSecurityWaived
		change.detail = "readers get all rows if the table has no row-level security"
	}
	if old.RowSecurity != next.RowSecurity {
		*l = append(*l, change)
	}
}

func (l *fieldList) terms(old, next model.Terms) {
	l.addIf("license", old.License != next.License)
	l.addIf("attribution", old.Attribution != next.Attribution)
}

func sameProperty(a, b model.Property) bool {
	return sameButLabels(a, b) && a.Description == b.Description && len(changedNames(a.Extra, b.Extra)) == 0
}

// sameButLabels is sameProperty without keywords, aliases and descriptions.
func sameButLabels(a, b model.Property) bool {
	return a.Name == b.Name && typeText(a) == typeText(b) && len(slices.DeleteFunc(changedNames(a.Extra, b.Extra), isLabel)) == 0
}

func serviceID(s *model.Service) string { return s.ID }

// byID indexes a list by folded id.
func byID[T any](list []T, id func(*T) string) map[string]*T {
	index := make(map[string]*T, len(list))
	for i := range list {
		index[model.Fold(id(&list[i]))] = &list[i]
	}
	return index
}
