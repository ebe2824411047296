package policy

import (
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/parser"
)

// choices has the words that a key accepts, if there are only a few.
var choices = map[string][]string{
	"afterRollback": {Approve, Auto}, "forcePush": {Approve, Allow}, "minimumRiskLevelForApproval": {"Low", "Medium", "High", "Critical"},
}

// Schema describes a policy file for editors. It has the parser's keys, each with the type of its canonical form. Keys
// may begin with a capital letter too.
func Schema() parser.Schema {
	example := Default("production")
	properties := parser.Schema{}
	for _, k := range keys() {
		properties[k.name] = schemaOf(k.write(&example))
		if words := choices[k.name]; words != nil {
			properties[k.name] = parser.Schema{"enum": words}
		}
	}
	capital := parser.Schema{"^[A-Z]": parser.Schema{}}
	environment := parser.Schema{
		"type": []string{"object", "null"}, "properties": properties, "patternProperties": capital, "additionalProperties": false,
	}
	return parser.Schema{
		"type": "object", "patternProperties": capital, "additionalProperties": false,
		"properties": parser.Schema{"environments": parser.Schema{"type": []string{"object", "null"}, "additionalProperties": environment}},
	}
}

// schemaOf returns the schema for the JSON type of a value. A value that the canonical form leaves out may have any
// type.
func schemaOf(value any) parser.Schema {
	encoded, err := json.Marshal(value)
	if err != nil {
		return parser.Schema{}
	}
	first := encoded[0]
	switch {
	case first == '"':
		return parser.Schema{"type": "string"}
	case first == 't' || first == 'f':
		return parser.Schema{"type": "boolean"}
	case first == '[':
		return parser.Schema{"type": "array"}
	case first == '{':
		return parser.Schema{"type": "object"}
	case first == 'n':
		return parser.Schema{}
	default:
		return parser.Schema{"type": "integer"}
	}
}
