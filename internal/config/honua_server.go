package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// find returns the value at a path, or nil.
func (n *node) find(path ...string) *node {
	for _, name := range path {
		child := n.child(name)
		if child == nil {
			return nil
		}
		n = child.value
	}
	return n
}

// enforcedAt returns where the settings of a Honua.Server set honua.authentication.enforce to true, or "". As in .NET,
// variables override the file of the environment, which overrides the appsettings.json beside it.
func enforcedAt(path string, environ []string) string {
	base := filepath.Join(filepath.Dir(path), "appsettings.json")
	files := []string{path, base}
	if filepath.Clean(path) == base {
		files[0] = filepath.Join(filepath.Dir(path), "appsettings.Production.json")
	}
	variables := &node{kind: object}
	overlay(variables, environ, []string{"honua"})
	roots := []*node{variables}
	for _, file := range files {
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > MaxFileBytes {
			continue
		}
		data, _ := os.ReadFile(file) // what cannot be read says nothing
		// Only ASCII matters here, so UTF-16 and code pages, which .NET reads, need no decoder.
		root, _ := readTree(file, slices.DeleteFunc(data, func(b byte) bool { return b == 0 || b >= 0x80 }))
		roots = append(roots, root)
	}
	for _, root := range roots {
		if enforce := root.find("honua", "authentication", "enforce"); enforce != nil {
			if strings.EqualFold(strings.TrimSpace(enforce.value), "true") {
				return enforce.source
			}
			return ""
		}
	}
	return ""
}

// misplacedAccess refuses Ogc.Access in the settings of a node, where it would hide nothing.
func misplacedAccess(root *node, environ []string) Problems {
	variables := &node{kind: object}
	overlay(variables, environ, []string{"Ogc"})
	for _, tree := range []*node{root, variables} {
		if access := tree.find("Ogc", "Access"); access != nil {
			return Problems{{Source: access.source, Key: "Ogc.Access", Message: "belongs in the repository, in environments/<name>/appsettings.json"}}
		}
	}
	return nil
}
