package parser

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// maxFile is the size in bytes beyond which a file is refused unread.
const maxFile = 64 << 20

// invalidJSON begins every message about a file that is not strict JSON; the runbook greps for it.
const invalidJSON = "Invalid JSON in configuration file"

// load parses a file as JSON. If that fails, it reports the problem and ok is false. It first removes what the dialect
// allows beside strict JSON, such as comments.
func load(cache *Cache, file File, problems *problems) (doc *document, ok bool) {
	doc = &document{file: file.Path, content: file.Content, problems: problems}
	if len(file.Content) > maxFile {
		problems.add(model.Problem{
			File: file.Path, Code: model.CodeTooLarge,
			Message: fmt.Sprintf("is %d bytes; at most %d are read", len(file.Content), maxFile),
		})
		return nil, false
	}
	if !doc.decode() {
		return nil, false
	}
	if isYAML(file.Path) {
		problems.need(model.Position{File: file.Path, Line: 1, Column: 1}, "", "a YAML file")
	}
	if !doc.adopt(cache.syntaxOf(file.Path, doc.content, problems.dialect >= dialects.Lenient)) {
		return nil, false
	}
	doc.reportDuplicates()
	return doc, true
}

// adopt completes the document with the syntax of its content. It reports a syntax error, and returns false then.
func (d *document) adopt(s *syntax) bool {
	d.source = d.content
	if err := s.yamlErr; err != nil {
		d.problems.add(model.Problem{Position: d.inSource(err.line, err.column), Message: invalidYAML + ": " + err.message, Code: model.CodeSyntax})
		return false
	}
	if s.strict != nil {
		d.content = s.strict
	}
	d.marks = s.marks
	d.nodes = s.nodes
	d.duplicates = s.duplicates
	if s.relaxedAt >= 0 {
		d.problems.need(d.position(int32(s.relaxedAt)), "", "a comment or a trailing comma")
	}
	if s.jsonErr != nil {
		d.refuse(s.jsonErr.offset, model.CodeSyntax, s.jsonErr.message)
	}
	return s.jsonErr == nil
}

func (d *document) refuse(offset int, code, message string) {
	d.problems.add(model.Problem{Position: d.position(int32(offset)), Message: invalidJSON + ": " + message, Code: code})
}

// decode converts the content to UTF-8 without a byte order mark. It reports why that fails, and returns false then.
func (d *document) decode() bool {
	since := model.Dialect(dialects.Lenient)
	form := "a byte order mark"
	remedy := "it begins with a byte order mark; save it as UTF-8 without BOM"
	if charset.ValidPrefix(d.content[:min(len(d.content), utf8.UTFMax)]) == 0 { // unlike the mark of UTF-8, those of UTF-16 are no UTF-8
		since = dialects.DeclaredText
		form = "a file in UTF-16"
		remedy = "it is UTF-16; save it as UTF-8"
	}
	isMarked := !charset.IsVerbatim(bytes.NewReader(d.content), "")
	if isMarked {
		d.content = charset.DecodeUnchecked(d.content)
		d.problems.needFrom(min(since, d.problems.dialect), model.Position{File: d.file, Line: 1, Column: 1}, "", form)
	}
	d.lines = lineStarts(d.content)
	if isMarked && d.problems.dialect < since {
		d.refuse(0, model.CodeEncoding, remedy)
		return false
	}
	valid := charset.ValidPrefix(d.content)
	if valid < len(d.content) {
		d.refuse(valid, model.CodeEncoding, "it is not UTF-8 but in another encoding, such as a Windows code page; save it as UTF-8")
	}
	return valid == len(d.content)
}
