package catalog

import (
	"cmp"
	"slices"
)

func (d *differ) services(before, after *Model) {
	old, now := byID(before.Services, serviceID), byID(after.Services, serviceID)
	d.plan.Removal.ServicesBefore = len(before.Services)
	for i := range after.Services {
		service := &after.Services[i]
		subject := subject{kind: KindService, id: service.ID, at: service.Pos}
		earlier, found := old[fold(service.ID)]
		if !found {
			d.added(subject)
			continue
		}
		var fields fieldList
		fields.check("id", earlier.ID != service.ID)
		fields.check("title", earlier.Title != service.Title)
		fields.check("description", earlier.Description != service.Description)
		fields.terms(earlier.Terms, service.Terms)
		fields.access(earlier.Private, service.Private)
		fields.extras(earlier.Extra, service.Extra)
		d.modified(subject, fields)
	}
	for i := range before.Services {
		service := &before.Services[i]
		if _, found := now[fold(service.ID)]; !found {
			d.plan.Removal.ServicesRemoved++
			d.removed(subject{kind: KindService, id: service.ID, at: service.Pos})
		}
	}
}

func (d *differ) layers(before, after *Model) {
	old, now := layersByID(before), layersByID(after)
	pair := pairer(before, after)
	disclosed := disclosures(before, after)
	d.plan.Warnings = uncovered(before, after, func(l *Layer) bool { return old[fold(l.ID)] == nil })
	d.plan.Removal.LayersBefore = before.LayerCount()
	for s := range after.Services {
		for i := range after.Services[s].Layers {
			layer := &after.Services[s].Layers[i]
			subject := layerSubject(layer)
			if earlier, found := old[fold(layer.ID)]; found {
				columns, words := pair(earlier, layer).columnChanges()
				subject.detail = words
				d.modified(subject, append(accessChanges(earlier, layer, disclosed[layer]), layerFields(earlier, layer, columns)...))
			} else {
				d.addedLayer(subject, layer, disclosed[layer])
			}
		}
	}
	for s := range before.Services {
		for i := range before.Services[s].Layers {
			layer := &before.Services[s].Layers[i]
			if _, found := now[fold(layer.ID)]; !found {
				d.plan.Removal.LayersRemoved++
				d.removed(layerSubject(layer))
			}
		}
	}
}

func layerSubject(l *Layer) subject {
	return subject{kind: KindLayer, id: l.ID, service: l.Service, at: l.Pos}
}

func layerFields(old, next *Layer, columns []fieldChange) []fieldChange {
	var fields fieldList
	fields.check("id", old.ID != next.ID)
	fields.check("service", fold(old.Service) != fold(next.Service))
	fields.check("title", old.Title != next.Title)
	fields.check("description", old.Description != next.Description)
	fields.terms(old.Terms, next.Terms)
	fields.check("datasource", fold(old.DataSource) != fold(next.DataSource))
	fields.check("table", old.Table != next.Table)
	fields.check("geometryColumn", old.GeometryColumn != next.GeometryColumn)
	fields.check("geometryType", old.GeometryType != next.GeometryType)
	fields.check("srid", old.SRID != next.SRID)
	if old.IDColumn != next.IDColumn { // readers get its values, also if properties does not list it
		fields = append(fields, fieldChange{field: "idColumn", rule: "idColumn", before: cmp.Or(old.IDColumn, "none"), after: cmp.Or(next.IDColumn, "none")})
	}
	fields.check("filter", old.Filter != next.Filter)
	fields = append(fields, columns...)
	fields.check("bbox", !slices.Equal(old.BBox, next.BBox))
	fields.extras(old.Extra, next.Extra)
	return fields
}

func (l *fieldList) terms(old, next Terms) {
	l.check("license", old.License != next.License)
	l.check("attribution", old.Attribution != next.Attribution)
}

func sameProperty(a, b Property) bool {
	return a.Name == b.Name && a.Type == b.Type && len(changedNames(a.Extra, b.Extra)) == 0
}

func layersByID(m *Model) map[string]*Layer {
	index := make(map[string]*Layer, m.LayerCount())
	for s := range m.Services {
		for i := range m.Services[s].Layers {
			layer := &m.Services[s].Layers[i]
			index[fold(layer.ID)] = layer
		}
	}
	return index
}

func serviceID(s *Service) string   { return s.ID }
func sourceID(s *DataSource) string { return s.ID }

// byID indexes a list by folded id.
func byID[T any](list []T, id func(*T) string) map[string]*T {
	index := make(map[string]*T, len(list))
	for i := range list {
		index[fold(id(&list[i]))] = &list[i]
	}
	return index
}
