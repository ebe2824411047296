package config

import "strings"

// Schema returns a JSON Schema for a node's appsettings.json, for editors. It has the keys that Reference lists.
func Schema() map[string]any {
	root := map[string]any{"type": "object", "properties": map[string]any{}}
	for _, e := range Reference() {
		at := root
		parts := strings.Split(e.Key, ".")
		for _, part := range parts[:len(parts)-1] {
			at = inside(at, part)
		}
		leaf := schemaOf(e.Type)
		leaf["description"] = e.Text
		if last := parts[len(parts)-1]; strings.HasPrefix(last, "<") {
			at["additionalProperties"] = leaf
		} else {
			at["properties"].(map[string]any)[last] = leaf
		}
	}
	return root
}

// inside returns the schema of a section in another one. If operators choose the section's name, the schema applies to
// all names.
func inside(at map[string]any, section string) map[string]any {
	chosen := strings.HasPrefix(section, "<")
	if !chosen {
		if known, ok := at["properties"].(map[string]any)[section].(map[string]any); ok {
			return known
		}
	} else if known, ok := at["additionalProperties"].(map[string]any); ok {
		return known
	}
	made := map[string]any{"type": "object", "properties": map[string]any{}}
	if chosen {
		at["additionalProperties"] = made
	} else {
		at["properties"].(map[string]any)[section] = made
	}
	return made
}

// schemaOf returns the schema of a kind of value, by its name in the reference. Numbers and booleans may also be texts,
// as in environment variables.
func schemaOf(kind string) map[string]any {
	if element, is := strings.CutPrefix(kind, "list of "); is {
		return map[string]any{"type": "array", "items": schemaOf(element)}
	}
	if words, is := strings.CutPrefix(kind, "one of "); is {
		return map[string]any{"enum": strings.Split(words, ", ")}
	}
	switch kind {
	case integerName:
		return map[string]any{"type": []string{"integer", "string"}}
	case flag().name:
		return map[string]any{"type": []string{"boolean", "string"}}
	default:
		return map[string]any{"type": "string"}
	}
}
