package parser

import (
	"cmp"
	"slices"

	"golang.org/x/text/language"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// maxLanguages limits the translations of one object.
const maxLanguages = 64

// translatable says which texts of an object can be translated.
type translatable struct {
	keys []string
	// columns are those that the object publishes, or nil if the configuration does not tell.
	columns []model.Property
}

// translations reads the texts of an object in other languages.
func (p *parser) translations(v value, of translatable) (list []datasetinfo.Translation) {
	if v.doc == nil {
		return nil
	}
	for written, member := range v.members() {
		key := v.doc.nodes[member.key()].start
		tag := languageTag(member, key, string(written))
		switch {
		case tag == "" || member.kind() == kindNull || !member.expectKind(kindObject):
		case slices.ContainsFunc(list, func(t datasetinfo.Translation) bool { return t.Language == tag }):
			member.failAt(key, model.CodeDuplicateKey, "the language %s is given twice", tag)
		case len(list) == maxLanguages:
			member.failAt(key, model.CodeOutOfRange, "translations are limited to %d languages", maxLanguages)
			return nil
		default:
			if t, translates := p.translation(member, of); translates {
				t.Language = tag
				list = append(list, t)
			}
		}
	}
	if list == nil {
		return nil
	}
	v.needDialect(dialects.DatasetInfo, "translations")
	p.firstTranslations = cmp.Or(p.firstTranslations, v)
	slices.SortFunc(list, func(a, b datasetinfo.Translation) int { return cmp.Compare(a.Language, b.Language) })
	return list
}

// translation reads the texts of one language, and reports whether there are any.
func (p *parser) translation(v value, of translatable) (t datasetinfo.Translation, translates bool) {
	p.ignoreOthers(v, of.keys...)
	for name, member := range v.fields(of.keys) {
		switch name {
		case "title":
			t.Title = optionalText(member)
		case "description":
			t.Description = optionalText(member)
		case "keywords":
			for keyword := range member.elements() {
				t.Keywords = append(t.Keywords, keyword.text())
			}
		case "properties":
			t.Columns = p.columnTexts(member, of.columns)
		}
	}
	return t, t.Title != "" || t.Description != "" || t.Keywords != nil || t.Columns != nil
}

func (p *parser) columnTexts(v value, published []model.Property) (texts []datasetinfo.ColumnText) {
	names := model.PropertyNames(published)
	for written, member := range v.members() {
		name, isListed := p.listedSpelling(string(written), published)
		if len(names) > 0 && !isListed {
			member.warn(model.CodeNoEffect, "has no effect: the layer publishes no column %s%s", excerpt.Quote(name), spelling.Suggest(name, names))
			continue
		}
		if member.expectKind(kindObject) {
			p.ignoreOthers(member, "alias", "description")
			texts = append(texts, datasetinfo.ColumnText{
				Name: name, Alias: optionalText(member.get("alias")), Description: optionalText(member.get("description")),
			})
		}
	}
	return texts
}

// languageTag returns the canonical form of a tag. It reports an unknown one at an offset, and returns "" for it.
func languageTag(v value, offset int32, written string) string {
	tag := canonicalLanguage(written)
	if tag == "" {
		v.failAt(offset, model.CodeUnknownValue, "%s", unknownLanguage(written))
	}
	return tag
}

// canonicalLanguage returns a BCP 47 tag in its usual spelling, or "" if it names no registered language.
func canonicalLanguage(written string) string {
	tag, err := language.Raw.Parse(written)
	if base, _, _ := tag.Raw(); err != nil || base.String() == "und" {
		return ""
	}
	return tag.String()
}

func unknownLanguage(written string) string {
	return excerpt.Quote(written) + " is not a known language tag; write it like fr or de-CH"
}
