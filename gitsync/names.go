package gitsync

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

const (
	maxNameBytes = 255
	maxPathBytes = 1024
	maxDepth     = 16
)

// nameProblem says why a file or folder name is refused in an environment's folders; "" if it is fine. A name is
// refused if some system or tool would take it for another one, because a version has to mean the same on every node, in
// every editor and in every diff.
func nameProblem(name string) string {
	switch {
	case name == "" || name == "." || name == "..":
		return "is not a name"
	case len(name) > maxNameBytes:
		return fmt.Sprintf("has a name longer than %d bytes", maxNameBytes)
	case !utf8.ValidString(name):
		return "has a name that is not UTF-8"
	case strings.ContainsFunc(name, untrusted.IsHidden):
		return "has a control, direction or invisible character in its name"
	case strings.ContainsAny(name, `/\:`):
		return `has one of / \ : in its name`
	case strings.HasSuffix(name, ".") || strings.HasSuffix(name, " "):
		return "has a name that ends with a dot or a space"
	case strings.EqualFold(name, ".git") || strings.EqualFold(name, "git~1"):
		return "is named like Git's own folder"
	case isDevice(name):
		return "is named like a device"
	}
	return ""
}

// isDevice reports the names that Windows reserves, with any extension.
func isDevice(name string) bool {
	stem, _, _ := strings.Cut(strings.ToUpper(name), ".")
	stem = strings.TrimRight(stem, " ")
	switch stem {
	case "CON", "PRN", "AUX", "NUL", "CONIN$", "CONOUT$":
		return true
	}
	if len(stem) < 4 || (stem[:3] != "COM" && stem[:3] != "LPT") {
		return false
	}
	return strings.ContainsAny(stem[3:], "0123456789¹²³") && utf8.RuneCountInString(stem) == 4
}

// foldName returns the form under which names collide on some file system.
func foldName(name string) string {
	if !strings.ContainsFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToLower(name) // the same, without tables
	}
	return norm.NFC.String(cases.Fold().String(norm.NFD.String(name)))
}

// dataNameProblem is nameProblem outside the folders of environments. It is lenient, because people publish these files
// as they are, and nodes store them by their hashes.
func dataNameProblem(path, name string) string {
	switch {
	case name == "" || name == "." || name == ".." || strings.Contains(name, "/") || strings.EqualFold(name, ".git"):
		return "is not a name"
	case len(path) > maxPathBytes:
		return fmt.Sprintf("has a path longer than %d bytes", maxPathBytes)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, untrusted.IsHidden):
		return nameProblem(name)
	}
	return ""
}
