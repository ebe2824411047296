package ogc

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/export"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// A file's key is a hash of everything that its bytes depend on. Like the checksum, it names one file on all nodes, but it
// is known without building the file. Collections link to URLs with a key, so that a resumed download cannot continue in
// another file (I31).

// keyPrefix tells a key from a checksum.
const keyPrefix = "key-"

// An exact link redirects only browsers once its key is outdated. Download managers such as aria2c ask without a range
// first, and would resume at the target of a redirect.
const (
	// exactPrefix replaces keyPrefix in an exact link.
	exactPrefix = "exact-"
	// exactParameter makes a link with keyPrefix exact. No new link has it, but clients may have stored one.
	exactParameter = "exact"
)

// fileKey returns the key of the layer's current file in a format.
func fileKey(layer *registry.Layer, chosen *downloadFormat) string {
	inputs := []any{export.Version, chosen.name, layer.Edition(), embeddedTexts(layer.Definition())}
	if !chosen.omitsTime {
		inputs = append(inputs, lastChange(layer).UnixMilli())
	}
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode(inputs) // encoding strings and numbers cannot fail
	return keyPrefix + hex.EncodeToString(hash.Sum(nil)[:12])
}

// embeddedTexts returns the texts of a layer's definition that newFileJob passes to a writer.
func embeddedTexts(layer *model.Layer) []string {
	terms := layer.Terms
	texts := []string{layer.ID, titleOf(layer), layer.Description, terms.License.Name, terms.License.URL, terms.Attribution}
	for _, p := range layer.Properties {
		texts = append(texts, p.Alias(), p.Description)
	}
	return texts
}

// resumableURL returns the URL of the layer's current file with its key.
func (x *exchange) resumableURL(layer *registry.Layer, chosen *downloadFormat, exact bool) string {
	id := layer.Definition().ID
	if x.h.config.Files == nil {
		return fileURL(x.base, id, "", chosen.extension)
	}
	key := fileKey(layer, chosen)
	if exact {
		return fileURL(x.base, id, exactPrefix+strings.TrimPrefix(key, keyPrefix), chosen.extension)
	}
	return fileURL(x.base, id, key, chosen.extension)
}

// otherKey answers a request whose URL has a key other than `own`, the key of the file that this node serves.
func (x *exchange) otherKey(ctx context.Context, layer *registry.Layer, chosen *downloadFormat, own string) {
	published := x.h.config.PublishedEdition(ctx, x.at.environment, layer.Definition().ID)
	// A node that lags may have the right edition, and still lack a new title or licence.
	lagging := published != ""
	changed := x.awaitLayer(ctx, layer, lagging, func(now *registry.Layer) bool {
		return fileKey(now, chosen) != own
	})
	_, hasParameter := x.params.lookup(exactParameter)
	exact := x.at.exact || hasParameter
	current := x.resumableURL(layer, chosen, exact)
	switch {
	case changed:
		x.answerAgain()
	case lagging && published != layer.Edition():
		x.stillBehind()
	case x.r.Header.Get("Range") != "", exact && !x.fromBrowser():
		x.problemWith(http.StatusGone, "The file has changed, so this download cannot be resumed. Begin again at "+current,
			chosen.latestVersion(current))
	default: // a bookmark, or a page that has been open for a while
		x.w.Header().Set("Cache-Control", "no-store")
		x.w.Header().Set("Location", current)
		x.status = http.StatusTemporaryRedirect
		x.w.WriteHeader(x.status)
	}
}
