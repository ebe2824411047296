package nodearchive

import (
	"errors"
	"maps"
	"reflect"
	"slices"
)

// Installed describes a node that an archive updates.
type Installed struct {
	// Node has its present host, port and role.
	Node Node
	// Settings is its settings file.
	Settings []byte
	// Shared is the settings.json that it last received, or an empty object if that is unknown.
	Shared []byte
}

// UpdateSettings returns an installed node's next settings file, and the keys that change. The cluster directory decides
// the node's host, its peers, and each key that settings.json has or had. Other keys keep the machine's values.
func (a *Archive) UpdateSettings(layout Layout, installed Installed) (content []byte, changed []string, err error) {
	before, beforeErr := parseSettings(installed.Settings)
	previous, previousErr := parseSettings(installed.Shared)
	shared, sharedErr := parseSettings(a.Files[SharedSettings])
	if err := errors.Join(beforeErr, previousErr, sharedErr); err != nil {
		return nil, nil, err
	}
	// settings.json may be a copy of another node's file.
	remove(previous, a.identity(layout))
	remove(shared, a.identity(layout))

	local, _ := parseSettings(installed.Settings) // a second copy
	remove(local, previous)
	if reflect.DeepEqual(local["Ui"], installed.Node.defaultConsole()) {
		delete(local, "Ui") // encode adds it again if it is still needed
	}
	settings := a.defaults(layout)
	merge(settings, local)
	merge(settings, shared)
	merge(settings, Section{"Cluster": Section{"Join": a.Join}})
	if a.Node.Host != installed.Node.Host || a.Node.Port != installed.Node.Port {
		merge(settings, a.Node.addresses())
	}
	content, err = a.encode(settings)
	if err != nil {
		return nil, nil, err
	}
	after, err := parseSettings(content)
	return content, changedKeys("", before, after), err
}

// remove deletes the keys that another section has, and the sections that this leaves empty.
func remove(from, keys Section) {
	for key, value := range keys {
		key = spelling(from, key)
		existing, wasSection := from[key].(Section)
		section, isSection := value.(Section)
		if wasSection && isSection {
			remove(existing, section)
		}
		if !isSection || len(existing) == 0 {
			delete(from, key)
		}
	}
}

func changedKeys(prefix string, before, after Section) (changed []string) {
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		old, wasSection := before[key].(Section)
		next, isSection := after[key].(Section)
		if wasSection && isSection {
			changed = append(changed, changedKeys(prefix+key+".", old, next)...)
		} else if !reflect.DeepEqual(before[key], after[key]) {
			changed = append(changed, prefix+key)
		}
	}
	return changed
}
