package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
	"github.com/spf13/cobra"
)

// These are the output formats.
const (
	FormatTable = "table"
	formatWide  = "wide"
	FormatJSON  = "json"
	FormatYAML  = "yaml"
)

const annotationFormats = "honua.formats"

// MoreFormats returns the annotations of a command that has output formats beside those of all commands.
func MoreFormats(formats ...string) map[string]string {
	return map[string]string{annotationFormats: strings.Join(formats, " ")}
}

// CheckFormat refuses an output format that a command does not have. It runs before every command.
func (s *Session) CheckFormat(cmd *cobra.Command) error {
	known := append([]string{FormatTable, formatWide, FormatJSON, FormatYAML}, strings.Fields(cmd.Annotations[annotationFormats])...)
	if slices.Contains(known, s.Flags.Output) {
		return nil
	}
	return fmt.Errorf("unknown output format %q: it is one of %s", s.Flags.Output, strings.Join(known, ", "))
}

// Structured reports whether the output is in a format for programs.
func (s *Session) Structured() bool {
	return s.Flags.Output == FormatJSON || s.Flags.Output == FormatYAML
}

// wide reports whether tables have all columns.
func (s *Session) wide() bool { return s.Flags.Output == formatWide }

// Print writes value as JSON or YAML. For the other formats it calls people,
// which writes text.
func (s *Session) Print(value any, people func(io.Writer) error) error {
	switch s.Flags.Output {
	case FormatJSON:
		return WriteJSON(s.Out, value)
	case FormatYAML:
		return WriteYAML(s.Out, value)
	}
	return people(s.Out)
}

// WriteJSON writes a value as indented JSON.
func WriteJSON(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}

// WriteYAML converts the JSON, so that both formats have the same names in the same order.
// JSONToYAML of sigs.k8s.io/yaml sorts the keys, and fails on control characters such as U+009F, which garbled data has.
func WriteYAML(w io.Writer, value any) error {
	var buffer bytes.Buffer
	if err := WriteJSON(&buffer, value); err != nil {
		return err
	}
	decoder := json.NewDecoder(&buffer)
	decoder.UseNumber()
	document, err := decodeNode(decoder)
	if err != nil {
		return fmt.Errorf("convert to YAML: %w", err)
	}
	encoder := yaml.NewEncoder(w)
	encoder.SetIndent(2)
	if err := encoder.Encode(document); err != nil {
		return fmt.Errorf("write YAML: %w", err)
	}
	return encoder.Close()
}

// typedInYAML11 matches strings that a reader of YAML 1.1 would take for booleans, numbers in base 60, or merge keys.
var typedInYAML11 = lazyregexp.New(`^(?i:y|n|yes|no|on|off|[-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?|=|<<)$`)

// decodeNode converts the next JSON value. A YAML parser would refuse some valid JSON, such as escaped surrogate pairs.
func decodeNode(decoder *json.Decoder) (*yaml.Node, error) {
	token, err := decoder.Token()
	if err != nil {
		return nil, err
	}
	node := &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(token)}
	switch value := token.(type) {
	case nil:
		node.Value = "null"
	case string:
		node.Tag = "!!str"
		if typedInYAML11().MatchString(value) {
			node.Style = yaml.DoubleQuotedStyle
		}
	case json.Delim:
		node = &yaml.Node{Kind: yaml.SequenceNode}
		if value == '{' {
			node.Kind = yaml.MappingNode
		}
		for decoder.More() {
			child, err := decodeNode(decoder)
			if err != nil {
				return nil, err
			}
			node.Content = append(node.Content, child)
		}
		_, err = decoder.Token()
	}
	return node, err
}

// Table writes aligned columns.
type Table struct{ writer *tabwriter.Writer }

// NewTable starts a table with its header. The caller calls Flush.
func NewTable(w io.Writer, header ...string) *Table {
	t := &Table{tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)}
	t.Row(header...)
	return t
}

// Row adds a row. An empty cell is shown as a dash.
func (t *Table) Row(cells ...string) {
	for i, cell := range cells {
		if cell == "" {
			cells[i] = "-"
		}
	}
	fmt.Fprintln(t.writer, strings.Join(cells, "\t"))
}

// Flush aligns the rows and writes them.
func (t *Table) Flush() error { return t.writer.Flush() }

// Columns returns the first n cells, or all of them for a wide table.
func (s *Session) Columns(n int, cells ...string) []string {
	if s.wide() {
		return cells
	}
	return cells[:n]
}

// WriteJSONLine writes a value as JSON on one line, for streams.
func WriteJSONLine(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(value)
}

// Warn prints the warnings of an answer.
func (s *Session) Warn(warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintf(s.Err, "Warning: %s\n", terminal.Line(warning))
	}
}
