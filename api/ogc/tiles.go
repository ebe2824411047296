package ogc

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"weak"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	typeTile     = "application/vnd.mapbox-vector-tile"
	typeTileJSON = "application/vnd.mapbox.tile+json"
)

// tileParams returns the parameters, besides properties, that select the features of a tile.
func tileParams() []string { return []string{"datetime", "filter", "filter-lang", "filter-crs"} }

// requestedTile returns the tile that the path names, or answers 404.
func (x *exchange) requestedTile(layer *model.Layer) (t geo.Tile, exists bool) {
	t = geo.Tile{Name: layer.ID, Limit: geo.TileFeatures}
	for i, into := range []*int{&t.Matrix, &t.Row, &t.Column} {
		number, err := count(x.at.tile[i])
		if err != nil || strconv.Itoa(number) != x.at.tile[i] {
			number = -1
		}
		*into = number
	}
	if number, ending, found := strings.Cut(x.at.tile[2], "."); found && number != "" {
		x.problem(http.StatusNotFound, "The path of a tile ends with the number of its column, without ."+ending+".")
		return t, false
	}
	if !t.Exists() {
		x.problem(http.StatusNotFound, fmt.Sprintf("There is no such tile: a matrix from 0 to %d has 2^matrix rows and columns.", geo.TileMatrices-1))
		return t, false
	}
	if first, last := layer.ZoomRange(); t.Matrix < first || t.Matrix > last {
		x.problem(http.StatusNotFound, fmt.Sprintf("This collection has tiles only at the zoom levels %d to %d.", first, last))
		return t, false
	}
	return t, true
}

// tile answers with a vector tile, or 204 if the tile is empty.
func (x *exchange) tile(ctx context.Context, layer *registry.Layer) {
	t, exists := x.requestedTile(layer.Definition())
	if !exists {
		return
	}
	definition, err := x.described(ctx, layer)
	if err != nil {
		x.fail(layer.Definition(), err)
		return
	}
	x.takeURLVersion(layer, definition)
	known := append(tileParams(), shownParameter)
	for _, p := range filterable(definition) {
		known = append(known, p.Name)
	}
	if !x.onlyParams(known...) {
		return
	}
	t.Query, err = itemQuery(x.params, definition, x.documents.catalog.Model().Settings.Ogc)
	if err != nil {
		x.problem(http.StatusBadRequest, err.Error())
		return
	}
	t.Columns, err = shown(x.params, definition, &t.Query)
	if err != nil {
		x.problem(http.StatusBadRequest, err.Error())
		return
	}
	chosen, ok := x.chooseFormat(x.h.offers.tile)
	if !ok || x.answeredByValidator(ctx, layer, chosen) {
		return
	}
	if cached, found := layer.CachedTile(ctx, t); found {
		x.sendTile(cached, chosen)
		return
	}
	if !x.admit(ctx, layer) {
		return
	}
	ctx, cancel := context.WithTimeoutCause(ctx, x.h.config.FilterTime, errFilterTime)
	defer cancel()
	if layer.Remote() {
		ctx = x.h.slots.Defer(ctx, x.collection)
	}
	encoded, err := layer.EncodedTile(ctx, t)
	switch {
	case err == nil:
		x.sendTile(encoded, chosen)
	case errors.Is(err, admission.ErrBusy):
		x.busy()
	case errors.Is(err, mvt.ErrTooDense):
		x.problem(http.StatusBadRequest, "The tile has too many overlapping polygons. Zoom in, or add a filter.")
	case errors.Is(context.Cause(ctx), errFilterTime) && !errors.Is(err, registry.ErrBusy):
		x.problem(http.StatusBadRequest, fmt.Sprintf("The tile could not be made within %v. Zoom in, or add a filter.", x.h.config.FilterTime))
	default:
		x.fail(layer.Definition(), err)
	}
}

// sendTile sends a tile. If the data source has no version for its data, the ETag is a hash of the tile.
func (x *exchange) sendTile(tile registry.EncodedTile, chosen format) {
	header := x.w.Header()
	if header["Etag"] == nil {
		etag := x.tileETag(tile.Plain)
		header["Etag"] = []string{etag}
		if x.unmodified(etag) {
			return
		}
	}
	if len(tile.Plain) == 0 {
		x.status = http.StatusNoContent
		x.w.WriteHeader(x.status)
		return
	}
	if len(tile.Omitted) > 0 {
		header.Set("Honua-Omitted-Properties", nameList(tile.Omitted))
	}
	header["Content-Type"] = chosen.header
	x.sendPrecompressed(tile.Plain, tile.Gzip)
}

// maxTileETags is how many ETags of tiles a handler remembers.
const maxTileETags = 4096

// tileIdentity identifies the bytes of a tile, which never change, without keeping them in memory.
type tileIdentity struct {
	first    weak.Pointer[byte]
	size     int
	revision string
}

// tileETag returns a hash of a tile. It remembers the result, because hashing a cached tile takes longer than sending it.
func (x *exchange) tileETag(tile []byte) string {
	key := tileIdentity{size: len(tile), revision: x.view.layer.Revision()}
	if len(tile) > 0 {
		key.first = weak.Make(&tile[0])
	}
	if etag, found := x.h.tileETags.Get(key); found {
		return etag
	}
	admission.Pace(x.r.Context())
	hash := sha256.New()
	hash.Write([]byte(key.revision))
	hash.Write(tile)
	etag := `W/"` + hex.EncodeToString(hash.Sum(nil)[:12]) + `"`
	x.h.tileETags.Add(key, etag, 1)
	return etag
}

// nameList percent-encodes names for a header. A list that would overflow the buffers of proxies ends with "*".
func nameList(names []string) string {
	const maxBytes = 1024
	var list []string
	size := 0
	for _, name := range names {
		encoded := url.PathEscape(name)
		size += len(encoded) + len(",")
		if size > maxBytes {
			list = append(list, "*")
			break
		}
		list = append(list, encoded)
	}
	return strings.Join(list, ",")
}
