package versioncodec

import (
	"slices"
	"strings"
)

// restrictionsPath is the file in which a version lists what it serves only privately, one restriction on each line. No
// file of an environment can have this path.
const restrictionsPath = ".policy/restrictions"

// RestrictionsFile returns restrictions as a file of a version. They must not contain line breaks.
func RestrictionsFile(restrictions []string) File {
	return File{Path: restrictionsPath, Content: []byte(strings.Join(restrictions, "\n"))}
}

// Restrictions separates the restrictions of a version from its other files.
func Restrictions(files []File) (restrictions []string, others []File) {
	i := slices.IndexFunc(files, func(f File) bool { return f.Path == restrictionsPath })
	if i < 0 {
		return nil, files
	}
	return strings.Split(string(files[i].Content), "\n"), slices.Concat(files[:i], files[i+1:])
}
