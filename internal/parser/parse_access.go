package parser

import (
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

func accessValues() []string { return []string{model.AccessPublic, model.AccessPrivate} }

// mustAccessDialect records that a dialect before dialects.PrivateLayers would ignore this value, and so publish what it hides.
func (v value) mustAccessDialect(what string) {
	v.needDialect(dialects.PrivateLayers, what)
	p := v.doc.problems
	p.must = true
	if p.ignored.Message == "" {
		p.ignored = model.Problem{Position: v.position(), Field: v.path(), Message: what, Code: model.CodeDialect}
	}
}

// isPrivate reads the value of access.
func (p *parser) isPrivate(v value) bool {
	v.mustAccessDialect("access")
	return p.word(v, "access", accessValues()) != model.AccessPublic
}

// serviceAccess reads the access of a service. If several files define the service, each of them can make it private.
func (p *parser) serviceAccess(service, access value) {
	if id := service.get("id"); p.isPrivate(access) && id.doc != nil && id.kind() == kindString {
		p.privateServices[model.Fold(id.text())] = true
	}
}

// readFilter sets the layer's filter from v. A layer can specify its filter as "filter" or as "autoFilter.cql". If it has
// both and they differ, readFilter reports an error.
func readFilter(l *model.Layer, v value) {
	text := strings.TrimSpace(v.text())
	switch {
	case l.Filter == "":
		l.Filter = text
	case text != "" && text != l.Filter:
		v.fail(model.CodeInvalid, "the layer has another filter already; join both with AND in one of them")
	}
}

// inheritAccess makes the layers of private services and environments private.
func (p *parser) inheritAccess() {
	for i := range p.model.Services {
		service := &p.model.Services[i]
		service.Private = p.privateServices[model.Fold(service.ID)]
		if service.Private && len(service.Layers) == 0 { // its id may be a misspelling of another one
			p.problems.add(model.Problem{
				Position: service.Pos, Severity: model.Warning, Code: model.CodeNoEffect, Message: "service " + service.ID + " has no layers, so its access hides nothing",
			})
		}
		for j := range service.Layers {
			layer := &service.Layers[j]
			layer.Private = layer.Private || service.Private || p.model.Settings.Ogc.Private
		}
	}
	if v := p.enforced; v.doc != nil && !p.model.Settings.HasAccess() {
		v.fail(model.CodeUnsupported, `has no effect here, so everybody could read the layers; set Ogc.Access to "private" or "public"`)
	}
}

// unknownSection looks for what is meant to protect layers in a section of the settings that is not known.
func (p *parser) unknownSection(section value) {
	if p.problems.dialect < dialects.PrivateLayers {
		return
	}
	if access := section.get("Access"); access.doc != nil && access.kind() == kindString && model.Spelled(access.text(), accessValues()) != "" {
		access.refuseIfHiding(nil)
	}
	path := strings.Split(model.Fold(section.name()), ":")
	at := section
	for i, name := range []string{"honua", "authentication", "enforce"} {
		if i >= len(path) {
			at = at.get(name)
		} else if path[i] != name {
			return
		}
	}
	if at.doc != nil && strings.EqualFold(strings.Trim(string(at.raw()), `"`), "true") {
		p.enforced = at
	}
}

// refuseHidingMembers checks an object of which only some properties are read.
func (v value) refuseHidingMembers(known ...string) {
	if v.kind() != kindObject {
		return
	}
	for name, member := range v.members() {
		if model.Spelled(string(name), known) == "" {
			member.refuseIfHiding(known)
		}
	}
}

// refuseIfHiding reports an unknown property as an error if it looks as if it hides something: ignoring it would publish
// that. The names belong to the dialect, because a version that was activated must stay readable.
func (v value) refuseIfHiding(known []string) bool {
	// YAML takes such an indentation for a part of the name, so the key has left the layer that it was meant for.
	if v.doc.problems.dialect >= dialects.NoBreakSpaces && strings.HasPrefix(v.name(), noBreakSpace) {
		v.failAt(v.doc.nodes[v.key()].start, model.CodeInvalid, "is indented with a no-break space (U+00A0): use ordinary spaces")
		return true
	}
	if v.doc.problems.dialect < dialects.PrivateLayers || v.kind() == kindNull {
		return false
	}
	name := strings.Map(func(r rune) rune {
		if strings.ContainsRune("_-:. ", r) {
			return -1
		}
		return r
	}, model.Fold(v.name()))
	advice := hidingAdvice(name, string(v.raw()))
	// Sections of Honua.Server's own settings with these names are about proxies and issuers.
	if slices.Contains([]string{"security", "authentication", "authorization"}, name) && (slices.Contains(known, "Ogc") || v.parent.path() == "server") {
		advice = ""
	}
	for _, meant := range known {
		if hides(meant) && isMisspelling(name, model.Fold(meant)) {
			advice = "did you mean " + excerpt.Quote(meant) + "?"
		}
	}
	if advice == "" {
		return false
	}
	v.failAt(v.doc.nodes[v.key()].start, model.CodeUnsupported, "is unknown here and would hide nothing; %s", advice)
	return true
}

// hides reports whether a known property can keep something from readers.
func hides(name string) bool {
	switch name {
	case "access", "Access", "filter", "properties", "fields", "enabled", "query", "autoFilter", "collectionsEnabled":
		return true
	}
	return false
}

// hidingAdvice says how to get what a property with a folded name and a value is meant to do, or returns "" if it is not
// meant to hide anything.
func hidingAdvice(name, value string) string {
	const columns = `list the columns to publish in the layer's "properties"`
	switch name {
	case "access", "ogcaccess", "accesslevel", "accesscontrol", "acl", "public", "ispublic", "private", "isprivate", "visibility",
		"role", "roles", "allowedroles", "requiredrole", "requiredroles", "groups", "allowedgroups", "users", "allowedusers", "readers",
		"permission", "permissions", "auth", "authentication", "authorization", "requireauth", "requiresauth", "authrequired",
		"requireauthentication", "requiresauthentication", "anonymous", "allowanonymous",
		"security", "secured", "protected", "restricted", "internal", "confidential", "sensitive":
		return `write "access": "private" in a layer or a service, or "Ogc": {"Access": "private"} in appsettings.json`
	case "filter", "filters", "autofilter", "rowfilter", "where", "cql", "cqlfilter", "definitionexpression", "definitionquery":
		return `write a condition in CQL2 as the layer's "filter"`
	case "columns", "attributes", "outfields", "includecolumns", "includefields", "includeproperties":
		return columns
	case "enabled", "visible", "published", "publish", "disabled", "hidden", "hide":
		negative := name == "disabled" || strings.HasPrefix(name, "hid")
		hidesNothing := (negative && value == "false") || (!negative && value == "true")
		if hidesNothing {
			return ""
		}
		return `write "enabled": false in a layer or a service, or leave a column out of "properties"`
	}
	for _, prefix := range []string{"hide", "hidden", "exclude", "omit", "redact"} {
		if strings.HasPrefix(name, prefix) {
			return columns
		}
	}
	return ""
}

// isMisspelling reports whether a name is a word with a slip: letters in the wrong order, or one wrong letter, in long words
// three.
func isMisspelling(name, word string) bool {
	slips := 1
	if len(word) >= 10 {
		slips = 3
	}
	if len(name) > len(word)+slips {
		return false
	}
	letters := func(text string) []byte { return slices.Sorted(slices.Values([]byte(text))) }
	anagram := len(name) == len(word) && slices.Equal(letters(name), letters(word))
	// Stored versions were accepted by the distance in bytes, so each byte of the name counts as a character.
	var bytewise []rune
	for _, b := range []byte(name) {
		bytewise = append(bytewise, rune(b))
	}
	return anagram || levenshtein.ComputeDistance(string(bytewise), word) <= slips
}
