package versioncodec

import (
	"fmt"
	"strconv"
	"strings"
)

// Reference stands in a version for a data file, which is stored once for all versions under its hash.
type Reference struct {
	// Path is the file's path in the repository.
	Path string
	// SHA256 is the hash of the file, lower-case hexadecimal.
	SHA256 string
	Size   int64
}

// referenceFolder is the prefix of the paths of references in a version. No file of an environment can have such a path.
const referenceFolder = ".data/"

// File returns the reference as a file of a version.
func (r Reference) File() File {
	return File{Path: referenceFolder + r.Path, Content: fmt.Appendf(nil, "%s %d", r.SHA256, r.Size)}
}

// References separates the references of a version from its other files.
func References(files []File) (references []Reference, others []File, err error) {
	for _, f := range files {
		path, is := strings.CutPrefix(f.Path, referenceFolder)
		if !is {
			others = append(others, f)
			continue
		}
		hash, size, _ := strings.Cut(string(f.Content), " ")
		r := Reference{Path: path, SHA256: hash}
		r.Size, err = strconv.ParseInt(size, 10, 64)
		if err != nil || r.Size < 0 || !IsHash(hash) || strconv.FormatInt(r.Size, 10) != size {
			return nil, nil, fmt.Errorf("%w: %.64q does not name a data file", errMalformed, f.Path)
		}
		references = append(references, r)
	}
	return references, others, nil
}

// IsHash reports whether a string is a SHA-256 in lower-case hexadecimal.
func IsHash(text string) bool {
	return len(text) == 64 && strings.TrimLeft(text, "0123456789abcdef") == ""
}
