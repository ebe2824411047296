package gitsync

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

const (
	maxNameRunes    = 200
	maxMessageRunes = 16_000
	maxParents      = 256
)

// commit has the parts of a commit object that this package needs.
type commit struct {
	info    CommitInfo
	tree    plumbing.Hash
	parents []plumbing.Hash
	// coAuthors are those that the whole message names, up to maxContributors.
	coAuthors []Contributor
}

// commit reads one commit. It fails with ErrMissingObject if the commit does not exist, and with a RejectedTreeError if
// it cannot be parsed.
func (o *objects) commit(hash plumbing.Hash) (commit, error) {
	raw, err := o.Read(hash, plumbing.CommitObject, maxCommitBytes)
	if errors.Is(err, repository.ErrTooLarge) {
		return commit{}, &RejectedTreeError{Path: "commit " + hash.String(), Reason: err.Error()}
	}
	if err != nil {
		return commit{}, err
	}
	c, err := parseCommit(hash.String(), string(raw))
	if err != nil {
		return commit{}, &RejectedTreeError{Path: "commit " + hash.String(), Reason: err.Error()}
	}
	return c, nil
}

// parseCommit is strict about what identifies content, tree and parents, and lenient about
// people and dates, which old tools wrote in many ways.
func parseCommit(sha, raw string) (commit, error) {
	header, message, _ := strings.Cut(raw, "\n\n")
	c := commit{info: CommitInfo{SHA: sha, Message: untrusted.Clean(message, maxMessageRunes)}, coAuthors: coAuthors(message)}
	for line := range strings.SplitSeq(header, "\n") {
		key, value, _ := strings.Cut(line, " ")
		switch key {
		case "tree", "parent":
			if !untrusted.IsObjectName(value) {
				return commit{}, fmt.Errorf("has a malformed %s", key)
			}
			if key == "tree" {
				c.tree = plumbing.NewHash(value)
			} else {
				c.parents = append(c.parents, plumbing.NewHash(value))
			}
		case "author":
			c.info.Author, c.info.AuthorEmail, _ = parsePerson(value)
		case "committer":
			c.info.Committer, c.info.CommitterEmail, c.info.Time = parsePerson(value)
		}
	}
	if c.tree.IsZero() || len(c.parents) > maxParents {
		return commit{}, errors.New("has no tree or too many parents")
	}
	return c, nil
}

// parsePerson splits "Name <address> seconds zone". Malformed parts stay empty.
func parsePerson(text string) (name, email string, when time.Time) {
	name, rest, _ := strings.Cut(text, "<")
	email, rest, _ = strings.Cut(rest, ">")
	stamp, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	seconds, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil || seconds < 0 || seconds > 253402300799 { // the end of the year 9999
		seconds = 0
	}
	return untrusted.Clean(name, maxNameRunes), untrusted.Clean(email, maxNameRunes), time.Unix(seconds, 0).UTC()
}

var coAuthorLine = regexp.MustCompile(`(?mi)^\s*co-authored-by:\s*([^<\n]*)<([^>\n]*)>`)

// coAuthors reads the trailers of a message.
func coAuthors(message string) []Contributor {
	found := newContributorSet()
	for _, match := range coAuthorLine.FindAllStringSubmatch(message, -1) {
		found.add([]Contributor{{Name: untrusted.Clean(match[1], maxNameRunes), Email: untrusted.Clean(match[2], maxNameRunes), Role: CoAuthor}})
	}
	return found.list
}

// contributors lists the authors and the committer of a commit. The list is longer than maxContributors if some are
// missing from it.
func (c commit) contributors() []Contributor {
	return append([]Contributor{
		{Name: c.info.Author, Email: c.info.AuthorEmail, Role: Author},
		{Name: c.info.Committer, Email: c.info.CommitterEmail, Role: Committer},
	}, c.coAuthors...)
}
