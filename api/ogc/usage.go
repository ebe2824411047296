package ogc

import (
	"embed"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"text/template"

	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// Usage is a way to use a layer in a program.
type Usage struct {
	Program string `json:"program"`
	// Steps tell the user where to paste Text, if that is not obvious.
	Steps string `json:"steps,omitempty"`
	Text  string `json:"text"` // the snippet that the user copies
	// Web means that Text is a whole HTML page, which can belong to another site.
	Web bool `json:"web,omitempty"`
}

//go:embed samples
var sampleFiles embed.FS

var sampleTemplates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"string": quotedText}).ParseFS(sampleFiles, "samples/*"))
})

// pythonAuthorization is the argument that adds a bearer token to a request in the Python samples.
const pythonAuthorization = `, headers={"Authorization": "Bearer " + os.environ["HONUA_TOKEN"]}`

// webSample is the input of the templates in samples.
type webSample struct {
	// Prefix begins every URL that may get the token.
	Prefix, TileJSON, Items string
	Private                 bool
}

// Usages returns how programs read a layer. base is the URL of the landing page.
func Usages(base, layer string) []Usage { return usages(base, layer, false) }

// PrivateUsages is Usages for a private layer. The samples take a token from the variable HONUA_TOKEN, and web pages ask for it.
func PrivateUsages(base, layer string) []Usage { return usages(base, layer, true) }

func usages(base, layer string, private bool) []Usage {
	at := collectionURL(base, layer)
	qgis := "Choose Layer, Add Layer, Add WFS / OGC API - Features Layer, and make a new connection to this URL."
	curl := "curl " + shell.Quote(at+"/items?f=json&limit=100")
	gdal := "ogr2ogr " + shell.Quote(fileName(layer)+".gpkg") + " " + shell.Quote("OAPIF:"+base) + " " + shell.Quote(layer)
	imports := "io, urllib.request"
	headers := ""
	if private {
		qgis += " Under Authentication, Basic, enter any user name, and your token as the password."
		curl += ` -H "Authorization: Bearer $HONUA_TOKEN"`
		gdal = `GDAL_HTTP_USERPWD="reader:$HONUA_TOKEN" ` + gdal
		imports = "io, os, urllib.request"
		headers = pythonAuthorization
	}
	// GeoPandas reads a download with either of its engines. Fiona refuses GDAL's driver for OGC API Features.
	python := "import " + imports + "\nimport geopandas\n\n" +
		"request = urllib.request.Request(" + quotedText(at+"/items?f=gpkg") + headers + ")\n" +
		"layer = geopandas.read_file(io.BytesIO(urllib.request.urlopen(request).read()))\nprint(layer)"
	web := webSample{
		Prefix: base + "/", TileJSON: at + "/tiles/" + webMercatorQuad + "?f=tilejson", Items: at + "/items?f=json&limit=1000", Private: private,
	}
	return []Usage{
		{Program: "QGIS", Steps: qgis, Text: base},
		{Program: "curl", Text: curl},
		{Program: "GDAL", Text: gdal},
		{Program: "Python", Text: python},
		web.usage("MapLibre"),
		web.usage("OpenLayers"),
		web.usage("Leaflet"),
	}
}

// fileUsages returns samples that read the files of a layer's edition with GDAL, DuckDB and GeoPandas.
func fileUsages(base, layer string, private bool) []Usage {
	geoPackage := fileURL(base, layer, "", ".gpkg")
	parquet := fileURL(base, layer, "", ".parquet")
	gdal := "ogrinfo -ro -so -al " + shell.Quote("/vsicurl/"+geoPackage)
	duckDB := "INSTALL spatial;\nLOAD spatial;\n"
	imports := "io, urllib.request"
	headers := ""
	if private {
		gdal = `GDAL_HTTP_HEADERS="Authorization: Bearer $HONUA_TOKEN" ` + gdal
		duckDB += "CREATE SECRET (TYPE http, SCOPE " + sqlText(base+"/") + ", BEARER_TOKEN 'your token');\n"
		imports = "io, os, urllib.request"
		headers = pythonAuthorization
	}
	duckDB += "SELECT * FROM read_parquet(" + sqlText(parquet) + ") LIMIT 10;"
	geoPandas := "import " + imports + "\nimport geopandas\n\n" +
		"request = urllib.request.Request(" + quotedText(parquet) + headers + ")\n" +
		"layer = geopandas.read_parquet(io.BytesIO(urllib.request.urlopen(request).read()))\nprint(layer)"
	return []Usage{
		{Program: "GDAL, without a copy", Text: gdal},
		{Program: "DuckDB", Text: duckDB},
		{Program: "GeoPandas", Text: geoPandas},
	}
}

func firstWebUsage(all []Usage) int {
	return slices.IndexFunc(all, func(u Usage) bool { return u.Web })
}

// sqlText quotes text as an SQL string literal.
func sqlText(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// usage returns the page for a map library.
func (s webSample) usage(library string) Usage {
	var text strings.Builder
	_ = sampleTemplates().ExecuteTemplate(&text, strings.ToLower(library)+".html", s) // the templates only print strings
	return Usage{Program: library, Text: strings.TrimSpace(text.String()), Web: true}
}

// quotedText writes a text as a string literal of JavaScript and Python. Angle brackets stay escaped, so that it cannot end
// a script element.
func quotedText(text string) string {
	parts := strings.Split(text, "&") // json.Marshal would escape it too, and make URLs hard to read
	for i, part := range parts {
		quoted, _ := json.Marshal(part) // a string can always be encoded
		parts[i] = string(quoted[1 : len(quoted)-1])
	}
	return `"` + strings.Join(parts, "&") + `"`
}
