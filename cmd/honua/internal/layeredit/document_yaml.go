package layeredit

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// yamlDocument makes each change twice: in the tree, and in the lines. The lines keep the layout, and are taken if they mean the
// same as the tree. Otherwise the tree is written anew, which keeps the comments.
type yamlDocument struct {
	tree  yaml.Node
	lines []string // each with its end; an edit may make one empty, or add further lines to it
}

func parseYAML(text []byte) (document, error) {
	d := &yamlDocument{lines: strings.SplitAfter(strings.TrimSuffix(string(text), "\n")+"\n", "\n")}
	return d, yaml.Unmarshal(text, &d.tree)
}

func (d *yamlDocument) include(pattern string) ([]byte, error) {
	root := d.tree.Content[0]
	if slices.ContainsFunc(yamlMember(root, "include").Content, func(n *yaml.Node) bool { return n.Value == pattern }) {
		return nil, nil
	}
	if err := d.extend(root, "include", []string{scalar(pattern)}); err != nil {
		return nil, err
	}
	return d.text()
}

func (d *yamlDocument) editColumns(id string, edit columnEdit) ([]byte, error) {
	layer, _, err := d.find(layerList, id)
	if err != nil {
		return nil, err
	}
	key := "properties"
	if yamlMember(layer, "fields").Kind != 0 {
		key = "fields"
	}
	var added []string
	for _, p := range edit.added {
		added = append(added, yamlProperty(p))
	}
	if err := d.extend(layer, key, added); err != nil {
		return nil, err
	}
	list := yamlMember(layer, key)
	list.Content = slices.DeleteFunc(list.Content, func(item *yaml.Node) bool {
		name := yamlMember(item, "name").Value
		kind := edit.retyped[name]
		node := yamlMember(item, "type", "dataType")
		if kind != "" {
			d.replaceScalar(node, kind)
		}
		for number := item.Line; edit.removed[name] && number <= lastLine(item); number++ {
			d.change(number, func(line string) string { return line[strings.IndexByte(line, '\n')+1:] })
		}
		return edit.removed[name]
	})
	return d.text()
}

// extend adds items to a list of a mapping, and makes the list if it is missing.
func (d *yamlDocument) extend(mapping *yaml.Node, key string, items []string) error {
	list := yamlMember(mapping, key)
	after := lastLine(list)
	head := ""
	dash := strings.Repeat(" ", max(list.Column-1, 0)) + "- "
	switch {
	case isShared(list), list.Kind == 0 && yamlMember(mapping, "<<").Kind != 0:
		return errNotEditable
	case list.Kind == 0:
		indent := strings.Repeat(" ", mapping.Column-1)
		after = lastLine(mapping)
		head = indent + key + ":\n"
		dash = indent + "  - "
		mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, list)
	case list.Kind != yaml.SequenceNode && list.Tag != "!!null":
		return errNotEditable
	}
	list.Kind = yaml.SequenceNode
	list.Tag = ""
	list.Value = ""
	for _, item := range items {
		var parsed yaml.Node
		if err := yaml.Unmarshal([]byte(item), &parsed); err != nil {
			return err
		}
		list.Content = append(list.Content, parsed.Content[0])
		head = head + dash + item + "\n"
	}
	d.change(after, func(line string) string { return line + head })
	return nil
}

func (d *yamlDocument) change(number int, edit func(line string) string) {
	if number >= 1 && number <= len(d.lines) { // YAML knows more line breaks than LF
		d.lines[number-1] = edit(d.lines[number-1])
	}
}

func (d *yamlDocument) text() ([]byte, error) {
	var want, got any
	if err := d.tree.Decode(&want); err != nil {
		return nil, err
	}
	if text := []byte(strings.Join(d.lines, "")); yaml.Unmarshal(text, &got) == nil && reflect.DeepEqual(got, want) {
		return text, nil
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	err := errors.Join(encoder.Encode(&d.tree), encoder.Close())
	return out.Bytes(), err
}

// yamlMember returns the value of the first of the keys that a mapping has, in any case, or an empty node.
func yamlMember(mapping *yaml.Node, keys ...string) *yaml.Node {
	for _, key := range keys {
		for i := 0; mapping.Kind == yaml.MappingNode && i < len(mapping.Content); i += 2 {
			if strings.EqualFold(mapping.Content[i].Value, key) {
				return mapping.Content[i+1]
			}
		}
	}
	return &yaml.Node{}
}

// isShared reports whether a change of a node could change other layers too.
func isShared(n *yaml.Node) bool {
	return n.Anchor != "" || n.Kind == yaml.AliasNode || slices.ContainsFunc(n.Content, isShared)
}

func lastLine(n *yaml.Node) int {
	if len(n.Content) == 0 {
		return n.Line
	}
	return lastLine(n.Content[len(n.Content)-1])
}
