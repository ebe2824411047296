package config

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/honua-io/honua-gitops/internal/syntax/jsonc"
)

// reader converts a file's bytes to nodes.
type reader struct {
	name     string
	newlines []int // offsets of the line breaks
	problems Problems
}

// readTree parses JSON with comments and trailing commas. The root is never nil.
func readTree(name string, data []byte) (*node, Problems) {
	r := &reader{name: name}
	empty := &node{kind: object, source: name}
	value, err := jsonc.ParseFile(data)
	if err != nil {
		return empty, Problems{{Source: name, Message: err.Error()}}
	}
	for i, b := range value.Pack() { // the decoded text
		if b == '\n' {
			r.newlines = append(r.newlines, i)
		}
	}
	root := r.node(value, "")
	if root.kind != object {
		return empty, Problems{{Source: name, Message: "must be one JSON object: { … }"}}
	}
	return root, r.problems
}

func (r *reader) source(offset int) string {
	line := sort.SearchInts(r.newlines, offset)
	start := 0
	if line > 0 {
		start = r.newlines[line-1] + 1
	}
	return fmt.Sprintf("%s:%d:%d", r.name, line+1, offset-start+1)
}

// node converts one value. prefix is its key with a dot at the end, or "" at the root.
func (r *reader) node(v hujson.Value, prefix string) *node {
	n := &node{source: r.source(v.StartOffset)}
	switch value := v.Value.(type) {
	case *hujson.Object:
		n.kind = object
		for _, member := range value.Members {
			r.addMember(n, member, prefix)
		}
	case *hujson.Array:
		n.kind = array
		for i, element := range value.Elements {
			n.fields = append(n.fields, &field{strconv.Itoa(i), r.node(element, prefix+strconv.Itoa(i)+".")})
		}
	case hujson.Literal:
		n.kind, n.value = literal(value)
	}
	return n
}

// addMember adds one field. .NET also writes a nested key as "GitOps:Watcher", so a section may consist of several
// pieces.
func (r *reader) addMember(n *node, member hujson.ObjectMember, prefix string) {
	name, _ := member.Name.Value.(hujson.Literal) // hujson accepts nothing else
	path := keyPath(prefix, name.String())
	key := prefix + strings.Join(path, ".")
	if !n.merge(path, r.node(member.Value, key+".")) {
		r.problems = append(r.problems, Problem{
			Source:  r.source(member.Name.StartOffset),
			Key:     key,
			Message: "the key is there twice (keys are case-insensitive); keep one",
		})
	}
}

// named has the sections whose fields have names that an operator or an issuer chose. These names may contain colons.
var named = []string{"Auth.Identities.", "Auth.Oidc.Groups."}

// keyPath splits a name at its colons. It keeps the colons of names that somebody chose, such as "repo:org/config".
func keyPath(prefix, name string) []string {
	parts := strings.Split(name, ":")
	for i := range parts {
		if !containsFold(named, prefix+strings.Join(append(slices.Clone(parts[:i]), ""), ".")) {
			continue
		}
		chosen := parts[i:]
		// A key may follow the chosen name, as in "Auth:Identities:repo:x:Roles:0".
		end := len(chosen)
		if at := slices.IndexFunc(chosen, func(s string) bool { return strings.EqualFold(s, "Roles") }); at > 0 {
			end = at
		}
		return slices.Concat(parts[:i], []string{strings.Join(chosen[:end], ":")}, chosen[end:])
	}
	return parts
}

func literal(value hujson.Literal) (nodeKind, string) {
	switch value.Kind() {
	case '"':
		return text, value.String()
	case '0':
		return number, string(value)
	case 't', 'f':
		return boolean, string(value)
	default:
		return null, ""
	}
}

// overlay overrides root with those variables of environ ("NAME=value") that name a key of one of the sections, such as
// GitOps__Watcher__Branch.
func overlay(root *node, environ, sections []string) {
	variables := append([]string(nil), environ...)
	sort.Strings(variables)
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		path := strings.Split(name, "__")
		if len(path) < 2 || !containsFold(sections, path[0]) || containsFold(path, "") {
			continue
		}
		root.set(path, &node{kind: text, value: value, source: "environment variable " + name}, true)
	}
}

func containsFold(list []string, name string) bool {
	return slices.ContainsFunc(list, func(one string) bool { return strings.EqualFold(one, name) })
}
