package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/githost"
)

// The statuses of commits, as each Git host has them:
// GitHub, https://docs.github.com/en/rest/commits/statuses: 1,000 for a commit and context, 140 characters of description.
// GitLab, https://docs.gitlab.com/api/commits/#commit-status: 255 characters; the same state twice is an error, and so is an
// empty address.
// Gitea and Forgejo, /api/swagger of each server: as GitHub, below /api/v1.

// commitStatus is a status as each host shows it.
type commitStatus struct {
	Context, State, Description, URL string
}

// statusHost describes the API for statuses of one kind of Git host.
type statusHost struct {
	// list is the path of a commit's statuses, which include those of a context, and create the path for a new one.
	list   func(repository, commit, context string) string
	create func(repository, commit string) string
	token  func(token string) (header, value string)
	states map[string]string
	// parse reads the answer of list, and body writes a status.
	parse func(answer []byte) ([]hostStatus, error)
	body  func(commitStatus, pipeline) any
}

// The states of a deployment, as far as a commit's status can show them.
const (
	statusWaits    = "waits"
	statusGoesOn   = "goes on"
	statusDone     = "done"
	statusFailed   = "failed"
	statusReplaced = "replaced"
)

func statusHosts() map[string]statusHost {
	github := statusHost{
		list:   func(r, c, _ string) string { return "/repos/" + r + "/commits/" + c + "/status?per_page=100" },
		create: func(r, c string) string { return "/repos/" + r + "/statuses/" + c },
		token:  func(t string) (string, string) { return "Authorization", "Bearer " + t },
		states: map[string]string{statusWaits: "pending", statusGoesOn: "pending", statusDone: "success", statusFailed: "failure", statusReplaced: "success"},
		parse: func(answer []byte) ([]hostStatus, error) {
			var combined struct {
				Statuses []hostStatus `json:"statuses"`
			}
			err := json.Unmarshal(answer, &combined)
			return combined.Statuses, err
		},
		body: func(s commitStatus, _ pipeline) any {
			return map[string]string{"state": s.State, "context": s.Context, "description": s.Description, "target_url": s.URL}
		},
	}
	gitea := github
	gitea.list = func(r, c, _ string) string { return "/repos/" + r + "/commits/" + c + "/status?limit=50" }
	gitea.token = func(t string) (string, string) { return "Authorization", "token " + t }
	gitlab := statusHost{
		list: func(r, c, context string) string { // GitLab lists every CI job too, the oldest first
			return "/projects/" + url.PathEscape(r) + "/repository/commits/" + c + "/statuses?per_page=100&name=" + url.QueryEscape(context)
		},
		create: func(r, c string) string { return "/projects/" + url.PathEscape(r) + "/statuses/" + c },
		token:  func(t string) (string, string) { return "PRIVATE-TOKEN", t },
		states: map[string]string{statusWaits: "pending", statusGoesOn: "running", statusDone: "success", statusFailed: "failed", statusReplaced: "canceled"},
		parse: func(answer []byte) (list []hostStatus, err error) {
			err = json.Unmarshal(answer, &list)
			return list, err
		},
		body: func(s commitStatus, in pipeline) any {
			body := map[string]any{"state": s.State, "name": s.Context, "description": s.Description}
			if s.URL != "" {
				body["target_url"] = s.URL
			}
			if in.Ref != "" {
				body["ref"] = in.Ref
			}
			if in.ID != 0 {
				body["pipeline_id"] = in.ID
			}
			return body
		},
	}
	return map[string]statusHost{"github": github, "gitlab": gitlab, "gitea": gitea, "forgejo": gitea}
}

// hostStatus has the fields of all hosts: GitHub's state and context, GitLab's status and name, Gitea's status and
// context.
type hostStatus struct {
	pipeline

	State       string `json:"state"`
	Status      string `json:"status"`
	Context     string `json:"context"`
	Name        string `json:"name"`
	Description string `json:"description"`
	TargetURL   string `json:"target_url"`
}

// pipeline is where GitLab files a status. Unless it is named, GitLab takes the commit's newest one, on any branch.
type pipeline struct {
	ID  int64  `json:"pipeline_id"`
	Ref string `json:"ref"`
}

// pipelineFor returns the pipeline that has an unfinished status of this context, or else the deployment's tag or branch.
// d is nil if the deployment has left the history.
func pipelineFor(context string, list []hostStatus, d *fsm.Deployment) pipeline {
	for _, s := range list {
		unfinished := s.Status == "pending" || s.Status == "running"
		if unfinished && strings.EqualFold(s.Name, context) {
			return s.pipeline
		}
	}
	if d == nil {
		return pipeline{}
	}
	return pipeline{Ref: cmp.Or(d.Tag, d.Branch)}
}

