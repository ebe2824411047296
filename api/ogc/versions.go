package ogc

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/model"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// tileVersionParameter is in URLs only for caches. Its first half names the deployed layer, and its second half the data
	// outside the repository.
	tileVersionParameter = "v"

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

// deployedVersion follows the time of a layer's last change and not its content, so a rollback does not return to a URL under
// which a cache has stored the tiles that it takes back.
func (x *exchange) deployedVersion(layer *registry.Layer) string {
	deployed := x.documents.digest[0]
	if updated := layer.Updated(); !updated.IsZero() {
		deployed = strconv.FormatInt(updated.UnixMilli(), 10)
	}
	return versionOf(layer.Definition().ID, deployed, strconv.Itoa(mvt.Version))[:versionBytes]
}

// tileQuery returns the query of a layer's tile URLs.
func (x *exchange) tileQuery(ctx context.Context, layer *registry.Layer) (string, error) {
	data := ""
	if !layer.Committed() { // its data change without a deployment
		var err error
		data, err = layer.Version(ctx)
		if err != nil {
			return "", err
		}
	}
	return "?" + tileVersionParameter + "=" + x.deployedVersion(layer) + versionOf(data)[:versionBytes], nil
}

// takeURLVersion removes the version from the parameters. A node that lags behind it, or is ahead, must not fill caches under
// that URL. If the layer has a property of the same name, any value that does not look like a version still selects features.
func (x *exchange) takeURLVersion(layer *registry.Layer, described *model.Layer) {
	value, given := x.params.lookup(tileVersionParameter)
	if !given {
		return
	}
	isProperty := slices.ContainsFunc(described.Properties, func(p model.Property) bool { return p.Name == tileVersionParameter })
	own := strings.HasPrefix(value, x.deployedVersion(layer))
	taken := isVersion(value) || !isProperty
	if x.at.route == routeItems { // where any other value has always been a property's, or an error
		taken = isVersion(value) && (own || !isProperty)
	}
	if !taken {
		return
	}
	x.foreignVersion = !own
	x.params = x.params.without(tileVersionParameter)
}

// joinAppendedQuery accepts "v=…?filter=…". Clients append their query to a tileset's URL template, as if it had none.
func joinAppendedQuery(query string) string {
	const prefix = tileVersionParameter + "="
	version, appended, found := strings.Cut(query, "?")
	if found && strings.HasPrefix(version, prefix) && isVersion(version[len(prefix):]) {
		return version + "&" + appended
	}
	return query
}

func isVersion(value string) bool {
	decoded, err := hex.DecodeString(value)
	return err == nil && len(decoded) == versionBytes
}
