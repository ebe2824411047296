package ogc

import (
	"bufio"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/api/ogc/internal/prose"
	"github.com/honua-io/honua-gitops/api/ogc/internal/spool"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/network/origin"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Pages configures the HTML pages for browsers: they show the same documents that programs get, with a map.
//
// A page is made from the JSON document of the same resource, so that people can see everything that programs can read.
type Pages struct {
	// Assets is the path of the folder with honua.css and page.js, such as /ui/static.
	Assets string
	// BaseMap is the URL template of raster tiles with {z}, {x} and {y}, and Attribution the text that names their
	// source. Empty: no base map.
	BaseMap, Attribution string
	// StreetsURL is the URL template of OpenStreetMap's tiles, which maps without a BaseMap load once a visitor asks for
	// them. Empty: maps do not offer them.
	StreetsURL string
	// SignIn is the path of a page at which people sign in, and that leads to its parameter next. Empty: browsers ask for a token.
	SignIn string
}

const typeHTML = "text/html"

// What the pages call a catalog that has no title or description.
const (
	defaultTitle       = "Data portal"
	defaultDescription = "Explore these layers on a map, download them, or use them in a GIS client or a web map."
)

// Limits of a page, because it is made in memory. More rows would be too many to read.
const (
	maxPageRows      = 200
	maxDocumentBytes = 16 << 20
)

// describePatience is how long the page of a layer waits for its columns. After that, it shows those that the layer declares.
const describePatience = time.Second

//go:embed html
var htmlFiles embed.FS

// pageTemplates are parsed on first use, because every child process and CLI command initialises this package.
var pageTemplates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"text": cellText, "link": linkOf, "path": localPath, "segment": url.PathEscape, "number": groupDigits, "property": propertyText,
		"paragraphs": prose.Paragraphs, "spans": prose.Spans,
	}).ParseFS(htmlFiles, "html/*.html"))
})

// wantsPage reports whether a request gets an HTML page: it has f=html, or its header Accept prefers HTML to JSON.
func (h *Handler) wantsPage(r *http.Request) bool {
	if h.config.Pages == nil || (r.Method != http.MethodGet && r.Method != http.MethodHead) {
		return false
	}
	if hasFormatParam(r.URL.RawQuery) {
		if query := r.URL.Query(); query.Has("f") {
			return query.Get("f") == "html" && h.routeOf(r) != routeFile
		}
	}
	if given := r.Header["Accept"]; len(given) == 0 || (len(given) == 1 && given[0] == "*/*") {
		return false // most programs send this, so it is decided without parsing
	}
	if route := h.routeOf(r); route == routeTile || route == routeFile {
		return false
	}
	accept := parseAccept(strings.Join(r.Header["Accept"], ","))
	page := accept.weight(typeHTML)
	other := max(accept.weight(typeJSON), accept.weight(typeGeoJSON))
	return page > other || (accept[typeHTML] > 0 && page == other)
}

func (h *Handler) routeOf(r *http.Request) string {
	at, _ := parseTarget(strings.TrimPrefix(r.URL.EscapedPath(), h.config.Mount), "")
	return at.route
}

// withPages adds to a JSON document the link to its HTML page, if there are pages.
func (x *exchange) withPages(document any) any {
	if x.h.config.Pages == nil {
		return document
	}
	alternate := func(links []link) []link {
		for _, l := range links {
			if l.Rel == "self" {
				mark := "?"
				if strings.Contains(l.Href, mark) {
					mark = "&"
				}
				return append(links, link{Href: l.Href + mark + "f=html", Rel: "alternate", Type: typeHTML, Title: "This document as a page"})
			}
		}
		return links
	}
	switch d := document.(type) {
	case conformance:
		d.ConformsTo = append(d.ConformsTo, "http://www.opengis.net/spec/ogcapi-features-1/1.0/conf/html")
		return d
	case landing:
		d.Links = alternate(d.Links)
		return d
	case collections:
		d.Links = alternate(d.Links)
		return d
	case collection:
		d.Links = alternate(d.Links)
		return d
	}
	return document
}

