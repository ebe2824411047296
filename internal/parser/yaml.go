package parser

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/yamlerror"
)

// Bounds of YAML files. Their parser needs some hundred bytes of memory for each value, and an alias of a few bytes can
// stand for any amount of text.
const (
	maxYAML     = 4 << 20
	maxExpanded = 32 << 20
)

// invalidYAML begins every message about a file that is not YAML, or that cannot be written as JSON.
const invalidYAML = "Invalid YAML in configuration file"

// isYAML reports whether a file is read as YAML.
func isYAML(file string) bool { return path.Ext(file) == ".yaml" || path.Ext(file) == ".yml" }

// mark has the place in the YAML file of a value in the converted JSON. Columns count characters.
type mark struct {
	offset       int32
	line, column int32
}

// converter writes a YAML document as JSON, so that both formats follow the same rules. It refuses texts that some
// readers of YAML take for numbers, and does not guess.
type converter struct {
	out   bytes.Buffer
	marks []mark
	depth int
}

// yamlError is the reason why a file cannot be converted, and its place.
type yamlError struct {
	line, column int
	message      string
}

func (e *yamlError) Error() string { return e.message }

func failNode(n *yaml.Node, format string, args ...any) error {
	return &yamlError{line: n.Line, column: n.Column, message: fmt.Sprintf(format, args...)}
}

// convertYAML returns the content as JSON and where its values stand.
func convertYAML(content []byte) ([]byte, []mark, *yamlError) {
	root, err := parseYAML(content)
	if err == nil {
		c := &converter{}
		if err = c.value(root); err == nil {
			return c.out.Bytes(), c.marks, nil
		}
	}
	known, ok := errors.AsType[*yamlError](err)
	if !ok {
		known = &yamlError{line: 1, column: 1, message: err.Error()}
	}
	return nil, nil, known
}

// parseYAML returns the value of the only document.
func parseYAML(content []byte) (*yaml.Node, error) {
	if len(content) > maxYAML {
		return nil, &yamlError{1, 1, fmt.Sprintf("it is %d bytes; YAML is limited to %d, write larger files as JSON", len(content), maxYAML)}
	}
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	var document, second yaml.Node
	if err := decoder.Decode(&document); err != nil && !errors.Is(err, io.EOF) {
		return nil, syntaxOf(err, content)
	}
	if len(document.Content) == 0 {
		return nil, &yamlError{1, 1, "the file is empty"}
	}
	err := decoder.Decode(&second)
	switch {
	case errors.Is(err, io.EOF):
		return document.Content[0], nil
	case err != nil:
		return nil, syntaxOf(err, content)
	default:
		return nil, failNode(&second, "only one document is allowed")
	}
}

// syntaxOf locates an error of the YAML parser.
func syntaxOf(err error, content []byte) error {
	line, message := yamlerror.Locate(content, err)
	return &yamlError{line, 1, message + pasteHint(content)}
}

const noBreakSpace = "\u00a0"

// pasteHint names the first trace of text that was pasted from a web page or a chat, or returns "". The parser reports
// only its consequences, often on another line.
func pasteHint(content []byte) string {
	number := 0
	for line := range strings.Lines(string(content)) {
		number++
		text := strings.TrimLeft(line, " -\t"+noBreakSpace)
		indentation := line[:len(line)-len(text)]
		switch {
		case strings.HasPrefix(line, "```"):
			return fmt.Sprintf("; line %d is a Markdown code fence: remove it", number)
		case strings.Contains(indentation, "\t"):
			return fmt.Sprintf("; line %d is indented with a tab: use spaces", number)
		case strings.Contains(indentation, noBreakSpace), strings.Contains(text, ":"+noBreakSpace):
			return fmt.Sprintf("; line %d has a no-break space (U+00A0): use ordinary spaces", number)
		}
	}
	return ""
}

func (c *converter) value(n *yaml.Node) error {
	c.depth++
	if c.depth > maxDepth {
		return failNode(n, "nested deeper than %d levels", maxDepth)
	}
	defer func() { c.depth-- }()
	if c.out.Len() > maxExpanded {
		return failNode(n, "its aliases stand for more than %d bytes", maxExpanded)
	}
	switch n.Kind {
	case yaml.AliasNode:
		return c.value(n.Alias)
	case yaml.MappingNode:
		return c.mapping(n)
	case yaml.SequenceNode:
		return c.sequence(n)
	default:
		return c.scalar(n)
	}
}

func (c *converter) mark(n *yaml.Node) {
	c.marks = append(c.marks, mark{int32(c.out.Len()), int32(n.Line), int32(n.Column)})
}

