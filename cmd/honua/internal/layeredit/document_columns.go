package layeredit

import (
	"slices"
	"strings"

	"github.com/tailscale/hujson"
	"go.yaml.in/yaml/v3"
)

// This file edits the places in a layer's definition that refer to a column, and individual keys of a column's entry.

// columnReference locates a place in a layer's definition that refers to columns by name. In `path`, * is a wildcard
// that matches every key of an object, or every element of an array.
type columnReference struct {
	path []string
	// inKeys means that the column names are the keys of the object at `path`. Otherwise they are the value at `path`.
	inKeys bool
	// isOptional means that the layer is valid without this reference, so it is deleted when its column is removed.
	isOptional bool
}

// columnReferences lists the places to update when a column is renamed. It omits filters and check conditions, which are
// CQL2 text. It also omits idColumn, which prepareUpdate renames separately.
func columnReferences() []columnReference {
	return []columnReference{
		{path: []string{"properties", "*", "name"}},
		{path: []string{"fields", "*", "name"}},
		{path: []string{"translations", "*", "properties"}, inKeys: true, isOptional: true},
		{path: []string{"changeLimits", "columns"}, inKeys: true, isOptional: true},
		{path: []string{"time", "*"}},
		{path: []string{"storage", "temporalColumn"}},
		{path: []string{"checks", "*", "unique", "*"}},
		{path: []string{"checks", "*", "fresh", "column"}},
	}
}

func (d *jsonDocument) renameColumn(layer, from, to string) ([]byte, error) {
	layers, at, err := d.find(layerList, layer)
	if err != nil {
		return nil, err
	}
	for _, reference := range columnReferences() {
		for _, v := range jsonAt(&layers.Elements[at], reference.path) {
			object, isObject := v.Value.(*hujson.Object)
			if !reference.inKeys && to != "" && jsonText(v) == from {
				v.Value = hujson.String(to)
			}
			if !reference.inKeys || !isObject {
				continue
			}
			member := slices.IndexFunc(object.Members, func(m hujson.ObjectMember) bool { return jsonText(&m.Name) == from })
			if member >= 0 && to != "" {
				object.Members[member].Name.Value = hujson.String(to)
			} else if member >= 0 && reference.isOptional {
				removeMember(object, member)
			}
		}
	}
	return d.root.Pack(), nil
}

// jsonAt returns the values below v that match `path`, which has the syntax of columnReference.path.
func jsonAt(v *hujson.Value, path []string) (found []*hujson.Value) {
	if v == nil {
		return nil
	}
	if len(path) == 0 {
		return []*hujson.Value{v}
	}
	if path[0] != "*" {
		return jsonAt(jsonMember(v, path[0]), path[1:])
	}
	switch container := v.Value.(type) {
	case *hujson.Object:
		for i := range container.Members {
			found = append(found, jsonAt(&container.Members[i].Value, path[1:])...)
		}
	case *hujson.Array:
		for i := range container.Elements {
			found = append(found, jsonAt(&container.Elements[i], path[1:])...)
		}
	}
	return found
}

func (d *jsonDocument) setInColumn(layer, column, key, value string) ([]byte, error) {
	layers, at, err := d.find(layerList, layer)
	if err != nil {
		return nil, err
	}
	for _, v := range jsonList(&layers.Elements[at], "properties", "fields").Elements {
		if jsonText(jsonMember(&v, "name")) == column {
			return d.setMember(v.Value.(*hujson.Object), key, value), nil
		}
	}
	return nil, errNotEditable
}

func (d *yamlDocument) renameColumn(layer, from, to string) ([]byte, error) {
	mapping, _, err := d.find(layerList, layer)
	if err != nil {
		return nil, err
	}
	var renamed []*yaml.Node
	for _, reference := range columnReferences() {
		for _, node := range yamlAt(mapping, reference.path) {
			name := node
			if reference.inKeys {
				name = yamlKey(node, from)
			}
			switch {
			case name == nil || name.Kind != yaml.ScalarNode || name.Value != from:
			case to != "":
				renamed = append(renamed, name)
			case reference.isOptional:
				d.removeKey(node, name)
			}
		}
	}
	// Replace from right to left, so that a replacement does not shift the positions of the remaining nodes on its line.
	slices.SortFunc(renamed, func(a, b *yaml.Node) int { return b.Column - a.Column })
	for _, node := range renamed {
		d.replaceScalar(node, to)
	}
	return d.text()
}

