// Package yamlerror finds the line of a syntax error in a YAML file.
//
// Configuration is read with go.yaml.in/yaml/v3, whose grammar every dialect has. Version 4 cannot replace it: it
// refuses files that clusters have stored, such as one with "a"#comment, and reads others differently, such as [a:]. But
// version 3 often reports the first line of the enclosing block, so a file that it refuses is parsed again with version 4.
package yamlerror

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Locate takes the error with which version 3 has refused some content. It returns the line of the mistake, counted
// from 1, and a message without a position.
func Locate(content []byte, refusal error) (line int, message string) {
	message = strings.TrimPrefix(refusal.Error(), "yaml: ")
	if _, err := fmt.Sscanf(message, "line %d:", &line); err == nil {
		_, message, _ = strings.Cut(message, ": ")
	}
	// With another message, version 4 has stopped at something else, which may be no mistake for version 3.
	if found := firstError(content); found != nil && strings.HasPrefix(found.Message, message) {
		line = cmp.Or(lineOf(found, content), line)
	}
	if line == 0 { // version 4 accepts the C1 control characters, for which version 3 has no position
		line = lineOfC1Control(content)
	}
	return max(line, 1), message
}

// lineOfC1Control returns the line of the first character from U+0080 to U+009F that YAML forbids, or 0.
func lineOfC1Control(content []byte) int {
	const nextLine = 0x85
	index := bytes.IndexFunc(content, func(r rune) bool { return r >= 0x80 && r <= 0x9f && r != nextLine })
	if index < 0 {
		return 0
	}
	return 1 + bytes.Count(content[:index], []byte("\n"))
}

func firstError(content []byte) *yaml.LoadError {
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	for {
		if err := decoder.Decode(new(yaml.Node)); err != nil {
			found, _ := errors.AsType[*yaml.LoadError](err)
			return found
		}
	}
}

// lineOf chooses between the line on which the parser stopped and the one on which the enclosing construct began. The
// latter has the mistake if that construct was never finished.
// It returns 0 if the error has no position.
func lineOf(err *yaml.LoadError, content []byte) int {
	newline := []byte("\n")
	if err.Stage == yaml.ReaderStage { // a forbidden character has only an offset
		return 1 + bytes.Count(content[:min(err.Mark.Index, len(content))], newline)
	}
	lines := bytes.Split(bytes.TrimRight(content, " \r\n"), newline)
	begun := err.ContextMark.Line
	stopped := err.Mark.Line
	if begun < 1 || begun > len(lines) {
		return min(stopped, len(lines))
	}
	if stopped > len(lines) {
		return begun
	}
	switch err.ContextMsg {
	case "while scanning a simple key": // it has no colon
		return begun
	case "while scanning a quoted scalar", "while parsing a flow mapping", "while parsing a flow sequence":
		if !continues(lines[begun-1], lines[stopped-1]) {
			return begun
		}
	}
	return stopped
}

// continues reports whether a line looks like a part of a quoted or bracketed value that began on an earlier one.
func continues(first, later []byte) bool {
	indentation := func(line []byte) int { return len(line) - len(bytes.TrimLeft(line, " ")) }
	return indentation(later) > indentation(first)
}
