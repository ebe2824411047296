package ogc

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// cardsPerPage and cardsOnLanding are how many layers the list and the landing page show. Both fill whole rows.
	cardsPerPage   = 48
	cardsOnLanding = 12
	// countPatience is how long a page waits for the counts of its layers. The browser asks for those that are missing.
	countPatience = 300 * time.Millisecond
)

// card is what the HTML pages say about a layer.
type card struct {
	ID, Title, Description string
	Keywords               []string
	Private                bool
	// Geometry is the geometry type for people, such as "Points", or empty.
	Geometry string
	// Count is the number of features, such as "1,855 features", or empty if the browser has to ask for it.
	Count string
	// Updated is zero unless the layer's data are files of the repository.
	Updated time.Time
	// Period is the temporal extent in human-readable form, or empty.
	Period string
	// Box is the extent as west, south, east and north, or nil.
	Box []float64

	translation datasetinfo.Translation // from which its texts come
}

// collectCards describes some layers if the response is for an HTML page. The layers must be visible to the sender.
func (x *exchange) collectCards(ctx context.Context, layers ...*registry.Layer) {
	if !x.isForPage() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, countPatience)
	defer cancel()
	for _, layer := range layers {
		d := x.localized(layer.Definition())
		summary := x.summarize(ctx, layer)
		_, private := x.documents.private[layer]
		c := card{
			ID: d.ID, Title: titleOf(d), Description: d.Description, Keywords: d.Keywords(), Private: private,
			Geometry: geometryLabel(summary.GeometryType), Updated: updatedOf(layer), translation: d.Info.In(x.locale.tag),
			Period: periodText(intervalsOf(layer)),
		}
		if summary.Count >= 0 {
			c.Count = english.Plural(summary.Count, "feature", "")
		}
		if box := boxOf(layer); box != nil {
			half := len(box) / 2
			c.Box = []float64{box[0], box[1], box[half], box[half+1]}
		}
		x.cards = append(x.cards, c)
	}
}

// collectFirstCards describes the layers that the landing page shows.
func (x *exchange) collectFirstCards(ctx context.Context) {
	if !x.isForPage() {
		return
	}
	layers := x.layers()
	first := layers[:min(len(layers), cardsOnLanding)]
	x.documents.catalog.Locate(ctx, first...)
	x.collectCards(ctx, first...)
}

// summarize returns the summary of an indexed file. Of other layers, and once the context has ended, it returns what the
// definition says, so that a list never waits for a database.
func (x *exchange) summarize(ctx context.Context, layer *registry.Layer) registry.Summary {
	declared := registry.Summary{Count: -1, GeometryType: layer.Definition().GeometryType}
	if !layer.InMemory() || ctx.Err() != nil {
		return declared
	}
	release, err := x.h.slots.Acquire(ctx, layer.Definition().ID)
	if err != nil {
		return declared
	}
	defer release()
	summary, err := layer.Summarize(ctx)
	if err != nil {
		return declared
	}
	return summary
}

func geometryLabel(geometryType string) string {
	switch strings.TrimPrefix(geometryType, "Multi") {
	case "":
		return ""
	case "Point":
		return "Points"
	case "LineString":
		return "Lines"
	case "Polygon":
		return "Polygons"
	}
	return "Any geometry"
}

// Longitudes returns the west and east of the box for people.
func (c card) Longitudes() string {
	return degrees(c.Box[0], "E", "W") + " to " + degrees(c.Box[2], "E", "W")
}

// Latitudes returns the south and north of the box for people.
func (c card) Latitudes() string {
	return degrees(c.Box[1], "N", "S") + " to " + degrees(c.Box[3], "N", "S")
}

// degrees writes a coordinate with its hemisphere, rounded to about 100 metres.
func degrees(value float64, positive, negative string) string {
	hemisphere := positive
	if value < 0 {
		hemisphere = negative
	}
	return fmt.Sprintf("%.3f° %s", math.Abs(value), hemisphere)
}

// crsLabel returns the short name of a CRS that is given by its URI.
func crsLabel(uri string) string {
	if code, ok := strings.CutPrefix(uri, epsgPrefix); ok {
		return "EPSG:" + code
	}
	if uri == crs84 {
		return "WGS 84 (CRS84)"
	}
	return uri
}
