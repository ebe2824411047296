package layeredit

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// draft is the file of a new layer.
type draft struct {
	Options

	path         string // empty if the data source exists already
	detected     map[string]string
	description  string
	geometryType string
	properties   []model.Property
}

// yaml returns the file as a person would write it.
func (d *draft) yaml() []byte {
	var out bytes.Buffer
	var indent string
	list := func(key, id string) {
		fmt.Fprintf(&out, "%s%s:\n%s  - id: %s\n", indent, key, indent, scalar(id))
		indent += "    "
	}
	set := func(key, value string) {
		value = cmp.Or(value, d.detected[key])
		if value != "" {
			fmt.Fprintf(&out, "%s%s: %s\n", indent, key, scalar(value))
		}
	}
	if d.path != "" {
		list("datasources", d.DataSource)
		set("type", d.Type)
		set("path", d.path)
		set("records", d.Records)
		set("x", d.X)
		set("y", d.Y)
		set("wkt", d.WKT)
		set("delimiter", d.Delimiter)
		set("encoding", d.Encoding)
		set("hiddenRows", d.HiddenRows)
		set("range", d.Range)
		set("fileColumn", d.FileColumn)
		out.WriteByte('\n')
		indent = ""
	}
	list("services", d.Service)
	list("layers", d.ID)
	set("title", d.Title)
	set("description", d.description)
	if d.Private {
		set("access", "private")
	}
	set("license", d.License)
	set("attribution", d.Attribution)
	set("datasource", d.DataSource)
	set("table", d.Table)
	set("geometryColumn", d.GeometryColumn)
	set("geometryType", d.geometryType)
	if d.SRID != 0 {
		fmt.Fprintf(&out, "%ssrid: %d\n", indent, d.SRID)
	}
	set("idColumn", d.IDColumn)
	if len(d.properties) > 0 {
		fmt.Fprintf(&out, "%[1]s# Readers get the ids and these columns. When the columns change: honua layer add --update %[2]s\n%[1]sproperties:\n", indent, d.ID)
	}
	for _, p := range d.properties {
		fmt.Fprintf(&out, "%s  - %s\n", indent, yamlProperty(p))
	}
	return out.Bytes()
}

// columnOption is a key of a property, with its value.
type columnOption struct{ key, value string }

// dateOptions returns the keys that say how the dates of a column are written, also those that are empty.
func dateOptions(p model.Property) []columnOption {
	return []columnOption{{"epoch", p.Epoch}, {"format", p.Format}, {"timeZone", p.TimeZone}}
}

func yamlProperty(p model.Property) string {
	var members strings.Builder
	members.WriteString("name: " + scalar(p.Name) + ", type: " + p.Type)
	for _, option := range dateOptions(p) {
		if option.value != "" {
			members.WriteString(", " + option.key + ": " + scalar(option.value))
		}
	}
	if p.Description != "" {
		members.WriteString(", description: " + scalar(p.Description))
	}
	return "{ " + members.String() + " }"
}

var (
	plainText = lazyregexp.New(`^[\pL/]([\pL\pN_./ -]*[\pL\pN_])?$`)
	keyword   = lazyregexp.New(`(?i)^(null|true|false|yes|no|on|off|y|n)$`)
)

// scalar writes a text so that every version of YAML reads it as that text. YAML has the escapes of Go.
func scalar(text string) string {
	if plainText().MatchString(text) && !keyword().MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}
