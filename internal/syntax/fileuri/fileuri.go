// Package fileuri converts paths to file URIs (RFC 8089), as SQLite takes them.
package fileuri

import (
	"net/url"
	"path/filepath"
	"strings"
)

// Format returns the URI of an absolute path, with a query.
func Format(path string, query url.Values) string {
	path = filepath.ToSlash(path)
	if !strings.HasPrefix(path, "/") { // a drive letter would be taken for a host
		path = "/" + path
	}
	return (&url.URL{Scheme: "file", Path: path, RawQuery: query.Encode()}).String()
}