// pageData is the input of the templates.
type pageData struct {
	Route, Title, Environment, Collection string
	// Layer is the title of the collection.
	Layer                        string
	Assets, BaseMap, Attribution string
	StreetsURL                   string
	// Catalog is the title of all services. Terms are those of the layer, or on the landing page those of the catalog.
	Catalog string
	Terms   model.Terms
	// Home is the path of the landing page, Self the URL of the JSON document.
	Home, Self string
	// Inner is Home without the path that a proxy adds, as scripts need it.
	Inner    string
	Crumbs   []crumb
	Status   int
	Document map[string]any
	// Description introduces the landing page.
	Description string
	// Cards are the layers of a list, or the one layer of its own page. Search is the text that selects them.
	Cards  []card
	Search string
	// Properties are the columns that the layer publishes.
	Properties []model.Property
	// Columns are the properties of the features, in the order of the layer.
	Columns []column
	// IDColumn is the column that has the feature ids. If it is empty, a table adds one.
	IDColumn string
	// Form adds a condition, and Chips are the conditions of the page.
	Form  conditionForm
	Chips []chip
	// All is the number of features without conditions, if it is known and there are conditions.
	All any
	// Filter is the query string with only those parameters of the request that select features, for the map.
	Filter string
	// PageSizes link to the first page with each number of rows.
	PageSizes []pageSize
	// Downloads are the files with the selected features.
	Downloads []crumb
	Edition   pageEdition
	// Usages are ways to use the layer in programs. WebClosed means that pages of other sites cannot read it.
	Usages    []Usage
	WebClosed bool
	// WebLocal means that only pages on this machine can read it.
	WebLocal bool
	// Others are the landing pages of the other environments.
	Others []crumb
	// SignIn is where the visitor can sign in to see more, or empty. Private means that the layer is private.
	SignIn  string
	Private bool
	// Info has the contact and the links of the layer, or on the landing page those of the catalog.
	Info datasetinfo.Info
	// StructuredData is the JSON-LD of the page, or nil.
	StructuredData object
	Language       pageLanguage
}

// Enclosures returns the first download link of a collection in each format. The collection lists its edition's files
// first, so those files are preferred to other downloads in the same format.
func (d pageData) Enclosures() (found []crumb) {
	links, _ := d.Document["links"].([]any)
	seen := map[string]bool{}
	for _, l := range links {
		one, _ := l.(map[string]any)
		href := cellText(one["href"])
		mediaType := cellText(one["type"])
		if one["rel"] == "enclosure" && !d.IsPublisherLink(href) && !seen[mediaType] {
			seen[mediaType] = true
			href = cmp.Or(d.Edition.resumable[href], href)
			found = append(found, crumb{cellText(one["title"]), localPath(href)})
			if items, isCSV := strings.CutSuffix(href, "f=csv"); isCSV {
				found = append(found, crumb{"Download as " + tableTitle, localPath(items + tableQuery)})
			}
		}
	}
	return found
}

// column is the head of a table's column.
type column struct {
	// Label is the name for people, and Name that for programs.
	Name, Label string
	// Path links to the same page sorted by this column, or in the opposite order if it is sorted by it already. It is
	// empty if the column cannot be sorted by.
	Path string
	// Sorted is the value of the attribute aria-sort: ascending, descending or empty.
	Sorted string
}

// pageSize is a choice of the number of rows in the table of features.
type pageSize struct {
	Rows    int
	Path    string
	Current bool
}

type crumb struct{ Title, Path string }

type field struct{ Name, Value string }

