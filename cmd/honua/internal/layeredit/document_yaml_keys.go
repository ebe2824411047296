package layeredit

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// find returns the mapping of a layer or data source, and the service that has it, which may be nil.
func (d *yamlDocument) find(list, id string) (mapping, service *yaml.Node, err error) {
	root := d.tree.Content[0]
	owners := []*yaml.Node{root}
	if list == layerList {
		owners = append(owners, yamlMember(root, "services").Content...)
	}
	for _, owner := range owners {
		for _, item := range yamlMember(owner, list).Content {
			if yamlMember(item, "id").Value != id || item.Anchor != "" {
				continue
			}
			if owner == root {
				return item, nil, nil
			}
			return item, owner, nil
		}
	}
	return nil, nil, errNotEditable
}

func (d *yamlDocument) set(list, id, key, value string) ([]byte, error) {
	mapping, _, err := d.find(list, id)
	if err != nil {
		return nil, err
	}
	text, err := d.setMember(mapping, key, value)
	if list == layerList && key == "id" { // the comment that Add writes names the layer
		text = bytes.Replace(text, []byte("--update "+id+"\n"), []byte("--update "+value+"\n"), 1)
	}
	return text, err
}

func (d *yamlDocument) setMember(mapping *yaml.Node, key, value string) ([]byte, error) {
	old := yamlMember(mapping, key)
	if isShared(old) || (value == "" && yamlMember(mapping, "<<").Kind != 0) {
		return nil, errNotEditable
	}
	at := slices.Index(mapping.Content, old)
	text := scalarOf(key, value)
	var parsed yaml.Node
	if err := yaml.Unmarshal([]byte(text), &parsed); err != nil {
		return nil, err
	}
	switch {
	case value == "" && at < 0:
		return nil, nil
	case value == "":
		d.change(old.Line, func(string) string { return "" })
		mapping.Content = slices.Delete(mapping.Content, at-1, at+1)
	case at >= 0:
		d.change(old.Line, func(line string) string {
			return textBefore(line, old) + strings.TrimRight(text+" "+old.LineComment, " ") + "\n"
		})
		parsed.Content[0].LineComment = old.LineComment
		mapping.Content[at] = parsed.Content[0]
	default:
		last := 1 // the new key follows the simple ones at the beginning, and so stands before a list of columns
		for last+2 < len(mapping.Content) && mapping.Content[last+2].Kind == yaml.ScalarNode {
			last += 2
		}
		d.change(lastLine(mapping.Content[last]), func(line string) string {
			return line + strings.Repeat(" ", mapping.Column-1) + key + ": " + text + "\n"
		})
		mapping.Content = slices.Insert(mapping.Content, last+1, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, parsed.Content[0])
	}
	return d.text()
}

func (d *yamlDocument) move(id, to string) ([]byte, error) {
	layer, service, err := d.find(layerList, id)
	if err != nil || service == nil || service.Anchor != "" {
		return nil, errNotEditable
	}
	services := yamlMember(d.tree.Content[0], "services")
	layers := yamlMember(service, layerList)
	at := slices.IndexFunc(services.Content, func(n *yaml.Node) bool { return strings.EqualFold(yamlMember(n, "id").Value, to) })
	onlyWrapsLayer := len(layers.Content) == 1 && len(service.Content) == 4
	if at < 0 && onlyWrapsLayer {
		return d.setMember(service, "id", to)
	}
	if at < 0 {
		var parsed yaml.Node
		if err := yaml.Unmarshal([]byte("id: "+scalar(to)+"\ntitle: "+scalar(titleOf(to))+"\nlayers: []"), &parsed); err != nil {
			return nil, err
		}
		at = len(services.Content)
		services.Content = append(services.Content, parsed.Content[0])
	}
	target := yamlMember(services.Content[at], layerList)
	if target.Kind != yaml.SequenceNode || target.Anchor != "" || layers.Anchor != "" {
		return nil, errNotEditable
	}
	layers.Content = slices.DeleteFunc(layers.Content, func(n *yaml.Node) bool { return n == layer })
	target.Content = append(target.Content, layer)
	target.Style = 0
	return d.text()
}

func (d *yamlDocument) remove(list, id string) ([]byte, error) {
	entry, service, err := d.find(list, id)
	if err != nil || hasAnchor(entry) {
		return nil, errNotEditable
	}
	owner := cmp.Or(service, d.tree.Content[0])
	entries := yamlMember(owner, list)
	entries.Content = slices.DeleteFunc(entries.Content, func(n *yaml.Node) bool { return n == entry })
	for number := entry.Line; number <= lastLine(entry); number++ {
		d.change(number, func(string) string { return "" })
	}
	if len(entries.Content) == 0 {
		key := owner.Content[slices.Index(owner.Content, entries)-1]
		d.change(key.Line, func(line string) string { return strings.Replace(line, ":", ": []", 1) })
	}
	return d.text()
}

// hasAnchor reports whether other entries may refer to a part of a node.
func hasAnchor(n *yaml.Node) bool { return n.Anchor != "" || slices.ContainsFunc(n.Content, hasAnchor) }
