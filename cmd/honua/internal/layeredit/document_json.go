package layeredit

import (
	"bytes"
	"slices"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/honua-io/honua-gitops/internal/syntax/jsonc"
)

// jsonDocument keeps all comments and blanks.
type jsonDocument struct{ root hujson.Value }

func parseJSON(text []byte) (document, error) {
	root, err := jsonc.Parse(append(text, '\n')) // a comment in the last line needs its end
	root.AfterExtra = bytes.TrimSuffix(root.AfterExtra, []byte("\n"))
	return &jsonDocument{root}, err
}

func (d *jsonDocument) include(pattern string) ([]byte, error) {
	list := jsonList(&d.root, "include")
	if list == nil {
		return nil, errNotEditable
	}
	if slices.ContainsFunc(list.Elements, func(v hujson.Value) bool { return jsonText(&v) == pattern }) {
		return nil, nil
	}
	appendElement(list, hujson.String(pattern))
	return d.root.Pack(), nil
}

func (d *jsonDocument) editColumns(id string, edit columnEdit) ([]byte, error) {
	layers, at, err := d.find(layerList, id)
	if err != nil {
		return nil, err
	}
	list := jsonList(&layers.Elements[at], "properties", "fields")
	for _, p := range edit.added {
		var options strings.Builder
		for _, option := range dateOptions(p) {
			if option.value != "" {
				options.WriteString(`, "` + option.key + `": ` + string(hujson.String(option.value)))
			}
		}
		appendElement(list, hujson.Literal(`{ "name": `+string(hujson.String(p.Name))+`, "type": "`+p.Type+`"`+options.String()+` }`))
	}
	for i, v := range slices.Backward(list.Elements) {
		name := jsonText(jsonMember(&v, "name"))
		if kind := edit.retyped[name]; kind != "" {
			jsonMember(&v, "type", "dataType").Value = hujson.String(kind)
		}
		if edit.removed[name] {
			removeElement(list, i)
		}
	}
	return d.root.Pack(), nil
}

// jsonMember returns the member with the first of the names that an object has, in any case, or nil.
func jsonMember(v *hujson.Value, names ...string) *hujson.Value {
	object, ok := v.Value.(*hujson.Object)
	for _, name := range names {
		for i := 0; ok && i < len(object.Members); i++ {
			if strings.EqualFold(jsonText(&object.Members[i].Name), name) {
				return &object.Members[i].Value
			}
		}
	}
	return nil
}

func jsonText(v *hujson.Value) string {
	if v == nil || v.Value.Kind() != '"' {
		return ""
	}
	return v.Value.(hujson.Literal).String()
}

func jsonElements(object *hujson.Value, name string) []hujson.Value {
	if v := jsonMember(object, name); v != nil && v.Value.Kind() == '[' {
		return v.Value.(*hujson.Array).Elements
	}
	return nil
}

// jsonList returns a list of an object that has members, and makes it if it is missing. It returns nil for another value.
func jsonList(v *hujson.Value, names ...string) *hujson.Array {
	member := jsonMember(v, names...)
	if member == nil {
		object := v.Value.(*hujson.Object)
		name := hujson.Value{BeforeExtra: indentOf(object.Members[0].Name.BeforeExtra), Value: hujson.String(names[0])}
		object.Members = slices.Insert(object.Members, 0, hujson.ObjectMember{Name: name, Value: hujson.Value{BeforeExtra: hujson.Extra(" ")}})
		member = &object.Members[0].Value
	}
	if member.Value == nil || member.Value.Kind() == 'n' {
		member.Value = &hujson.Array{}
	}
	list, _ := member.Value.(*hujson.Array)
	return list
}

// indentOf returns what stands before a value without its comments: a new line with its indentation, or a blank.
func indentOf(before hujson.Extra) hujson.Extra {
	if at := bytes.LastIndexByte(before, '\n'); at >= 0 {
		return slices.Clone(before[at : len(before)-len(bytes.TrimLeft(before[at:], "\n \t"))])
	}
	return hujson.Extra(" ")
}

// splitComments returns the comments between two values that end a line, and the rest from the last line break on.
func splitComments(between hujson.Extra) (comments, rest hujson.Extra) {
	end := len(bytes.TrimRight(between, " \t\n"))
	if !bytes.Contains(between[end:], []byte("\n")) {
		return nil, between
	}
	return between[:end], between[end:]
}

// appendElement adds a value after the comment of the last one.
func appendElement(list *hujson.Array, value hujson.Literal) {
	element := hujson.Value{Value: value}
	if n := len(list.Elements); n > 0 {
		element.BeforeExtra = indentOf(list.Elements[n-1].BeforeExtra)
		if element.BeforeExtra[0] == '\n' {
			comments, rest := splitComments(list.AfterExtra)
			element.BeforeExtra = slices.Concat(comments, element.BeforeExtra)
			list.AfterExtra = rest
		}
	}
	list.Elements = append(list.Elements, element)
}

// removeElement keeps the comments before a value, which may belong to the previous one.
func removeElement(list *hujson.Array, i int) {
	next := &list.AfterExtra
	if i+1 < len(list.Elements) {
		next = &list.Elements[i+1].BeforeExtra
	}
	before := list.Elements[i].BeforeExtra
	if bytes.HasPrefix(*next, []byte("\n")) {
		before = bytes.TrimRight(before, " \t\n")
	}
	*next = slices.Concat(before, bytes.TrimLeft(*next, " "))
	list.Elements = slices.Delete(list.Elements, i, i+1)
	if i > 0 && i == len(list.Elements) { // blanks after the last value would keep its comma
		last := &list.Elements[i-1]
		list.AfterExtra = slices.Concat(last.AfterExtra, list.AfterExtra)
		last.AfterExtra = nil
	}
}