func (c *converter) sequence(n *yaml.Node) error {
	c.mark(n)
	c.out.WriteByte('[')
	for i, element := range n.Content {
		if i > 0 {
			c.out.WriteByte(',')
		}
		if err := c.value(element); err != nil {
			return err
		}
	}
	c.out.WriteByte(']')
	return nil
}

// mapping writes an object. Its own keys come before those that << merges into it, because they take precedence.
func (c *converter) mapping(n *yaml.Node) error {
	c.mark(n)
	c.out.WriteByte('{')
	written := map[string]bool{}
	if err := c.members(n, written, false, 0); err != nil {
		return err
	}
	c.out.WriteByte('}')
	return nil
}

func (c *converter) members(n *yaml.Node, written map[string]bool, merged bool, depth int) error {
	if depth > maxDepth {
		return failNode(n, "merged deeper than %d levels", maxDepth)
	}
	var merges []*yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		value := n.Content[i+1]
		switch {
		case key.ShortTag() == "!!merge":
			merges = append(merges, value)
			continue
		case key.Kind != yaml.ScalarNode || (key.ShortTag() != "!!str" && key.ShortTag() != "!!timestamp"):
			return failNode(key, "a name must be a text; put it in quotes")
		case merged && written[key.Value]:
			continue
		}
		if len(written) > 0 {
			c.out.WriteByte(',')
		}
		written[key.Value] = true
		if err := c.text(key); err != nil {
			return err
		}
		c.out.WriteByte(':')
		if err := c.value(value); err != nil {
			return err
		}
	}
	for _, merge := range merges {
		if err := c.merge(merge, written, depth); err != nil {
			return err
		}
	}
	return nil
}

func (c *converter) merge(n *yaml.Node, written map[string]bool, depth int) error {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	switch n.Kind {
	case yaml.MappingNode:
		return c.members(n, written, true, depth+1)
	case yaml.SequenceNode:
		for _, element := range n.Content {
			if element.Kind == yaml.SequenceNode || (element.Kind == yaml.AliasNode && element.Alias.Kind == yaml.SequenceNode) {
				return failNode(element, "<< takes a mapping or a list of mappings")
			}
			if err := c.merge(element, written, depth+1); err != nil {
				return err
			}
		}
		return nil
	default:
		return failNode(n, "<< takes a mapping or a list of mappings")
	}
}

func (c *converter) scalar(n *yaml.Node) error {
	switch n.ShortTag() {
	case "!!str", "!!timestamp":
		return c.text(n)
	case "!!null":
		c.literal(n, "null")
	case "!!bool":
		c.literal(n, strings.ToLower(n.Value))
	case "!!int", "!!float":
		if !isNumber(n.Value) {
			return failNode(n, "%s is not the same number to every reader of YAML; write it in decimal, or in quotes if it is a text", excerpt.Quote(n.Value))
		}
		c.literal(n, n.Value)
	default:
		return failNode(n, "the tag %s is not read", excerpt.Quote(n.Tag))
	}
	return nil
}

// isNumber reports whether a text is a number of JSON.
func isNumber(text string) bool {
	return text != "" && (text[0] == '-' || isDigit(text[0])) && json.Valid([]byte(text))
}

func (c *converter) literal(n *yaml.Node, text string) {
	c.mark(n)
	c.out.WriteString(text)
}

func (c *converter) text(n *yaml.Node) error {
	quoted, err := json.Marshal(n.Value)
	if err != nil {
		return failNode(n, "%v", err)
	}
	c.mark(n)
	c.out.Write(quoted)
	return nil
}

// yamlPosition turns an offset in the converted JSON into line and column of the YAML file; columns count bytes there too.
func (d *document) yamlPosition(offset int32) model.Position {
	i, found := slices.BinarySearchFunc(d.marks, offset, func(m mark, offset int32) int { return int(m.offset - offset) })
	if !found {
		i--
	}
	if i < 0 {
		return model.Position{File: d.file, Line: 1, Column: 1}
	}
	return d.inSource(int(d.marks[i].line), int(d.marks[i].column))
}

// inSource returns a place in the YAML file. column counts characters.
func (d *document) inSource(line, column int) model.Position {
	position := model.Position{File: d.file, Line: line, Column: column}
	if line < 1 || line > len(d.lines) {
		return position
	}
	rest := d.source[d.lines[line-1]:]
	position.Column = 1
	for range column - 1 {
		_, size := utf8.DecodeRune(rest)
		rest = rest[size:]
		position.Column += size
	}
	return position
}
