package nodearchive

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// The extra files are the operator's own. They have the same paths in the cluster directory, in an archive, and below
// /etc/honua.
const (
	// Environment is the EnvironmentFile of the systemd unit.
	Environment = "honua.env"
	// ExtraFolder has any other files that settings refer to.
	ExtraFolder = "files"
)

var variablePattern = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`)

// IsExtra reports whether name is Environment, or a valid path in ExtraFolder. Honua cannot know when a node reads such
// a file, so a change of one needs a restart.
func IsExtra(name string) bool { return name == Environment || inExtraFolder(name) }

func inExtraFolder(name string) bool {
	unsafe := func(r rune) bool { return r == '\\' || unicode.IsControl(r) }
	return strings.HasPrefix(name, ExtraFolder+"/") && fs.ValidPath(name) && !strings.ContainsFunc(name, unsafe)
}

// Digest returns the SHA-256 of a file, as sha256sum prints it.
func Digest(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }

// Digests returns the digest of each Git file and extra file, by name. The other keys and certificates need none, because
// their own content tells which is newer.
func (a *Archive) Digests() map[string]string {
	digests := map[string]string{}
	for name, content := range a.Files {
		if isOptional(name) {
			digests[name] = Digest(content)
		}
	}
	return digests
}

// Deletes returns the Git files and extra files that a node has received, and that the archive no longer has. Files that
// somebody has put on the host by other means stay.
func (a *Archive) Deletes(installed Installed) []string {
	kept := func(name string) bool { return a.Files[name] != nil || !isOptional(name) }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(installed.Digests)), kept)
}

func isOptional(name string) bool { return IsExtra(name) || slices.Contains(GitFiles(), name) }

// ParseEnvironment returns the NAME=value lines of Environment, without quotes around values. It does not interpret
// escapes or continued lines. The error names the first line that is no assignment, and never quotes it.
func ParseEnvironment(content []byte) (environ []string, err error) {
	for i, line := range strings.Split(string(content), "\n") {
		line = strings.TrimSpace(line)
		name, value, found := strings.Cut(line, "=")
		name = strings.TrimSpace(name)
		switch {
		case line == "" || line[0] == '#' || line[0] == ';':
		case found && variablePattern().MatchString(name):
			environ = append(environ, name+"="+unquote(strings.TrimSpace(value)))
		case err == nil:
			err = fmt.Errorf("line %d is not NAME=value: write one variable on each line, in UTF-8 without a BOM, and without export", i+1)
		}
	}
	return environ, err
}

// VariableNames returns the names in the result of ParseEnvironment.
func VariableNames(environ []string) (names []string) {
	for _, variable := range environ {
		name, _, _ := strings.Cut(variable, "=")
		names = append(names, name)
	}
	return names
}

func unquote(value string) string {
	for _, quote := range []string{`"`, `'`} {
		if len(value) >= 2 && strings.HasPrefix(value, quote) && strings.HasSuffix(value, quote) {
			return value[1 : len(value)-1]
		}
	}
	return value
}
