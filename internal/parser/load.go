package parser

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// maxFile is the size in bytes beyond which a file is refused unread.
const maxFile = 64 << 20

// invalidJSON begins every message about a file that is not strict JSON; the runbook greps for it.
const invalidJSON = "Invalid JSON in configuration file"

// byteOrderMark is at the beginning of files that Notepad, Visual Studio and PowerShell save as UTF-8.
const byteOrderMark = "\xef\xbb\xbf"

// load parses a file as JSON. If that fails, it reports the problem and ok is false. It first removes what the dialect
// allows beside strict JSON, such as comments.
func load(cache *Cache, file File, problems *problems) (doc *document, ok bool) {
	doc = &document{file: file.Path, content: file.Content, problems: problems}
	if len(file.Content) > maxFile {
		problems.add(model.Problem{
			Position: model.Position{File: file.Path}, Code: model.CodeTooLarge,
			Message: fmt.Sprintf("is %d bytes; at most %d are read", len(file.Content), maxFile),
		})
		return nil, false
	}
	if content, marked := bytes.CutPrefix(file.Content, []byte(byteOrderMark)); marked && problems.dialect >= dialects.Lenient {
		doc.content = content
		problems.need(model.Position{File: file.Path, Line: 1, Column: 1}, "", "a byte order mark")
	}
	doc.lines = lineStarts(doc.content)
	if offset, message := encoding(doc.content); message != "" {
		doc.refuse(offset, model.CodeEncoding, message)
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

// encoding says where and why content is not UTF-8 without a byte order mark; the message is empty if it is.
func encoding(content []byte) (int, string) {
	switch {
	case bytes.HasPrefix(content, []byte(byteOrderMark)):
		return 0, "it begins with a byte order mark; save it as UTF-8 without BOM"
	case bytes.HasPrefix(content, []byte("\xff\xfe")), bytes.HasPrefix(content, []byte("\xfe\xff")):
		return 0, "it is UTF-16; save it as UTF-8"
	case utf8.Valid(content):
		return 0, ""
	}
	for offset := 0; ; {
		r, size := utf8.DecodeRune(content[offset:])
		if r == utf8.RuneError && size <= 1 {
			return offset, "it is not UTF-8 but in another encoding, such as a Windows code page; save it as UTF-8"
		}
		offset += size
	}
}
