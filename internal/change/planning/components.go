package planning

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// These are the name of the policy's component, and the prefix of a service's.
const (
	policyComponent = "the policy"
	servicePrefix   = "service "
)

// Components returns what a version consists of, sorted by name. The digests do not depend on the environment, nor on
// where something is written.
func (v Version) Components() []fsm.Component {
	if v.Model == nil {
		return nil
	}
	var list []fsm.Component
	for name, p := range v.parts() {
		list = append(list, v.component(name, p))
		if p.layer != nil && v.hasAccessComponent(p.layer) { // apart from the layer, so that a private staging vouches for a public production
			list = append(list, fsm.Component{Name: fsm.AccessPrefix + name, Definition: v.digest(true)})
		}
	}
	for _, s := range v.Model.DataSources {
		if s.Data.SHA256 == "" { // each environment has a database of its own, which says nothing about the layers
			definition := v.digest(s.Type, s.ConnectionString)
			list = append(list, fsm.Component{Name: fsm.SourcePrefix + model.Fold(s.ID), Definition: definition})
		}
	}
	slices.SortFunc(list, func(a, b fsm.Component) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// component returns the digests of a part, without what differs between environments.
func (v Version) component(name string, p part) fsm.Component {
	if p.layer != nil {
		definition := v.digest(p.sharedLayer(), p.source.Type, p.source.Options)
		return fsm.Component{Name: name, Definition: definition, Data: dataDigest(*p.source)}
	}
	values := slices.Clone(p.values)
	if settings, ok := values[0].(model.Settings); ok {
		settings.Ogc.Private = false
		values[0] = settings
	}
	return fsm.Component{Name: name, Definition: v.digest(values...)}
}

// sharedLayer returns a part's layer without what differs between environments, or says where it is written.
func (p part) sharedLayer() model.Layer {
	layer := *p.layer
	layer.Field = ""
	layer.Private = false
	layer.AccessFile = ""
	if p.source.Data.SHA256 != "" {
		layer.DataSource = ""
	}
	return layer
}

// hasAccessComponent reports whether a layer is private in a way that a gate has to notice. An environment that is private
// as a whole would hide that a commit makes one of its layers private. Earlier dialects keep the manifests that are stored.
func (v Version) hasAccessComponent(layer *model.Layer) bool {
	return layer.Private && (v.Dialect < dialects.RowRestrictions || layer.AccessFile != "")
}

// dataDigest leaves out the paths, so that files which are copied to another environment stay the same.
func dataDigest(source model.DataSource) string {
	if source.Data.SHA256 == "" {
		return ""
	}
	files := source.Files
	if len(files) == 0 {
		files = []model.DataFile{source.Data}
	}
	hashes := make([]string, len(files))
	for i, file := range files {
		hashes[i] = file.SHA256
	}
	return Digest(hashes)
}

// Digest hashes parts of a model. It ignores positions in files, fields that are zero, and those with the tag digest:"-".
func Digest(values ...any) string { return DigestWith(pinned.Current, values...) }

// DigestWith is Digest as a release with other Unicode tables computed it.
func DigestWith(tables pinned.Tables, values ...any) string {
	return (&digester{tables: tables}).digest(values...)
}

// With returns the version with the Unicode tables by which its digests are computed.
func (v Version) With(tables pinned.Tables) Version {
	v.Tables = tables
	return v
}

func (v Version) digest(values ...any) string { return DigestWith(v.Tables, values...) }

// digester computes many digests with one buffer.
type digester struct {
	tables pinned.Tables
	text   []byte
	// differs means that other tables may give another result for one of the digests so far.
	differs bool
}

func (d *digester) digest(values ...any) string {
	const usualBytes = 512
	d.text = slices.Grow(d.text[:0], usualBytes)
	for _, value := range values {
		d.text = d.appendValue(d.text, reflect.ValueOf(value))
	}
	sum := sha256.Sum256(d.text)
	return hex.EncodeToString(sum[:16])
}

// appendValue appends all fields but positions and zeros. So a new field of the model counts without being named here, and
// changes no digest that an earlier build has stored.
func (d *digester) appendValue(text []byte, v reflect.Value) []byte {
	text = append(text, '(')
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			field := v.Field(i)
			if field.IsZero() || field.Type() == reflect.TypeFor[model.Position]() {
				continue
			}
			if declared := v.Type().Field(i); declared.Tag.Get("digest") != "-" {
				text = append(text, declared.Name...)
				text = d.appendValue(text, field)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			text = d.appendValue(text, v.Index(i))
		}
	case reflect.Pointer:
		text = d.appendValue(text, v.Elem())
	default:
		value := formatValue(v)
		d.differs = d.differs || pinned.Differs(value)
		text = d.tables.AppendQuote(text, value)
	}
	return append(text, ')')
}

// formatValue returns fmt.Sprint(v), with a fast path for plain strings. The result is deterministic, because fmt sorts map keys.
func formatValue(v reflect.Value) string {
	if v.Kind() == reflect.String && v.Type() == reflect.TypeFor[string]() {
		return v.String()
	}
	// Stored digests have raw JSON as a list of bytes. With encoding/json/v2, RawMessage has a String method that fmt would use.
	if v.Kind() == reflect.Map && v.Type().Elem() == reflect.TypeFor[json.RawMessage]() {
		plain := make(map[string][]byte, v.Len())
		for name, value := range v.Seq2() {
			plain[name.String()] = value.Bytes()
		}
		return fmt.Sprint(plain)
	}
	return fmt.Sprint(v)
}
