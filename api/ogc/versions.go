package ogc

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

const (
	// tileVersionParameter is in the URLs of tiles only for caches. The node ignores its value.
	tileVersionParameter = "v"
	// pageVersionParameter is in links that continue from an offset, and names the file in which the offset was counted.
	pageVersionParameter = "page-version"

	versionBytes = 8
)

// versionOf returns a short hash of some texts.
func versionOf(parts ...string) string {
	hash := sha256.New()
	for _, part := range parts {
		hash.Write([]byte(part))
		hash.Write([]byte{0})
	}
	return hex.EncodeToString(hash.Sum(nil)[:versionBytes])
}

// tileQuery returns the query of a layer's tile URLs. Its version follows the time of the last change and not the content, so
// a rollback does not return to a URL under which a cache has stored the tiles that it takes back.
func (x *exchange) tileQuery(ctx context.Context, layer *registry.Layer) (string, error) {
	if x.h.config.Upgrading() {
		return "", nil
	}
	deployed := x.documents.digest[0]
	if updated := layer.Updated(); !updated.IsZero() {
		deployed = strconv.FormatInt(updated.UnixMilli(), 10)
	}
	data := ""
	if !layer.Committed() { // its data change without a deployment
		var err error
		data, err = layer.Version(ctx)
		if err != nil {
			return "", err
		}
	}
	return "?" + tileVersionParameter + "=" + versionOf(layer.Definition().ID, deployed, data), nil
}

// withoutTileVersion removes the version from the parameters of a tile. If the layer has a property of the same name, any value
// that does not look like a version still selects features.
func withoutTileVersion(p params, layer *catalog.Layer) params {
	value, given := p.lookup(tileVersionParameter)
	if !given {
		return p
	}
	decoded, err := hex.DecodeString(value)
	isVersion := err == nil && len(decoded) == versionBytes
	isProperty := slices.ContainsFunc(layer.Properties, func(p catalog.Property) bool { return p.Name == tileVersionParameter })
	if isProperty && !isVersion {
		return p
	}
	return p.without(tileVersionParameter)
}

// pageVersion identifies the list of features in which offsets count. It is empty unless the layer is an indexed file, whose
// version is the same on every node. Call it after answeredByValidator.
func (x *exchange) pageVersion() string {
	if !x.view.layer.InMemory() {
		return ""
	}
	return versionOf(x.dataVersion, x.view.layer.Definition().Filter)
}

// continuesOtherVersion reports whether the request follows a link whose offset was counted in another file.
func (x *exchange) continuesOtherVersion() bool {
	version, given := x.params.lookup(pageVersionParameter)
	return given && version != x.pageVersion()
}
