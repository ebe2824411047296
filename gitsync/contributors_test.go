package gitsync

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// coAuthored returns a message with that many co-authors.
func coAuthored(subject string, many int) string {
	var message strings.Builder
	message.WriteString(subject + "\n\n")
	for i := range many {
		fmt.Fprintf(&message, "Co-authored-by: P%d <p%d@example.com>\n", i, i)
	}
	return message.String()
}

// A Result has all contributors up to the limit. Beyond it, the Result says that somebody is missing, so that nobody
// can approve their own work. It makes no difference whether one commit names them or many.
func TestContributorsAreLimited(t *testing.T) {
	const others = maxContributors - 2 // beside author and committer
	for _, test := range []struct {
		name     string
		messages []string
		unknown  bool
	}{
		{"at the limit", []string{coAuthored("x", others)}, false},
		{"one more", []string{coAuthored("x", others+1)}, true},
		{"many more", []string{coAuthored("x", 2*maxContributors)}, true},
		{"the same again", []string{coAuthored("x", others), coAuthored("y", others)}, false},
		{"one more in a later commit", []string{coAuthored("x", others), "y\n\nCo-authored-by: Q <q@example.com>\n"}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newSite(t)
			head := ""
			for _, message := range test.messages {
				head = s.repo.Commit(gitserver.Change{Files: sample(nil), Message: message})
			}
			got := read(t, s.open(s.fileURL()), Request{Commit: head})
			if got.ContributorsUnknown != test.unknown || (!test.unknown && len(got.Contributors) != maxContributors) {
				t.Errorf("%d contributors, unknown: %v", len(got.Contributors), got.ContributorsUnknown)
			}
		})
	}
}

// Co-authors at the end of a long message, such as that of a squashed branch, are found, although the message in a
// Result is cut before them.
func TestCoAuthorsBelowALongMessage(t *testing.T) {
	s := newSite(t)
	long := "Squash\n\n" + strings.Repeat("* a line of what was done\n", maxMessageRunes/20) + "\nCo-authored-by: Di <Di@example.com>\n"
	got := read(t, s.open(s.fileURL()), Request{Commit: s.repo.Commit(gitserver.Change{Files: sample(nil), Message: long})})
	if !slices.Contains(got.Contributors, Contributor{Name: "Di", Email: "Di@example.com", Role: CoAuthor}) || got.ContributorsUnknown {
		t.Errorf("%+v", got.Contributors)
	}
}
