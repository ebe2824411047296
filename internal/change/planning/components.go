package planning

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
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
	settings := v.Model.Settings
	settings.Sources = nil
	settings.Overridden = nil
	settings.Ogc.Private = false
	list := []fsm.Component{{Name: fsm.SettingsComponent, Definition: Digest(settings, v.Model.About)}}
	if len(v.Policy) > 0 {
		list = append(list, fsm.Component{Name: policyComponent, Definition: Digest(string(v.Policy))})
	}
	sources := make(map[string]model.DataSource, len(v.Model.DataSources))
	for _, s := range v.Model.DataSources {
		sources[s.ID] = s
		if s.Data.SHA256 == "" { // each environment has a database of its own, which says nothing about the layers
			list = append(list, fsm.Component{Name: fsm.SourcePrefix + strings.ToLower(s.ID), Definition: Digest(s.Type, s.ConnectionString)})
		}
	}
	for _, service := range v.Model.Services {
		for _, layer := range service.Layers {
			source := sources[layer.DataSource]
			if v.hasAccessComponent(&layer) { // apart from the layer, so that a private staging vouches for a public production
				list = append(list, fsm.Component{Name: fsm.AccessPrefix + strings.ToLower(layer.ID), Definition: Digest(true)})
			}
			layer.Field = ""
			layer.Private = false
			layer.AccessFile = ""
			if source.Data.SHA256 != "" {
				layer.DataSource = ""
			}
			list = append(list, fsm.Component{Name: strings.ToLower(layer.ID), Definition: Digest(layer, source.Type, source.Options), Data: dataDigest(source)})
		}
		service.Layers = nil
		list = append(list, fsm.Component{Name: servicePrefix + strings.ToLower(service.ID), Definition: Digest(service)})
	}
	slices.SortFunc(list, func(a, b fsm.Component) int { return cmp.Compare(a.Name, b.Name) })
	return list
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
func Digest(values ...any) string { return new(digester).digest(values...) }

// digester computes many digests with one buffer.
type digester struct{ text []byte }

func (d *digester) digest(values ...any) string {
	const usualBytes = 512
	d.text = slices.Grow(d.text[:0], usualBytes)
	for _, value := range values {
		d.text = appendValue(d.text, reflect.ValueOf(value))
	}
	sum := sha256.Sum256(d.text)
	return hex.EncodeToString(sum[:16])
}

// appendValue appends all fields but positions and zeros. So a new field of the model counts without being named here, and
// changes no digest that an earlier build has stored.
func appendValue(text []byte, v reflect.Value) []byte {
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
				text = appendValue(text, field)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			text = appendValue(text, v.Index(i))
		}
	case reflect.Pointer:
		text = appendValue(text, v.Elem())
	default:
		text = appendQuoted(text, formatValue(v))
	}
	return append(text, ')')
}

// appendQuoted is strconv.AppendQuote, with a fast path for strings that need no escapes.
func appendQuoted(text []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return strconv.AppendQuote(text, s)
		}
	}
	text = append(text, '"')
	text = append(text, s...)
	return append(text, '"')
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
