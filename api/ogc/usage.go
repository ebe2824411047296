package ogc

import (
	"encoding/json"
	"strings"
)

// Usage is a way to use a layer in a program.
type Usage struct {
	Program string `json:"program"`
	Text    string `json:"text"` // to copy
	// Web means that the program runs in a browser, on a page that can belong to another site.
	Web bool `json:"web,omitempty"`
}

// Usages returns how programs read a layer. base is the address of the landing page.
func Usages(base, layer string) []Usage {
	at := collectionURL(base, layer)
	name := fileName(layer)
	return []Usage{
		{"QGIS", "Layer, Add Layer, Add WFS / OGC API - Features Layer, New, URL:\n" + base, false},
		{"curl", "curl " + shellQuoted(at+"/items?f=json&limit=100"), false},
		{"GDAL", "ogr2ogr " + shellQuoted(name+".gpkg") + " " + shellQuoted("OAPIF:"+base) + " " + shellQuoted(layer), false},
		{"Python", "import geopandas\nlayer = geopandas.read_file(" + quotedText("OAPIF:"+base) + ", layer=" + quotedText(layer) + ")", false},
		{"MapLibre", "map.addSource(" + quotedText(layer) + ", {type: 'vector', url: " + quotedText(at+"/tiles/"+webMercatorQuad+"?f=tilejson") + "})", true},
		{"OpenLayers", "new VectorTileSource({format: new MVT(), url: " + quotedText(at+"/tiles/"+webMercatorQuad+"/{z}/{y}/{x}") + "})", true},
		{"Leaflet", "async function addLayer(url) {\n  const layer = L.geoJSON().addTo(map)\n  while (url) {\n    const page = await (await fetch(url)).json()\n" +
			"    layer.addData(page)\n    url = page.links.find(link => link.rel === 'next')?.href\n  }\n  return layer\n}\naddLayer(" + quotedText(at+"/items?f=json&limit=1000") + ")", true},
	}
}

// PrivateUsages is Usages for a private layer. The examples take a token from the variable HONUA_TOKEN, or from token in a
// web map.
func PrivateUsages(base, layer string) []Usage {
	const bearer = "{Authorization: 'Bearer ' + token}"
	usages := Usages(base, layer)
	for i := range usages {
		text := &usages[i].Text
		switch usages[i].Program {
		case "QGIS":
			*text += "\nAuthentication, Basic: any user name, and your token as the password"
		case "curl":
			*text += ` -H "Authorization: Bearer $HONUA_TOKEN"`
		case "GDAL":
			*text = `GDAL_HTTP_USERPWD="reader:$HONUA_TOKEN" ` + *text
		case "Python":
			*text = "import os\nos.environ['GDAL_HTTP_USERPWD'] = 'reader:' + os.environ['HONUA_TOKEN']\n" + *text
		case "MapLibre":
			*text = "map.setTransformRequest(url => url.startsWith(" + quotedText(base+"/") + ") ? {url, headers: " + bearer + "} : {url})\n" + *text
		case "OpenLayers":
			*text = strings.TrimSuffix(*text, "})") + ",\n  tileLoadFunction: (tile, url) => tile.setLoader(async (extent, _, featureProjection) => {\n" +
				"    const data = await (await fetch(url, {headers: " + bearer + "})).arrayBuffer()\n" +
				"    tile.setFeatures(tile.getFormat().readFeatures(data, {extent, featureProjection}))\n  })})"
		case "Leaflet":
			*text = strings.Replace(*text, "fetch(url)", "fetch(url, {headers: "+bearer+"})", 1)
		}
	}
	return usages
}

// shellQuoted writes a text as one word of a shell.
func shellQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// quotedText writes a text as JavaScript and Python read it.
func quotedText(text string) string {
	quoted, err := json.Marshal(text)
	if err != nil {
		return `""` // not reached: every text can be written
	}
	return strings.NewReplacer(`\u0026`, "&", `\u003c`, "<", `\u003e`, ">").Replace(string(quoted))
}
