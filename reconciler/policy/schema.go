package policy

import (
	"encoding/json"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// choices has the words that a key accepts, if there are only a few.
var choices = map[string][]string{
	"afterRollback": {Approve, Auto}, "forcePush": {Approve, Allow}, "minimumRiskLevelForApproval": {"Low", "Medium", "High", "Critical"},
}

// Schema describes a policy file for editors. It has the parser's keys, each with the type of its canonical form. Keys
// may begin with a capital letter too.
func Schema() catalog.Schema {
	example := Default("production")
	properties := catalog.Schema{}
	for _, k := range keys() {
		properties[k.name] = schemaOf(k.write(&example))
		if words := choices[k.name]; words != nil {
			properties[k.name] = catalog.Schema{"enum": words}
		}
	}
	capital := catalog.Schema{"^[A-Z]": catalog.Schema{}}
	environment := catalog.Schema{
		"type": []string{"object", "null"}, "properties": properties, "patternProperties": capital, "additionalProperties": false,
	}
	return catalog.Schema{
		"type": "object", "patternProperties": capital, "additionalProperties": false,
		"properties": catalog.Schema{"environments": catalog.Schema{"type": []string{"object", "null"}, "additionalProperties": environment}},
	}
}

// schemaOf returns the schema for the JSON type of a value. A value that the canonical form leaves out may have any
// type.
func schemaOf(value any) catalog.Schema {
	encoded, err := json.Marshal(value)
	if err != nil {
		return catalog.Schema{}
	}
	first := encoded[0]
	switch {
	case first == '"':
		return catalog.Schema{"type": "string"}
	case first == 't' || first == 'f':
		return catalog.Schema{"type": "boolean"}
	case first == '[':
		return catalog.Schema{"type": "array"}
	case first == '{':
		return catalog.Schema{"type": "object"}
	case first == 'n':
		return catalog.Schema{}
	default:
		return catalog.Schema{"type": "integer"}
	}
}
