package planning

import (
	"strconv"

	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// VisibleDigest returns a digest that is equal for versions which differ in no layer, data source, access right, setting or policy,
// such as those before and after a change of a README. Versions of different dialects differ.
func (v Version) VisibleDigest() string { return v.digest(v.visibleValues()...) }

func (v Version) visibleValues() []any {
	settings := v.Model.Settings
	settings.Sources = nil
	settings.Overridden = nil
	return []any{v.Dialect, v.Model.About, v.Model.Services, v.Model.DataSources, settings, string(v.Policy)}
}

// VisibleDigests returns the VisibleDigest as each release computes it.
func (v Version) VisibleDigests() pinned.Variants {
	var d digester
	current := d.digest(v.visibleValues()...)
	if !d.differs { // each commit needs this, and few models need a second pass
		return pinned.Variants{current, current}
	}
	return pinned.Variants{pinned.Current: current, pinned.Unicode15: v.With(pinned.Unicode15).VisibleDigest()}
}

// format12Digests returns the digests of a layer's data, definition and access, as format 12 stores them for a rollback.
func (p part) format12Digests(id string) (digests [3]uint64) {
	var values [3]string
	if p.layer != nil {
		values[0] = dataDigest(*p.source)
		layer := aspect.Only(*p.layer, visible&^aspect.Access)
		values[1] = DigestWith(p.tables, layer, p.source.Type, p.source.ConnectionString, p.source.Options)
		values[2] = strconv.FormatBool(p.layer.Private)
	}
	for i, value := range values {
		digests[i], _ = strconv.ParseUint(Digest(id, i, value)[:16], 16, 64) // a digest is hexadecimal
	}
	return digests
}