// statusFor finds the newest status of a context; nil if there is none.
func statusFor(context string, list []hostStatus) *commitStatus {
	for _, s := range list {
		if strings.EqualFold(s.Context+s.Name, context) {
			return &commitStatus{Context: context, State: s.State + s.Status, Description: s.Description, URL: s.TargetURL}
		}
	}
	return nil
}

// statusOf says what an event means for its commit. The texts are fixed, because strangers can read them (I40).
func statusOf(e *fsm.Event) (state, description string) {
	switch e.Kind {
	case fsm.EventApproval:
		return statusWaits, "Waits for approval"
	case fsm.EventApproved:
		return statusGoesOn, "Approved"
	case fsm.EventCompleted:
		return statusDone, "Deployed to " + e.Environment
	case fsm.EventSuperseded:
		return statusReplaced, "Not deployed: a newer commit took its place"
	case fsm.EventRolledBack:
		return statusFailed, "Rolled back"
	case fsm.EventRejected:
		return statusFailed, "Rejected"
	case fsm.EventExpired:
		return statusFailed, "Nobody approved it in time"
	default:
		return statusFailed, "Failed or cancelled"
	}
}

// setStatus writes the status of an event's commit, unless that is what the host shows already.
func (s *sender) setStatus(ctx context.Context, state *fsm.State, to *fsm.Notification, e *fsm.Event, m *message) error {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	host, path, base, header, err := s.statusTarget(state.Settings().RepositoryURL, to)
	if err != nil {
		return err
	}
	outcome, description := statusOf(e)
	want := commitStatus{
		Context: "honua/" + e.Environment, State: host.states[outcome], Description: description, URL: m.link,
	}
	answer, err := s.call(ctx, request{method: http.MethodGet, address: base + host.list(path, e.Commit, want.Context), header: header})
	if err != nil {
		return err
	}
	list, err := host.parse(answer)
	if err != nil {
		return failed("it does not answer as a Git host of this kind does")
	}
	if known := statusFor(want.Context, list); known != nil && *known == want {
		return nil
	}
	body, err := json.Marshal(host.body(want, pipelineFor(want.Context, list, state.Deployment(e.DeploymentID))))
	if err != nil {
		return failed("the status cannot be written")
	}
	answer, err = s.call(ctx, request{method: http.MethodPost, address: base + host.create(path, e.Commit), header: header, body: body})
	refused, ok := errors.AsType[*failure](err)
	if !ok {
		return err
	}
	switch {
	case strings.Contains(string(answer), "Cannot transition status"):
		return nil // GitLab has this state already, with another description
	case strings.Contains(string(answer), "Resource lock"):
		refused.final = false // GitLab is writing another status of this commit at the moment
	}
	return refused
}

// checkStatus checks that the host lets the repository be read. A test sets no status.
func (s *sender) checkStatus(ctx context.Context, repository string, to *fsm.Notification) error {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	host, path, base, header, err := s.statusTarget(repository, to)
	if err != nil {
		return err
	}
	_, err = s.call(ctx, request{method: http.MethodGet, address: base + strings.TrimSuffix(host.create(path, ""), "/statuses/"), header: header})
	return err
}

// statusTarget returns the host of the repository, and how to call its API.
func (s *sender) statusTarget(repository string, to *fsm.Notification) (host statusHost, path, base string, header map[string]string, err error) {
	name, path := githost.Location(repository)
	kind := to.Provider
	if kind == "" {
		kind = githost.Kind(name)
	}
	host, known := statusHosts()[kind]
	switch {
	case path == "":
		return host, "", "", nil, failed("the repository is not on a Git host: its URL must begin with https:// or ssh://")
	case !known:
		return host, "", "", nil, failed("Provider is needed: github, gitlab, gitea or forgejo")
	}
	token, err := s.secret("Token", to.Token)
	if err != nil {
		return host, "", "", nil, err
	}
	configured := ""
	if to.URL != "" {
		configured, err = s.secret("Url", to.URL)
		if err != nil {
			return host, "", "", nil, err
		}
	}
	base, path = githost.API(kind, repository, configured)
	key, value := host.token(token)
	return host, path, base, map[string]string{key: value, "Accept": "application/json"}, nil
}