// servePage answers a request with an HTML page.
func (h *Handler) servePage(w http.ResponseWriter, r *http.Request) {
	identify := sync.OnceValues(func() (Reader, error) { return h.config.Identify(w, r) })
	r = r.WithContext(context.WithValue(r.Context(), identifyKey{}, identify))
	data := pageData{}
	about := h.aboutLayer(r)
	if data.addCondition(w, r, about.properties) {
		return
	}
	asked := h.asProgram(r)
	answer := h.newResponseBuffer(r)
	defer answer.body.Close()
	x := h.serve(answer, asked)
	if x.aborted {
		x.replaceByProblem(answer)
	}
	at := x.at
	prefix := origin.Of(r).Path
	conditions := r.URL.Query()
	if x.locale.hasParameter {
		conditions.Del(languageParameter)
	}
	data = pageData{
		Info: about.info, StructuredData: x.structuredData(), Language: x.pageLanguage(r.URL.Query(), about.properties),
		Form: data.Form, Chips: chips(conditions), WebClosed: !about.web, WebLocal: h.config.LoopbackOrigins, Catalog: about.catalog, Terms: about.terms,
		Route: at.route, Environment: at.environment, Collection: at.collection, Layer: cmp.Or(x.title, at.collection),
		Home: prefix + h.config.Mount + at.prefix, Inner: h.config.Mount + at.prefix,
		Assets: prefix + h.config.Pages.Assets, BaseMap: h.config.Pages.BaseMap, Attribution: h.config.Pages.Attribution, StreetsURL: h.config.Pages.StreetsURL,
		Cards: x.cards, Search: r.URL.Query().Get(searchParameter), Properties: about.properties, Description: cmp.Or(about.description, defaultDescription),
		Status: answer.status, Self: prefix + withFormat(r.URL, "json"), Filter: filterOf(conditions),
	}
	if x.locale.hasParameter {
		for i := range data.Chips {
			data.Chips[i].Path += "&" + strings.TrimPrefix(data.Language.Query, "?")
		}
	}
	if len(data.Chips) > 0 && at.route == routeItems && answer.status == http.StatusOK {
		data.All = h.countAll(r)
	}
	if slices.ContainsFunc(about.properties, func(p model.Property) bool { return p.Name == about.idColumn }) {
		data.IDColumn = about.idColumn
	}
	x.offerSignIn(&data, w, r)
	data.Others = x.otherEnvironments(w, prefix)
	if x.collection != "" {
		data.Edition = x.pageEdition(x.view.layer)
		data.Usages = usages(x.base, x.collection, x.view.private)
		if len(x.fileLinks(x.view.layer)) > 0 {
			data.Usages = slices.Insert(data.Usages, firstWebUsage(data.Usages), fileUsages(x.base, x.collection, x.view.private)...)
		}
	}
	page := h.spool.NewBuffer(admission.Client(r.Context()))
	defer page.Close()
	err := h.decode(r.Context(), answer, func(document map[string]any) error {
		filled := data // the document must not stay in memory while the page is sent
		filled.Document = document
		filled.complete(r.URL.Query(), about.properties)
		out := bufio.NewWriter(page)
		return errors.Join(pageTemplates().ExecuteTemplate(out, "page.html", filled), out.Flush())
	})
	if errors.Is(err, admission.ErrBusy) || errors.Is(err, spool.ErrFull) {
		(&exchange{h: h, w: w, r: r}).busy()
		return
	}
	if err != nil {
		h.config.Logger.Error("a page cannot be made", "path", r.URL.Path, "error", err)
		http.Error(w, "The page could not be made.", http.StatusInternalServerError)
		return
	}
	header := w.Header()
	for _, name := range []string{"Vary", "Content-Language", "Honua-Digest", editionHeader, "Honua-Stale", "Cache-Control", "Retry-After", "Allow", "Www-Authenticate"} {
		if values := answer.header.Values(name); len(values) > 0 {
			header[name] = values
		}
	}
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Content-Security-Policy", h.pagePolicy())
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "same-origin")
	w.WriteHeader(max(answer.status, http.StatusOK))
	if r.Method != http.MethodHead {
		_, _ = page.WriteTo(w) // fails only if the browser has closed the connection
	}
}

// replaceByProblem replaces a response that ended in the middle by the reason.
func (x *exchange) replaceByProblem(answer *responseBuffer) {
	answer.status = 0
	answer.body.Close()
	if answer.full {
		x.problem(http.StatusNotAcceptable, fmt.Sprintf("These features have more than %d MiB, which is too much for a page. "+
			"Show fewer of them with a smaller limit, or read them as JSON.", answer.limit>>20))
		return
	}
	x.unavailable("The collection cannot be read at the moment.")
}

