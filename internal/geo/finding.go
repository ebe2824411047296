package geo

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Finding is one difference between a layer's definition and the live source.
type Finding struct {
	Field   string // field of the layer, such as geometryType or properties[2].type; empty for the layer as a whole
	Message string // what was found and what was expected
	Code    string // one of the Code constants
	Warning bool   // it is shown, but does not prevent anything
	// Redacted must be set if Message quotes values, ids or positions of features. It says the same without them.
	Redacted string
	// Topic and Count are as in model.Problem: Topic distinguishes warnings that have the same Code and Field, and Count
	// is the number of occurrences. A plan uses them to find the warnings that are new or worse since the previous
	// deployment. Always set Topic in a warning about a data file, or every plan will report that warning as new.
	Topic string `json:",omitempty"`
	Count int    `json:",omitempty"`
}

// Codes of the problems that live checks find.
const (
	CodeSourceType        = "source_type"        // no driver exists for the data source's type
	CodeConnectionString  = "connection_string"  // the connection string cannot be understood, or a placeholder has no value on this node
	CodeSourceUnavailable = "source_unavailable" // the source cannot be reached or read
	CodeTable             = "source_table"       // the table does not exist
	CodeGeometry          = "source_geometry"    // the geometry column or the geometry type differs
	CodeSRID              = "source_srid"        // the coordinate reference system differs
	CodeID                = "source_id"          // the id column is missing or not unique
	CodeProperty          = "source_property"    // a declared property is missing or has another type
	CodeFeature           = "source_feature"     // some features are shown without their faulty part
	CodeData              = "source_data"        // something about a data file as a whole deserves a look
	CodeHidden            = "source_hidden"      // the source has columns that features cannot show
	CodeOrder             = "source_order"       // pages cannot continue from a feature, because the layer has no unique key
	CodeFilter            = "source_filter"      // the layer's own filter does not fit its properties
)

// UpdateCommand is advice in a message that several layers share. ForLayer fills in the id of the layer.
const UpdateCommand = "`honua layer add --update LAYER`"

// ForLayer returns a message whose UpdateCommand names a layer.
func ForLayer(message, id string) string {
	return strings.ReplaceAll(message, UpdateCommand, strings.Replace(UpdateCommand, "LAYER", id, 1))
}

// Redact returns the finding without the values, ids and positions of features that it quotes. Everything that a cluster
// stores or sends goes through it; only local commands, whose user can read the data, show them.
func Redact(f Finding) Finding {
	if f.Redacted != "" {
		f.Message = f.Redacted
		f.Redacted = ""
	}
	return f
}

// Problem reports a finding about a layer of a model, in the words and at the position that a strict build uses.
func (f Finding) Problem(model *model.Model, definition *model.Layer) model.Problem {
	var service, layer int
	for s := range model.Services {
		for l := range model.Services[s].Layers {
			if &model.Services[s].Layers[l] == definition {
				service = s
				layer = l
			}
		}
	}
	return ProblemAt(Redact(f), definition, service, layer)
}

// ProblemAt reports a finding at the position of a layer's definition. service and layer are its indexes in the model.
func ProblemAt(f Finding, definition *model.Layer, service, layer int) model.Problem {
	field := definition.Field
	if field == "" {
		field = fmt.Sprintf("services[%d].layers[%d]", service, layer)
	}
	if f.Field != "" {
		field += "." + f.Field
	}
	severity := model.Error
	if f.Warning {
		severity = model.Warning
	}
	return model.Problem{
		Position: definition.Pos, Field: field, Code: f.Code, Severity: severity, Topic: f.Topic, Count: f.Count,
		Message: fmt.Sprintf("layer %q, data source %q: %s", definition.ID, definition.DataSource, ForLayer(f.Message, definition.ID)),
	}
}

// PublicID returns the finding that a layer's ids publish a column which its properties omit, or nothing.
func PublicID(layer *model.Layer, id model.IDColumn) []Finding {
	message := layer.PublicID(id)
	if message == "" {
		return nil
	}
	return []Finding{{Field: "idColumn", Code: model.CodePublicID, Warning: true, Topic: "public_id", Message: message}}
}
