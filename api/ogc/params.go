package ogc

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// params are the query parameters of a request, each of which may be given once.
type params struct {
	// written holds the parameters, sorted by name.
	written []writtenParam
}

// writtenParam is one parameter. text is name=value, escaped for a URL.
type writtenParam struct{ name, value, text string }

func newParam(name, value string) writtenParam {
	return writtenParam{name, value, url.QueryEscape(name) + "=" + url.QueryEscape(value)}
}

// parseParams reads a query. Its errors wrap errParameter.
func parseParams(raw string) (params, error) {
	if raw == "" {
		return params{}, nil
	}
	values, err := url.ParseQuery(raw)
	if err != nil {
		return params{}, badParameter("the query of the URL", "well-formed")
	}
	for name, given := range values {
		if len(given) > 1 {
			return params{}, badParameter(strconv.Quote(name), "given once only")
		}
		if !utf8.ValidString(name) || !utf8.ValidString(given[0]) || strings.ContainsRune(given[0], 0) {
			return params{}, badParameter("the query of the URL", "UTF-8 text without NUL")
		}
	}
	p := params{written: make([]writtenParam, 0, len(values))}
	for name, given := range values {
		p.written = append(p.written, newParam(name, given[0]))
	}
	slices.SortFunc(p.written, func(a, b writtenParam) int { return strings.Compare(a.name, b.name) })
	return p, nil
}

// lookup returns a parameter's value and whether it is given, since a given value may be empty.
func (p params) lookup(name string) (string, bool) {
	if at, given := p.find(name); given {
		return p.written[at].value, true
	}
	return "", false
}

// find returns the position that a parameter has, or would have.
func (p params) find(name string) (at int, given bool) {
	return slices.BinarySearchFunc(p.written, name, func(w writtenParam, name string) int { return strings.Compare(w.name, name) })
}

// without returns the parameters without the named one.
func (p params) without(name string) params {
	if at, given := p.find(name); given {
		return params{slices.Concat(p.written[:at], p.written[at+1:])}
	}
	return p
}

// with returns the parameters with one more. The name must not be among them.
func (p params) with(name, value string) params {
	at, _ := p.find(name)
	return params{slices.Insert(slices.Clip(p.written), at, newParam(name, value))}
}

// fromStart returns the parameters without those that say where a page begins.
func (p params) fromStart() params {
	return p.without("offset").without(cursorParameter).without(pageVersionParameter)
}

// query returns the parameters as they are written in a URL, with the question mark, sorted by name.
func (p params) query() string { return string(p.appendWith(nil, "", "")) }

// appendWith appends the text of query to out, with one parameter replaced. An empty value removes the parameter; an
// empty name replaces none.
func (p params) appendWith(out []byte, name, value string) []byte {
	mark := byte('?')
	add := func(text string) {
		out = append(append(out, mark), text...)
		mark = '&'
	}
	replace := func() {
		if value != "" {
			add(url.QueryEscape(name) + "=" + url.QueryEscape(value))
		}
	}
	done := name == ""
	for _, w := range p.written {
		if !done && w.name >= name {
			replace()
			done = true
		}
		if name == "" || w.name != name {
			add(w.text)
		}
	}
	if !done {
		replace()
	}
	return out
}

// onlyParams answers 400 and returns false if the request has a parameter that is not among the known ones. f is always
// allowed, and so is lang in a catalog with languages.
func (x *exchange) onlyParams(known ...string) bool {
	var unknown []string
	for _, given := range x.params.written {
		name := given.name
		everywhere := name == "f" || (name == languageParameter && x.locale.hasParameter)
		if !everywhere && !slices.Contains(known, name) {
			unknown = append(unknown, fmt.Sprintf("%q", name))
		}
	}
	if len(unknown) == 0 {
		return true
	}
	slices.Sort(unknown)
	x.problem(http.StatusBadRequest, "This resource does not know the parameter "+strings.Join(unknown, ", ")+".")
	return false
}

// hasFormatParam reports whether a raw query has the parameter f. It is cheaper than parsing the query.
func hasFormatParam(raw string) bool {
	for pair := range strings.SplitSeq(raw, "&") {
		if name, _, _ := strings.Cut(pair, "="); name == "f" || name == "%66" {
			return true
		}
	}
	return false
}