// yamlAt returns the nodes below `node` that match `path`, which has the syntax of columnReference.path.
func yamlAt(node *yaml.Node, path []string) (found []*yaml.Node) {
	if len(path) == 0 {
		return []*yaml.Node{node}
	}
	if path[0] != "*" {
		return yamlAt(yamlMember(node, path[0]), path[1:])
	}
	for i, child := range node.Content {
		if isKey := node.Kind == yaml.MappingNode && i%2 == 0; !isKey {
			found = append(found, yamlAt(child, path[1:])...)
		}
	}
	return found
}

// yamlKey returns the node of the key in a YAML mapping that equals `text` (case-sensitive), or nil.
func yamlKey(mapping *yaml.Node, text string) *yaml.Node {
	for i := 0; mapping.Kind == yaml.MappingNode && i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == text {
			return mapping.Content[i]
		}
	}
	return nil
}

func (d *yamlDocument) removeKey(mapping, key *yaml.Node) {
	at := slices.Index(mapping.Content, key)
	for number := key.Line; number <= lastLine(mapping.Content[at+1]); number++ {
		d.change(number, func(string) string { return "" })
	}
	mapping.Content = slices.Delete(mapping.Content, at, at+2)
}

func (d *yamlDocument) replaceScalar(node *yaml.Node, value string) {
	written := node.Value
	switch node.Style {
	case yaml.DoubleQuotedStyle:
		written = `"` + written + `"`
	case yaml.SingleQuotedStyle:
		written = `'` + written + `'`
	}
	d.change(node.Line, func(line string) string {
		before := textBefore(line, node)
		return before + strings.Replace(line[len(before):], written, scalar(value), 1)
	})
	node.Value = value
	node.Tag = "!!str"
}

// textBefore returns the part of a line that precedes the given node.
func textBefore(line string, node *yaml.Node) string {
	characters := []rune(line)
	return string(characters[:min(node.Column-1, len(characters))])
}

func (d *yamlDocument) setInColumn(layer, column, key, value string) ([]byte, error) {
	mapping, _, err := d.find(layerList, layer)
	if err != nil {
		return nil, err
	}
	items := yamlMember(mapping, "properties", "fields").Content
	at := slices.IndexFunc(items, func(item *yaml.Node) bool { return yamlMember(item, "name").Value == column })
	if at < 0 {
		return nil, errNotEditable
	}
	if item := items[at]; item.Style == yaml.FlowStyle {
		return d.setInFlow(item, key, value)
	}
	return d.setMember(items[at], key, value)
}

// setInFlow sets or removes a key of a column entry that is written in YAML flow style, such as
// { name: built, type: date }. It inserts a new key after the entry's "type" key.
func (d *yamlDocument) setInFlow(mapping *yaml.Node, key, value string) ([]byte, error) {
	old := yamlMember(mapping, key)
	kind := yamlMember(mapping, "type", "dataType")
	at := slices.Index(mapping.Content, old)
	switch {
	case at < 0 && value == "":
		return nil, nil
	case at < 0:
		d.change(kind.Line, func(line string) string {
			before := textBefore(line, kind) + kind.Value
			return before + ", " + key + ": " + scalar(value) + strings.TrimPrefix(line, before)
		})
		members := []*yaml.Node{{Kind: yaml.ScalarNode, Value: key}, {Kind: yaml.ScalarNode, Value: value}}
		mapping.Content = slices.Insert(mapping.Content, slices.Index(mapping.Content, kind)+1, members...)
	case value == "":
		d.change(old.Line, func(line string) string { return strings.Replace(line, ", "+key+": "+old.Value, "", 1) })
		mapping.Content = slices.Delete(mapping.Content, at-1, at+1)
	default:
		d.replaceScalar(old, value)
	}
	return d.text()
}
