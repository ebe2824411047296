package parser

import "bytes"

// relax replaces comments and trailing commas by spaces, because .NET ignores them in configuration files. All offsets
// stay the same. The returned offset is that of the first replacement, -1 if there is none; the content is not changed
// then. A comment that does not end is left for the scanner to refuse.
func relax(content []byte) ([]byte, int) {
	first := -1
	out := content
	blank := func(from, to int) {
		if first < 0 {
			first = from
			out = bytes.Clone(content)
		}
		for i := from; i < to; i++ {
			if out[i] != '\n' && out[i] != '\r' {
				out[i] = ' '
			}
		}
	}
	// the offset of the last comma if it can be a trailing one, or -1; the last sign that was read
	comma := -1
	before := byte('[')
	for i := 0; i < len(content); i++ {
		c := content[i]
		switch c {
		case ' ', '\t', '\r', '\n':
			continue
		case '"':
			i = stringEnd(content, i)
			comma = -1
			before = c
		case '/':
			end := commentEnd(content, i)
			if end < 0 {
				return out, first
			}
			blank(i, end)
			i = end - 1
		case ',':
			comma = -1
			if before != '[' && before != '{' && before != ',' && before != ':' {
				comma = i
			}
			before = c
		case ']', '}':
			if comma >= 0 {
				blank(comma, comma+1)
			}
			comma = -1
			before = c
		default:
			comma = -1
			before = c
		}
	}
	return out, first
}

// stringEnd returns the offset of the quote that closes the string which begins at i, or the last offset if there is
// none.
func stringEnd(content []byte, i int) int {
	for i++; i < len(content); i++ {
		switch content[i] {
		case '\\':
			i++
		case '"', '\n':
			return i
		}
	}
	return len(content) - 1
}

// commentEnd returns the offset after the comment that begins at i, or -1 if there is none, or if it does not end.
func commentEnd(content []byte, i int) int {
	rest := content[i:]
	switch {
	case bytes.HasPrefix(rest, []byte("//")):
		if end := bytes.IndexAny(rest, "\r\n"); end >= 0 {
			return i + end
		}
		return len(content)
	case bytes.HasPrefix(rest, []byte("/*")):
		if end := bytes.Index(rest[2:], []byte("*/")); end >= 0 {
			return i + 2 + end + 2
		}
	}
	return -1
}
