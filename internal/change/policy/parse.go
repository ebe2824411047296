package policy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
	"github.com/honua-io/honua-gitops/internal/syntax/yamlerror"
)

// maxFile is the size in bytes beyond which a policy file is refused unread.
const maxFile = 1 << 20

// Document is a policy file, with an entry for each environment that it names.
type Document struct {
	Environments map[string]Override
	// positions has the position of each environment's name.
	positions map[string]model.Position
}

// Parse reads a policy file strictly. Unknown and repeated keys, wrong types, values out of range and windows that
// never open are problems. It returns all of them at once, with file, line, column and field, and no Document if there
// is one. Keys may be written camelCase or PascalCase. A file without entries, such as one with comments only, counts
// as no policy, and so does an entry without a value.
func Parse(file string, content []byte) (*Document, []model.Problem) {
	r := &reader{file: file}
	doc := &Document{Environments: map[string]Override{}, positions: map[string]model.Position{}}
	if root, ok := r.root(content); ok && !root.empty() {
		root.mapping(map[string]func(field){"environments": func(f field) {
			if f.empty() {
				return
			}
			f.entries(func(key *yaml.Node, entry field) {
				doc.positions[key.Value] = model.Position{File: file, Line: key.Line, Column: key.Column}
				if !entry.empty() {
					doc.Environments[key.Value] = r.environment(key.Value, entry)
				}
			})
		}}, "environments")
	}
	if len(r.problems) > 0 {
		return nil, r.problems
	}
	return doc, nil
}

// ParseEnvironment reads a document that is the entry of one environment, such as the section of a node's settings as
// JSON. Use the Override only if there are no problems.
func ParseEnvironment(file, environment string, content []byte) (Override, []model.Problem) {
	r := &reader{file: file}
	root, ok := r.root(content)
	if !ok {
		return Override{}, r.problems
	}
	return r.environment(environment, root), r.problems
}

// Unknown returns a problem for each entry whose environment is not among the known ones, because the entry would have
// no effect.
func (d *Document) Unknown(known []string) []model.Problem {
	if d == nil {
		return nil
	}
	var problems []model.Problem
	for _, name := range slices.Sorted(maps.Keys(d.positions)) {
		if slices.Contains(known, name) {
			continue
		}
		problems = append(problems, model.Problem{
			Position: d.positions[name], Field: "environments." + name, Code: model.CodeDangling,
			Message: fmt.Sprintf("there is no environment %q, so this has no effect%s", name, nearest(name, known)),
		})
	}
	return problems
}

func nearest(name string, known []string) string {
	if hint := spelling.Suggest(name, known); hint != "" || len(known) == 0 {
		return hint
	}
	return " (there are " + strings.Join(known[:min(len(known), 10)], ", ") + ")"
}

// For returns the entry for an environment, or nil if there is none. A nil Document has no entries.
func (d *Document) For(environment string) *Override {
	if d == nil {
		return nil
	}
	override, found := d.Environments[environment]
	if !found {
		return nil
	}
	return &override
}

// reader collects the problems of one file.
type reader struct {
	file     string
	problems []model.Problem
}

// root returns the only document of the content.
func (r *reader) root(content []byte) (field, bool) {
	if len(content) > maxFile {
		r.add(1, 1, "", model.CodeTooLarge, fmt.Sprintf("the file is larger than %d bytes", maxFile))
		return field{}, false
	}
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	var document, second yaml.Node
	err := decoder.Decode(&document)
	switch {
	case errors.Is(err, io.EOF):
		return field{}, false
	case err != nil && !utf8.Valid(content):
		r.add(1, 1, "", model.CodeEncoding, "it is not UTF-8 but in another encoding, such as a Windows code page; save it as UTF-8")
		return field{}, false
	case err != nil:
		r.syntax(err, content)
		return field{}, false
	}
	err = decoder.Decode(&second)
	switch {
	case errors.Is(err, io.EOF):
	case err != nil:
		r.syntax(err, content)
		return field{}, false
	default:
		r.add(second.Line, second.Column, "", model.CodeSyntax, "only one document is allowed")
		return field{}, false
	}
	if len(document.Content) == 0 {
		return field{}, false
	}
	return field{reader: r, node: document.Content[0]}, true
}

// syntax reports an error of the YAML parser.
func (r *reader) syntax(err error, content []byte) {
	line, message := yamlerror.Locate(content, err)
	r.add(line, 1, "", model.CodeSyntax, "Invalid YAML in policy file: "+message)
}

func (r *reader) add(line, column int, path, code, message string) {
	r.problems = append(r.problems, model.Problem{
		File: r.file, Line: line, Column: column, Field: path, Message: message, Code: code,
	})
}
