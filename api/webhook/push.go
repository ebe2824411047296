package webhook

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

// push has the branches and tags in a payload. Addresses, commits and files in it are
// ignored.
type push struct {
	branches, tags []string
	// any means that the sender names no branch, so that all are polled.
	any bool
	// ignored is the reason why there is nothing to do, or "".
	ignored string
}

// concerns reports whether the push has a branch, or a tag in the range that stands for it.
func (p push) concerns(followed string) bool {
	branch, text := tagrange.Split(followed)
	if text == "" {
		return slices.Contains(p.branches, branch)
	}
	tags, err := tagrange.Parse(text)
	return err == nil && slices.ContainsFunc(p.tags, tags.Contains)
}

// subject names the first branch or tag.
func (p push) subject() string {
	if len(p.branches) == 0 {
		return fmt.Sprintf("tag %q", excerpt.Bytes(p.tags[0], shownBytes))
	}
	return fmt.Sprintf("branch %q", excerpt.Bytes(p.branches[0], shownBytes))
}

var errPayload = errors.New("the payload cannot be read")

// document returns the JSON of a body; some hosts can send it inside of a form.
func (p *provider) document(h http.Header, body []byte) ([]byte, error) {
	if !p.forms || !strings.HasPrefix(h.Get("Content-Type"), "application/x-www-form-urlencoded") {
		return body, nil
	}
	form, err := url.ParseQuery(string(body))
	if err != nil || !form.Has("payload") {
		return nil, fmt.Errorf("%w: the form has no field payload", errPayload)
	}
	return []byte(form.Get("payload")), nil
}

// signed returns the part of a body that the sender signs: the whole body, or the payload inside a form.
func (p *provider) signed(h http.Header, body []byte) []byte {
	if p.signsPayload {
		if payload, err := p.document(h, body); err == nil {
			return payload
		}
	}
	return body
}

func decode[T any](body []byte) (value T, err error) {
	if err := json.Unmarshal(body, &value); err != nil {
		return value, fmt.Errorf("%w: %w", errPayload, err)
	}
	return value, nil
}

// ofRef returns the push for one full reference name.
func ofRef(ref string, deleted bool) push {
	if tag, is := strings.CutPrefix(ref, "refs/tags/"); is && tag != "" { // also a deleted one, whose deployment may wait
		return push{tags: []string{tag}}
	}
	branch, is := strings.CutPrefix(ref, "refs/heads/")
	switch {
	case !is || branch == "":
		return push{ignored: "it is not about a branch or a tag"}
	case deleted:
		return push{ignored: "the branch was deleted"}
	}
	return push{branches: []string{branch}}
}

// readRef reads what GitHub, Gitea and Forgejo send.
func readRef(body []byte) (push, error) {
	m, err := decode[struct {
		Ref     string `json:"ref"`
		Deleted bool   `json:"deleted"`
		After   string `json:"after"`
	}](body)
	return ofRef(m.Ref, m.Deleted || zero(m.After)), err
}

// zero reports whether a commit id consists of zeros, which stands for no commit.
func zero(commit string) bool { return commit != "" && strings.Trim(commit, "0") == "" }

// readGitlab reads what GitLab sends, for a project and for the whole system.
func readGitlab(body []byte) (push, error) {
	m, err := decode[struct {
		Kind  string `json:"object_kind"`
		Event string `json:"event_name"`
		Ref   string `json:"ref"`
		After string `json:"after"`
	}](body)
	if err == nil && m.Kind != "push" && m.Event != "push" && m.Kind != "tag_push" && m.Event != "tag_push" {
		return push{ignored: "it is not about a push"}, nil
	}
	return ofRef(m.Ref, zero(m.After)), err
}

// readBitbucket reads what Bitbucket Cloud and Data Center send.
func readBitbucket(body []byte) (push, error) {
	type reference struct {
		Type string `json:"type"`
		Name string `json:"name"`
	}
	m, err := decode[struct {
		Push struct {
			Changes []struct {
				New *reference `json:"new"`
			} `json:"changes"`
		} `json:"push"`
		Changes []struct {
			Type string `json:"type"`
			Ref  struct {
				ID string `json:"id"`
			} `json:"ref"`
		} `json:"changes"`
	}](body)
	if err != nil {
		return push{}, err
	}
	var p push
	for _, change := range m.Push.Changes {
		switch {
		case change.New == nil || change.New.Name == "":
		case change.New.Type == "branch":
			p.branches = append(p.branches, change.New.Name)
		case change.New.Type == "tag" || change.New.Type == "annotated_tag":
			p.tags = append(p.tags, change.New.Name)
		}
	}
	for _, change := range m.Changes {
		one := ofRef(change.Ref.ID, change.Type == "DELETE")
		p.branches = append(p.branches, one.branches...)
		p.tags = append(p.tags, one.tags...)
	}
	if len(p.branches)+len(p.tags) == 0 {
		p.ignored = "no branch was moved"
	}
	return p, nil
}

// readGeneric reads {"ref": "refs/heads/main"} or {"branch": "main"}; a body
// that names neither, or is empty, means every branch.
func readGeneric(body []byte) (push, error) {
	if len(bytes.TrimSpace(body)) == 0 {
		return push{any: true}, nil
	}
	m, err := decode[struct {
		Ref    string `json:"ref"`
		Branch string `json:"branch"`
	}](body)
	switch {
	case err != nil:
		return push{}, err
	case m.Branch != "":
		return push{branches: []string{m.Branch}}, nil
	case m.Ref != "" && !strings.Contains(m.Ref, "/"):
		return push{branches: []string{m.Ref}}, nil
	case m.Ref != "":
		return ofRef(m.Ref, false), nil
	}
	return push{any: true}, nil
}
