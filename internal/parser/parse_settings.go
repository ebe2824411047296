package parser

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

const (
	maxLimit     = 1_000_000
	maxPreflight = 24 * 60 * 60       // seconds that browsers keep a preflight at most
	maxCaching   = 365 * 24 * 60 * 60 // seconds
)

// readSettings reads the environment's settings over the shared ones.
func (p *parser) readSettings() {
	p.serverSettings()
	if root, _, ok := p.open(AppSettingsPath(p.model.Environment)); ok {
		p.settings(root)
	}
}

// settings reads an object of sections into the model's settings, and replaces earlier values.
func (p *parser) settings(v value) {
	s := &p.model.Settings
	for name, section := range v.fields(p.known.settings) {
		switch name {
		case "Ogc":
			p.ogc(section)
		case "Cors":
			p.cors(section)
		case "ResponseCaching":
			p.caching(section)
		default:
			written := section.name()
			if word := serverSection(written); word != "" {
				section.fail(model.CodeForbidden, "%s is each server's own and may not be set in Git; set it in the appsettings.json on each node", word)
				continue
			}
			p.unknownSection(section)
			s.Extra = section.keep(s.Extra, p.known.settings)
			p.noteSource(section, written)
		}
	}
}

// serverSection returns the section that a name belongs to, if that section is not allowed in Git. It knows the forms
// in which .NET writes paths: GitOps:Watcher:Branch, GitOps__Watcher__Branch.
func serverSection(name string) string {
	first, _, _ := strings.Cut(name, ":")
	first, _, _ = strings.Cut(first, "__")
	return model.Spelled(first, []string{"GitOps", "Cluster", "Api"})
}

// noteSource records the place of a setting, and that of the weaker value which it replaces.
func (p *parser) noteSource(v value, name string) {
	s := &p.model.Settings
	if s.Sources == nil {
		s.Sources = map[string]model.Position{}
	}
	if before, twice := s.Sources[name]; twice && before.File != v.doc.file {
		if s.Overridden == nil {
			s.Overridden = map[string]model.Position{}
		}
		s.Overridden[name] = before
	}
	s.Sources[name] = v.position()
}

func (p *parser) ogc(v value) {
	s := &p.model.Settings.Ogc
	for name, member := range v.fields(p.known.ogc) {
		p.noteSource(member, "Ogc."+cmp.Or(name, member.name()))
		switch name {
		case "DefaultLimit":
			s.DefaultLimit = bounded(member, 1, maxLimit, s.DefaultLimit)
		case "Access":
			s.Private = p.isPrivate(member)
		case "ConsistentPaging":
			s.ConsistentPaging = member.boolean()
		case "MaxLimit":
			s.MaxLimit = bounded(member, 1, maxLimit, s.MaxLimit)
		default:
			s.Extra = member.keep(s.Extra, p.known.ogc)
		}
	}
}

func (p *parser) cors(v value) {
	s := &p.model.Settings.Cors
	for name, member := range v.fields(p.known.cors) {
		p.noteSource(member, "Cors."+cmp.Or(name, member.name()))
		switch name {
		case "Enabled":
			s.Enabled = member.boolean()
		case "AllowedOrigins":
			s.AllowedOrigins = texts(member, validOrigin, `an origin: "*" or scheme://host[:port]`)
		case "AllowedMethods":
			if v.lenient() && slices.ContainsFunc(slices.Collect(member.elements()), value.isStar) {
				member.need(`"*" for all methods`)
				continue // the default is all that this server answers
			}
			s.AllowedMethods = texts(member, validMethod, "an uppercase HTTP method")
		case "AllowedHeaders":
			s.AllowedHeaders = texts(member, validHeader, `a header's name or "*"`)
		case "ExposedHeaders":
			s.ExposedHeaders = texts(member, validHeader, `a header's name or "*"`)
		case "AllowCredentials":
			s.AllowCredentials = member.boolean()
		case "MaxAgeSeconds":
			s.MaxAge = seconds(member, maxPreflight, s.MaxAge)
		default:
			s.Extra = member.keep(s.Extra, p.known.cors)
		}
	}
}

