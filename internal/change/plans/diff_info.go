package plans

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// The changes of a layer's list crs.
const (
	changeCRSAdded   = "crs added"
	changeCRSRemoved = "crs removed"
)

// info adds the changes of contact, links and translations.
func (l *fieldList) info(old, next datasetinfo.Info) {
	l.addIf("contact", !reflect.DeepEqual(old.Contact, next.Contact))
	l.addIf("links", !slices.Equal(old.Links, next.Links))
	l.addIf("translations", !reflect.DeepEqual(old.Translations, next.Translations))
}

// layerInfo adds the changes of the keys that describe a layer.
func (l *fieldList) layerInfo(old, next *model.Layer) {
	l.info(old.Info, next.Info)
	l.values("time", timeText(old), timeText(next))
	if slices.Equal(old.CRS, next.CRS) {
		return
	}
	change := fieldChange{field: "crs", rule: changeCRSAdded, before: fmt.Sprint(old.CRS), after: fmt.Sprint(next.CRS)}
	for _, code := range old.CRS {
		if !slices.Contains(next.CRS, code) && code != next.SRID {
			change.rule = changeCRSRemoved
			change.detail = fmt.Sprintf("EPSG:%d is no longer offered", code)
		}
	}
	*l = append(*l, change)
}

func timeText(l *model.Layer) string {
	if l.Time == nil {
		return ""
	}
	return l.Time.String()
}

// infoValues adds the values of contact, links and translations to those of an object's fields.
func infoValues(fields map[string]string, info datasetinfo.Info) {
	if c := info.Contact; c != nil {
		fields["contact"] = joinStated(", ", c.Name, c.Organization, c.Email, c.Phone, c.URL)
	}
	var links, translations []string
	for _, l := range info.Links {
		links = append(links, joinStated(" ", l.Title, l.Href, "("+joinStated(", ", l.Rel, l.Type, l.Hreflang)+")"))
	}
	for _, t := range info.Translations {
		translations = append(translations, t.Language+": "+translationText(t))
	}
	if links != nil {
		fields["links"] = strings.Join(links, "; ")
	}
	if translations != nil {
		fields["translations"] = strings.Join(translations, "; ")
	}
}

// translationText formats the translated texts in t as one line for a plan. For a layer, t holds only the layer's own
// texts. Column texts that the layer inherits from its service are not shown, because the plan lists changes of the
// service separately.
func translationText(t datasetinfo.Translation) string {
	texts := []string{t.Title, t.Description, strings.Join(t.Keywords, ", ")}
	for _, c := range t.Columns {
		texts = append(texts, c.Name+": "+joinStated(", ", c.Alias, c.Description))
	}
	return cmp.Or(joinStated(" / ", texts...), "as in the service")
}

func joinStated(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}

func crsText(codes []int) string {
	var names []string
	for _, code := range codes {
		names = append(names, fmt.Sprint("EPSG:", code))
	}
	return strings.Join(names, ", ")
}

// withoutSuperseded leaves out the change of an unknown property if the list also has the change of its effect. That happens
// when a key that an earlier dialect ignored takes effect.
func (l fieldList) withoutSuperseded() fieldList {
	superseded := func(c fieldChange) bool {
		key := c.field
		if strings.EqualFold(key, parser.TemporalColumnKey) {
			key = "time"
		}
		return c.rule == changeUnknown && model.Spelled(key, parser.LayerInfoKeys()) != "" && slices.ContainsFunc(l, func(other fieldChange) bool {
			return other.rule != changeUnknown && strings.EqualFold(other.field, key)
		})
	}
	return slices.DeleteFunc(slices.Clone(l), superseded)
}