// asProgram returns the request for the JSON document from which a page is made.
func (h *Handler) asProgram(r *http.Request) *http.Request {
	asked := r.Clone(r.Context())
	query := asked.URL.Query()
	query.Del("f")
	for _, name := range []string{fieldProperty, fieldComparison, fieldValue} {
		query.Del(name)
	}
	if limit, err := strconv.Atoi(query.Get("limit")); err == nil && limit > maxPageRows {
		query.Set("limit", strconv.Itoa(maxPageRows))
	}
	if h.routeOf(r) == routeCollections && !query.Has("limit") {
		query.Set("limit", strconv.Itoa(cardsPerPage))
	}
	asked.URL.RawQuery = query.Encode()
	asked.Method = http.MethodGet
	for _, name := range []string{"Accept", "Accept-Encoding", "If-None-Match"} {
		asked.Header.Del(name)
	}
	return asked
}

// pagePolicy returns the Content-Security-Policy of a page: it may load files of this node, and images from the host of
// the base map or the streets.
func (h *Handler) pagePolicy() string {
	images := "img-src 'self' data:"
	if u, err := url.Parse(cmp.Or(h.config.Pages.BaseMap, h.config.Pages.StreetsURL)); err == nil && u.Host != "" {
		images += " " + u.Scheme + "://" + u.Host
	}
	return "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " + images + "; form-action 'self'; frame-ancestors 'self'; base-uri 'none'"
}

// complete fills in the title, the breadcrumbs and the columns from the document.
func (d *pageData) complete(query url.Values, properties []model.Property) {
	d.Crumbs = []crumb{{cmp.Or(d.Catalog, defaultTitle), d.Home + d.Language.Query}}
	collection := d.Home + "/collections/" + url.PathEscape(d.Collection)
	switch d.Route {
	case routeLanding:
		d.Crumbs = nil
		d.Title = cmp.Or(d.Catalog, defaultTitle)
	case routeUnknown:
		d.Crumbs = nil
		d.Title = cellText(d.Document["title"])
	case routeConformance:
		d.Title = "Conformance"
	case routeAPI:
		d.Title = "API definition"
	case routeCollections:
		d.Title = "Layers"
	case routeMatrixSets:
		d.Title = "Tile matrix sets"
	case routeMatrixSet:
		d.Title = webMercatorQuad
	default:
		d.Crumbs = append(d.Crumbs, crumb{"Layers", d.Home + "/collections" + d.Language.Query})
		d.Title = cellText(d.Document["title"])
		if d.Route != routeCollection {
			d.Crumbs = append(d.Crumbs, crumb{d.Layer, collection + d.Language.Query})
			d.Title = map[string]string{routeItems: d.Layer, routeQueryables: "What can be filtered by", routeSortables: "What can be sorted by",
				routeSchema: "What features look like", routeTilesets: "Vector tiles", routeTileset: "Vector tiles", routeFeatureSchema: "What a feature looks like"}[d.Route]
		}
		if d.Route == routeItem {
			d.Crumbs = append(d.Crumbs, crumb{"Features", collection + "/items" + d.Language.ItemsQuery})
			d.Title = featureTitle(d.Document, properties)
		}
	}
	if d.Status >= http.StatusBadRequest && d.Route != routeItems {
		d.Title = cellText(d.Document["title"])
	}
	if d.Title == "" {
		d.Title = "Honua"
	}
	labels := make(map[string]string)
	for _, p := range properties {
		labels[p.Name] = cmp.Or(p.Alias(), p.Name)
	}
	for _, name := range propertyNames(d.Document, properties) {
		c := d.column(name, query)
		c.Label = cmp.Or(labels[name], name)
		d.Columns = append(d.Columns, c)
	}
	d.Form.Comparisons = comparisons()
	for _, p := range properties {
		if p.Type != "json" {
			d.Form.Properties = append(d.Form.Properties, column{Name: p.Name, Label: labels[p.Name]})
		}
		// The address may have a value that its property cannot have.
		if value := query.Get(p.Name); d.Status == http.StatusBadRequest && !isReserved(p.Name) && value != "" && strings.Contains(cellText(d.Document["detail"]), p.Name) {
			d.Form.Property = p.Name
			d.Form.Value = value
			d.Form.Problem = cellText(d.Document["detail"])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		paging := name == "offset" || name == cursorParameter || strings.HasPrefix(name, "page-")
		refused := d.Form.Problem != "" && name == d.Form.Property
		if !paging && !refused {
			d.Form.Kept = append(d.Form.Kept, field{name, query.Get(name)})
		}
	}
	d.PageSizes = pageSizes(query, cellText(d.Document["numberReturned"]))
	selected := selecting(query)
	if sorted := query.Get(sortParameter); sorted != "" {
		selected.Set(sortParameter, sorted)
	}
	for _, f := range downloadsOf(routeItems) {
		selected.Set("f", f.name)
		d.Downloads = append(d.Downloads, crumb{f.title, collection + "/items?" + selected.Encode()})
	}
	selected.Del("f")
	table := strings.TrimPrefix(selected.Encode()+"&"+tableQuery, "&")
	d.Downloads = append(d.Downloads, crumb{tableTitle, collection + "/items?" + table})
}

// layerFacts is what a page says about a layer beside its document.
type layerFacts struct {
	properties  []model.Property // in the order of the layer
	web         bool             // pages of any origin may read the layer, which a saved HTML sample needs
	catalog     string           // the title of the catalog
	description string           // the description of the catalog
	terms       model.Terms
	info        datasetinfo.Info
	idColumn    string
}

// aboutLayer returns the facts about the layer that a request names, if its sender may see it.
func (h *Handler) aboutLayer(r *http.Request) (facts layerFacts) {
	refusal := h.newResponseBuffer(r) // the page gets the same one with its document
	defer refusal.body.Close()
	x := &exchange{h: h, w: refusal, r: r.Clone(r.Context())}
	x.r.URL.RawQuery = ""
	if tags, given := r.URL.Query()[languageParameter]; given {
		x.r.URL.RawQuery = url.Values{languageParameter: tags[:1]}.Encode()
	}
	x.resolve(r.Context(), func(ctx context.Context) {
		facts.web = x.documents.cors.settings.Enabled && x.documents.cors.any
		about := x.about()
		facts.catalog = about.Title
		facts.description = about.Description
		if x.at.route == routeLanding {
			facts.terms = about.Terms
			facts.info = about.Info.OrZero()
		}
		layer := x.view.layer
		if layer == nil {
			return
		}
		definition := x.localized(layer.Definition())
		facts.properties = definition.Properties
		facts.terms = definition.Terms
		facts.info = definition.Info
		facts.info.Links = x.withCatalogTerms(definition.Info.Links)
		if x.at.route != routeCollection && x.at.route != routeItems && x.at.route != routeItem {
			return
		}
		if x.at.route == routeCollection { // its page does not wait for a database that hangs
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, describePatience)
			defer cancel()
		}
		if description, err := layer.Describe(ctx); err == nil { // otherwise the document says what is wrong
			facts.properties = x.localizedProperties(definition, description.Properties)
			facts.idColumn = layer.Definition().IDColumn
			if facts.idColumn == "" && !description.OwnIDs {
				facts.idColumn = description.Key
			}
		}
	})
	return facts
}