func (p *parser) caching(v value) {
	s := &p.model.Settings.ResponseCaching
	for name, member := range v.fields(p.known.caching) {
		p.noteSource(member, "ResponseCaching."+cmp.Or(name, member.name()))
		switch name {
		case "Enabled":
			s.Enabled = member.boolean()
		case "MaxAgeSeconds":
			s.MaxAge = seconds(member, maxCaching, s.MaxAge)
		case "Public":
			s.Public = member.boolean()
		default:
			s.Extra = member.keep(s.Extra, p.known.caching)
		}
	}
}

// pinByDefault pins the pages of an environment whose layers can have editions, unless a file decides that.
func (p *parser) pinByDefault() {
	s := &p.model.Settings
	_, given := s.Sources["Ogc.ConsistentPaging"]
	hasEditions := func(source model.DataSource) bool { return source.Path != "" || source.Capture != nil }
	s.Ogc.PinnedByDefault = !given && p.problems.dialect >= dialects.PinnedPages && slices.ContainsFunc(p.model.DataSources, hasEditions)
}

// checkLimits keeps Ogc.DefaultLimit within Ogc.MaxLimit. It lowers a default limit that no file has, and a shared one
// if the environment itself sets the maximum. Otherwise a default limit over the maximum is an error.
func (p *parser) checkLimits() {
	s := &p.model.Settings
	if s.Ogc.DefaultLimit <= s.Ogc.MaxLimit {
		return
	}
	position, given := s.Sources["Ogc.DefaultLimit"]
	if weaker := model.OriginOf(position) == model.FromShared && model.OriginOf(s.Sources["Ogc.MaxLimit"]) == model.FromEnvironment; given && !weaker {
		p.problems.add(model.Problem{
			Position: position, Field: "Ogc.DefaultLimit", Code: model.CodeOutOfRange, Message: "must not exceed Ogc.MaxLimit",
		})
	}
	s.Ogc.DefaultLimit = s.Ogc.MaxLimit
}

func (p *parser) checkCors() {
	s := &p.model.Settings
	if s.Cors.Enabled && len(s.Cors.AllowedOrigins) == 0 {
		p.problems.add(model.Problem{
			Position: s.Sources["Cors.Enabled"], Field: "Cors.Enabled", Code: model.CodeMissing,
			Message: "needs Cors.AllowedOrigins",
		})
	}
	if s.Cors.AllowCredentials && model.Spelled("*", s.Cors.AllowedOrigins) != "" {
		p.problems.add(model.Problem{
			Position: s.Sources["Cors.AllowCredentials"], Field: "Cors.AllowCredentials", Code: model.CodeInvalid,
			Message: `must not be true together with the origin "*"`,
		})
	}
}

// bounded returns the whole number in v, or before if there is none.
func bounded(v value, least, limit, before int) int {
	if n, ok := v.integer(least, limit); ok {
		return n
	}
	return before
}

func seconds(v value, limit int, before time.Duration) time.Duration {
	if n, ok := v.integer(0, limit); ok {
		return time.Duration(n) * time.Second
	}
	return before
}

// texts reads a list of strings that must each be valid.
func texts(v value, valid func(string) bool, what string) []string {
	list := []string{}
	for element := range v.elements() {
		text := element.text()
		if element.kind() == kindString && !valid(text) {
			element.fail(model.CodeInvalid, "%s is not %s", excerpt.Quote(text), what)
		}
		list = append(list, text)
	}
	return list
}

// isStar reports whether the value is the text "*".
func (v value) isStar() bool { return string(v.raw()) == `"*"` }

func validOrigin(text string) bool {
	if text == "*" {
		return true
	}
	origin, err := url.Parse(text)
	return err == nil && origin.Host != "" && origin.Scheme+"://"+origin.Host == text
}

func validMethod(text string) bool {
	return text != "" && strings.Trim(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

func validHeader(text string) bool {
	forbidden := func(r rune) bool {
		return r > 0x7e || !(isLetter(byte(r)) || isDigit(byte(r)) || r == '-' || r == '_')
	}
	return text == "*" || (text != "" && !strings.ContainsFunc(text, forbidden))
}
