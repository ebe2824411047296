package layeredit

import (
	"slices"
	"strings"

	"github.com/tailscale/hujson"
)

// find returns the list that has a layer or data source, and its position there.
func (d *jsonDocument) find(list, id string) (*hujson.Array, int, error) {
	owners := []hujson.Value{d.root}
	if list == layerList {
		owners = append(owners, jsonElements(&d.root, "services")...)
	}
	for _, owner := range owners {
		at := slices.IndexFunc(jsonElements(&owner, list), func(v hujson.Value) bool { return jsonText(jsonMember(&v, "id")) == id })
		if at >= 0 {
			return jsonList(&owner, list), at, nil
		}
	}
	return nil, 0, errNotEditable
}

func (d *jsonDocument) set(list, id, key, value string) ([]byte, error) {
	elements, at, err := d.find(list, id)
	if err != nil {
		return nil, err
	}
	return d.setMember(elements.Elements[at].Value.(*hujson.Object), key, value), nil
}

// setMember sets a key of a JSON object to the given value, or removes the key if the value is empty. It returns the
// document's new text, or nil if there was no key to remove.
func (d *jsonDocument) setMember(object *hujson.Object, key, value string) []byte {
	literal := hujson.String(value)
	if key == "srid" {
		literal = hujson.Literal(value)
	}
	at := slices.IndexFunc(object.Members, func(m hujson.ObjectMember) bool { return strings.EqualFold(jsonText(&m.Name), key) })
	switch {
	case value == "" && at < 0:
		return nil
	case value == "":
		removeMember(object, at)
	case at >= 0:
		object.Members[at].Value.Value = literal
	default:
		last := len(object.Members) - 1 // a new last member would take the comment and the comma of this one
		name := hujson.Value{BeforeExtra: object.Members[last].Name.BeforeExtra, Value: hujson.String(key)}
		object.Members[last].Name.BeforeExtra = indentOf(name.BeforeExtra)
		object.Members = slices.Insert(object.Members, last, hujson.ObjectMember{Name: name, Value: hujson.Value{BeforeExtra: hujson.Extra(" "), Value: literal}})
	}
	return d.root.Pack()
}

// removeMember keeps the comments before a member, which may belong to the previous one.
func removeMember(object *hujson.Object, i int) {
	next := &object.AfterExtra
	if i+1 < len(object.Members) {
		next = &object.Members[i+1].Name.BeforeExtra
	}
	if comments, _ := splitComments(object.Members[i].Name.BeforeExtra); len(comments) > 0 {
		*next = slices.Concat(comments, []byte("\n"), []byte(strings.TrimPrefix(string(*next), "\n")))
	}
	object.Members = slices.Delete(object.Members, i, i+1)
}

func (d *jsonDocument) move(id, to string) ([]byte, error) {
	layers, at, err := d.find(layerList, id)
	services := jsonList(&d.root, "services")
	if err != nil || services == nil {
		return nil, errNotEditable
	}
	layer := layers.Elements[at]
	layer.BeforeExtra = nil
	layer.AfterExtra = nil
	text := hujson.Literal(layer.Pack())
	removeElement(layers, at)
	at = slices.IndexFunc(services.Elements, func(v hujson.Value) bool { return strings.EqualFold(jsonText(jsonMember(&v, "id")), to) })
	if at < 0 {
		appendElement(services, hujson.Literal(`{ "id": `+string(hujson.String(to))+`, "title": `+string(hujson.String(titleOf(to)))+`, "layers": [`+string(text)+`] }`))
		return d.root.Pack(), nil
	}
	target := jsonList(&services.Elements[at], layerList)
	if target == nil {
		return nil, errNotEditable
	}
	appendElement(target, text)
	return d.root.Pack(), nil
}

func (d *jsonDocument) remove(list, id string) ([]byte, error) {
	elements, at, err := d.find(list, id)
	if err != nil {
		return nil, err
	}
	removeElement(elements, at)
	return d.root.Pack(), nil
}
