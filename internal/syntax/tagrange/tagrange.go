// Package tagrange says which Git tags an environment follows: one by its name, or the highest in a range of versions.
package tagrange

import (
	"cmp"
	"fmt"
	"iter"
	"strings"

	"github.com/Masterminds/semver/v3"
)

// branchPrefix cannot begin the name of a branch, because Git allows no colon there.
const branchPrefix = "tag:"

// AsBranch returns what stands for a range where the settings, polls and metrics have a branch. Environments with the
// same range then share a poll and a mirror, and a build that knows no tags deploys nothing to them.
func AsBranch(text string) string { return branchPrefix + text }

// Split returns either the branch, or the range for which AsBranch made it.
func Split(followed string) (branch, tags string) {
	if text, is := strings.CutPrefix(followed, branchPrefix); is {
		return "", text
	}
	return followed, ""
}

// Range is the name of one tag, or a range of versions. The zero value has no tag.
type Range struct {
	name     string
	versions *semver.Constraints
}

// Parse reads a range such as ">=1.0.0 <2.0.0", "^1.2" or "1.x". A text without operator or wildcard is a name.
func Parse(text string) (Range, error) {
	versions, err := semver.NewConstraint(text)
	operator := strings.ContainsAny(text, "<>=~^*|, ")
	switch {
	case err == nil && (operator || strings.HasSuffix(strings.ToLower(text), ".x")):
		return Range{versions: versions}, nil
	case operator || text == "" || strings.ContainsAny(text, ":?[\\") || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' }):
		return Range{}, fmt.Errorf("%q is neither the name of a tag nor a range of versions such as \">=1.0.0 <2.0.0\"", text)
	}
	return Range{name: strings.TrimPrefix(text, "refs/tags/")}, nil
}

// Contains reports whether a tag is in the range. A pre-release is only if the range names one.
func (r Range) Contains(tag string) bool {
	if r.versions == nil {
		return tag != "" && tag == r.name
	}
	v := version(tag)
	return v != nil && r.versions.Check(v)
}

// Highest returns the highest of the tags that are in the range, or "". The names decide between equal versions, so
// that all nodes choose the same.
func (r Range) Highest(tags iter.Seq[string]) string {
	highest := ""
	for tag := range tags {
		if r.Contains(tag) && (highest == "" || cmp.Or(Compare(tag, highest), strings.Compare(tag, highest)) > 0) {
			highest = tag
		}
	}
	return highest
}

// Compare orders two tags by their versions. It returns 0 if one of them is no version.
func Compare(a, b string) int {
	x := version(a)
	y := version(b)
	if x == nil || y == nil {
		return 0
	}
	return x.Compare(y)
}

// version returns nil unless a tag has all three numbers. Otherwise a date would be higher than every release.
func version(tag string) *semver.Version {
	v, err := semver.StrictNewVersion(strings.TrimPrefix(tag, "v"))
	if err != nil {
		return nil
	}
	return v
}