// countAll returns the number of features of a page without its conditions, or nil if it is not known.
func (h *Handler) countAll(r *http.Request) any {
	asked := h.asProgram(r)
	asked.URL.RawQuery = "limit=1"
	answer := h.newResponseBuffer(r)
	defer answer.body.Close()
	x := &exchange{h: h, w: answer, r: asked}
	x.answer(r.Context())
	var count any
	_ = h.decode(r.Context(), answer, func(document map[string]any) error { // a busy node shows the page without the number
		count = document["numberMatched"]
		return nil
	})
	return count
}

// nameWords are the words for "name" in the names of columns.
const nameWords = `name|title|titel|label|nom|nome|nombre|naam|navn|namn|nimi|nazwa|n[aá]zev|bezeichnung|название|名称|名前|이름`

// titleColumns match the columns that may head a feature's page, the best first: name, name_en, stop_name, and any other.
var titleColumns = []func() *regexp.Regexp{
	lazyregexp.New(`(?i)^(` + nameWords + `)$`),
	lazyregexp.New(`(?i)^(` + nameWords + `)\PL`),
	lazyregexp.New(`(?i)\PL(` + nameWords + `)(\PL|$)|(name|naam|navn|namn|名称?)$`),
	lazyregexp.New(``),
}

// featureTitle returns the name of a feature, or else its first short string, or else its id.
func featureTitle(feature map[string]any, properties []model.Property) string {
	values, _ := feature["properties"].(map[string]any)
	for _, columns := range titleColumns {
		for _, p := range properties {
			text, _ := values[p.Name].(string)
			fits := p.Type == "string" && strings.TrimSpace(text) != "" && utf8.RuneCountInString(text) <= 100
			if fits && columns().MatchString(p.Name) {
				return text
			}
		}
	}
	return cellText(feature["id"])
}

