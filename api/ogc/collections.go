package ogc

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// searchParameter selects the collections that contain some words. OGC API - Records calls it the same.
const searchParameter = "q"

// maxSearchWords bounds the work of a search.
const maxSearchWords = 16

// collections answers with the list of layers: all of them, or the part that the parameters q, limit and offset select.
func (x *exchange) collections(ctx context.Context) {
	layers := x.layers()
	limit := len(layers)
	offset := 0
	whole := true
	for name, into := range map[string]*int{"limit": &limit, "offset": &offset} {
		text, given := x.params.lookup(name)
		if !given {
			continue
		}
		number, err := count(text)
		if err != nil || (name == "limit" && number == 0) {
			x.problem(http.StatusBadRequest, badParameter(name, "an integer of at least "+map[string]string{"limit": "1", "offset": "0"}[name]).Error())
			return
		}
		*into = number
		whole = false
	}
	if search, given := x.params.lookup(searchParameter); given {
		words := strings.Fields(strings.ToLower(search))
		if len(words) > maxSearchWords {
			x.problem(http.StatusBadRequest, badParameter(searchParameter, "at most "+strconv.Itoa(maxSearchWords)+" words").Error())
			return
		}
		layers = matching(layers, words)
		whole = false
	}
	if whole {
		x.located(ctx, func() any { return x.collectionsDocument(layers) }, layers...)
		return
	}
	if !x.onlyParams("limit", "offset", searchParameter) {
		return
	}
	chosen, ok := x.chooseFormat(x.h.offers.document)
	if !ok {
		return
	}
	from := min(offset, len(layers))
	part := layers[from : from+min(limit, len(layers)-from)]
	x.documents.catalog.Locate(ctx, part...)
	x.collectCards(ctx, part...)
	x.sendRendered(chosen, func() (*page, error) {
		return x.render(func() any { return x.collectionsPart(part, offset, limit, len(layers)) })
	})
}

// matching returns the layers that have each of some lower-case words in their id, title, description or keywords, in
// any language.
func matching(layers []*registry.Layer, words []string) []*registry.Layer {
	var found []*registry.Layer
	for _, layer := range layers {
		d := layer.Definition()
		texts := append([]string{d.ID, d.Title, d.Description}, d.Keywords()...)
		for _, t := range d.Info.Translations {
			texts = slices.Concat(texts, []string{t.Title, t.Description}, t.Keywords)
		}
		text := strings.ToLower(strings.Join(texts, " "))
		if !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) }) {
			found = append(found, layer)
		}
	}
	return found
}

// collectionsPart returns a part of the list of layers, with links to the parts before and after it.
func (x *exchange) collectionsPart(part []*registry.Layer, offset, limit, total int) collections {
	from := min(offset, total)
	document := x.collectionsDocument(part)
	document.NumberMatched = &total
	at := func(offset int) string {
		return string(x.params.without("f").appendWith([]byte(x.base+"/collections"), "offset", strconv.Itoa(offset)))
	}
	document.Links[0].Href = at(offset)
	if next := from + len(part); next < total {
		document.Links = append(document.Links, link{Href: at(next), Rel: "next", Type: typeJSON, Title: "Next page"})
	}
	if from > 0 {
		document.Links = append(document.Links, link{Href: at(max(0, from-limit)), Rel: "prev", Type: typeJSON, Title: "Previous page"})
	}
	return document
}