// column returns the head of the column for a property.
func (d *pageData) column(name string, query url.Values) column {
	c := column{Name: name}
	features, _ := d.Document["features"].([]any)
	for _, f := range features {
		feature, _ := f.(map[string]any)
		properties, _ := feature["properties"].(map[string]any)
		switch properties[name].(type) {
		case map[string]any, []any:
			return c
		}
	}
	if strings.Contains(name, ",") {
		return c
	}
	by := "+" + name
	switch query.Get(sortParameter) {
	case name, by:
		c.Sorted = "ascending"
		by = "-" + name
	case "-" + name:
		c.Sorted = "descending"
	}
	asked := firstPage(query)
	asked.Set(sortParameter, by)
	c.Path = "?" + asked.Encode()
	return c
}

// pageSizes returns links that keep the conditions and the order of a page, and start again at its first row.
func pageSizes(query url.Values, returned string) []pageSize {
	current := cmp.Or(query.Get("limit"), returned) // a full page without a limit has the environment's default
	var sizes []pageSize
	for _, rows := range []int{10, 50, maxPageRows} {
		limit := strconv.Itoa(rows)
		asked := firstPage(query)
		asked.Set("limit", limit)
		sizes = append(sizes, pageSize{Rows: rows, Path: "?" + asked.Encode(), Current: current == limit})
	}
	return sizes
}

// firstPage returns a copy of a query without its position in the list.
func firstPage(query url.Values) url.Values {
	first := maps.Clone(query)
	first.Del(cursorParameter)
	first.Del(pageVersionParameter)
	first.Del("offset")
	return first
}

// propertyNames returns the names of all properties of a document's features, or of the one feature that it is: first those
// of the layer in their order, then others as they come.
func propertyNames(document map[string]any, properties []model.Property) []string {
	features, _ := document["features"].([]any)
	if _, one := document["geometry"]; one {
		features = []any{document}
	}
	var names []string
	seen := map[string]bool{}
	for _, p := range properties {
		names = append(names, p.Name)
		seen[p.Name] = true
	}
	for _, f := range features {
		feature, _ := f.(map[string]any)
		properties, _ := feature["properties"].(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(properties)) {
			if !seen[name] {
				seen[name] = true
				names = append(names, name)
			}
		}
	}
	return names
}

// filterOf returns the parameters that select features, except those for the place: the map asks for its own box.
func filterOf(query url.Values) string {
	selected := selecting(query)
	selected.Del("bbox")
	selected.Del("bbox-crs")
	return selected.Encode()
}

// withFormat returns the path and query of a URL with another value of the parameter f.
func withFormat(u *url.URL, format string) string {
	query := u.Query()
	query.Set("f", format)
	return u.EscapedPath() + "?" + query.Encode()
}

// cellText writes a value of a document as text for people.
func cellText(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	encoded, err := encode(value)
	if err != nil {
		return ""
	}
	return string(encoded)
}

// propertyText returns a property of a feature as text, or "" if the feature does not have it.
func propertyText(feature map[string]any, name string) string {
	properties, _ := feature["properties"].(map[string]any)
	return cellText(properties[name])
}

// groupDigits writes a count with commas between groups of three digits.
func groupDigits(value any) string {
	text := cellText(value)
	if count, err := strconv.Atoi(text); err == nil {
		return quantity.Number(count)
	}
	return text
}

// linkOf returns the path of the document's link with the given relation, or "" if there is none.
func linkOf(document map[string]any, relation string) string {
	links, _ := document["links"].([]any)
	for _, l := range links {
		if one, _ := l.(map[string]any); one["rel"] == relation {
			return localPath(cellText(one["href"]))
		}
	}
	return ""
}

// localPath returns a URL without its scheme and host, so that links of a page stay on the host that the browser uses.
func localPath(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	u.Scheme = ""
	u.Host = ""
	u.User = nil
	return u.String()
}
