package leader

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/gitsync/retryafter"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// checkTimeout limits one test of whether a node can read the repository. It is half the timeout of a poll. With equal
// timeouts, a Git server that is slow for all nodes could just miss the leader's deadline and just meet another node's,
// and cause a pointless handover.
const checkTimeout = 10 * time.Second

// gitFault is a failure to read a branch that may affect only this node (see mayBeLocal).
type gitFault struct {
	branch string
	// fetch means that looking up the head succeeded, but fetching the commit failed.
	fetch bool
	text  string
}

// mayBeLocal reports whether a Git error with this code may be specific to this node, for example because of its
// credentials, network or disk. Other errors, such as a missing branch or a commit that is too large, would occur on
// every node.
func mayBeLocal(code string) bool {
	local := []error{
		gitsync.ErrAuth, gitsync.ErrHostKey, gitsync.ErrConfig, gitsync.ErrKeys, gitsync.ErrWorker, gitsync.ErrStorage,
		gitsync.ErrUnavailable, gitsync.ErrTimeout, gitsync.ErrRedirect, gitsync.ErrGarbage,
	}
	return slices.ContainsFunc(local, func(err error) bool { return gitsync.Code(err) == code })
}

// gitAccess is what this node knows about its access to Git. It is kept across Raft terms.
type gitAccess struct {
	mu sync.Mutex
	// faults has the branches that this node failed to read at its last attempt.
	faults map[string]gitFault
	// tracker has the Retry-After of the repository at url.
	tracker *retryafter.Tracker
	url     string
	// lastAttempt is when this node last ignored that Retry-After.
	lastAttempt time.Time
}

// retryAfter returns the Retry-After tracker that all requests of this node share. A change of the repository's URL resets
// it.
func (a *gitAccess) retryAfter(settings *fsm.Settings) *retryafter.Tracker {
	if settings == nil {
		return &retryafter.Tracker{}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.tracker == nil || a.url != settings.RepositoryURL {
		a.tracker = &retryafter.Tracker{}
		a.url = settings.RepositoryURL
	}
	return a.tracker
}

// record stores the result of an attempt to read a branch. `fault` is nil if the attempt succeeded, or failed for a
// reason that is not specific to this node.
func (a *gitAccess) record(branch string, fault *gitFault) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if fault == nil {
		delete(a.faults, branch)
		return
	}
	if a.faults == nil {
		a.faults = map[string]gitFault{}
	}
	a.faults[branch] = *fault
}

// current returns the faults, sorted by branch. It omits branches from which no environment deploys any more.
func (a *gitAccess) current(settings *fsm.Settings) (faults []gitFault) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, branch := range slices.Sorted(maps.Keys(a.faults)) {
		if environmentOnBranch(settings, branch) != "" {
			faults = append(faults, a.faults[branch])
		}
	}
	return faults
}

// environmentOnBranch returns the name of an environment that deploys from branch, or "".
func environmentOnBranch(settings *fsm.Settings, branch string) string {
	if settings == nil {
		return ""
	}
	for _, e := range settings.Environments {
		if e.Branch == branch {
			return e.Name
		}
	}
	return ""
}

// RepositoryError returns why this node's last attempt to read the repository failed. It returns "" if that attempt
// succeeded, or if the node has never tried.
func (l *Leader) RepositoryError() string {
	if faults := l.access.current(l.config.Store.State().Settings()); len(faults) > 0 {
		return faults[0].text
	}
	return ""
}

// CheckRepository makes one attempt to read the repository from this node. A leader that cannot reach Git calls it to find a
// successor that can. If the request announces a pause or its end, the node only records that.
func (l *Leader) CheckRepository(ctx context.Context, r *pb.CheckRepositoryRequest) (*pb.CheckRepositoryResponse, error) {
	pauses := l.access.retryAfter(l.config.Store.State().Settings())
	if r.GetEndPause() {
		pauses.End()
		return &pb.CheckRepositoryResponse{}, nil
	}
	if left := time.Duration(r.GetPauseMs()) * time.Millisecond; left > 0 {
		pauses.Extend(retryafter.Pause{Text: r.GetPauseReason(), Until: time.Now().Add(left)})
		return &pb.CheckRepositoryResponse{}, nil
	}
	ctx = retryafter.NewContext(ctx, pauses)
	attempts := []gitFault{{branch: r.GetBranch(), fetch: r.GetFetch()}}
	if r.GetBranch() == "" {
		attempts = l.access.current(l.config.Store.State().Settings())
	}
	response := &pb.CheckRepositoryResponse{}
	for _, attempt := range attempts {
		fetched, err := l.config.tryRepository(ctx, attempt.branch, attempt.fetch)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		var fault *gitFault
		if err != nil {
			response.Error = errorText(err)
			fault = faultOf(attempt.branch, fetched, gitsync.Code(err), response.GetError())
		}
		if !pauses.Current().Active() { // a rate limit says nothing about this node's access
			l.access.record(attempt.branch, fault)
		}
	}
	return response, nil
}

// faultOf returns the gitFault for an error code, or nil if the error does not indicate a problem with this node. A
// fetch that timed out does not count as a fault, because a first clone can be slow on any node.
func faultOf(branch string, fetch bool, code, text string) *gitFault {
	slowFetch := fetch && code == gitsync.Code(gitsync.ErrTimeout)
	if !mayBeLocal(code) || slowFetch {
		return nil
	}
	return &gitFault{branch: branch, fetch: fetch, text: text}
}

var errUnknownBranch = errors.New("no environment follows this branch")

// tryRepository looks up the head of a branch and, if `fetch` is set, also fetches that commit. `fetched` reports
// whether the fetch was attempted.
func (c Config) tryRepository(ctx context.Context, branch string, fetch bool) (fetched bool, err error) {
	settings := c.Store.State().Settings()
	environment := environmentOnBranch(settings, branch)
	if environment == "" {
		return false, errUnknownBranch
	}
	repository, err := c.Open(settings, branch)
	if err != nil {
		return false, err
	}
	defer repository.Close()
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	head, _, err := repository.Resolve(ctx)
	if err == nil && fetch {
		fetched = true
		_, err = readOne(ctx, repository, gitsync.Request{
			Commit: head, Deployed: head, Environment: environment, Selector: noDataFiles{},
			Verification: verification(settings, environment),
		})
	}
	switch {
	case err == nil, gitsync.KindOf(err) == gitsync.Content: // an error about the content shows that access works
		return fetched, nil
	case ctx.Err() != nil:
		return fetched, gitsync.ErrTimeout
	}
	return fetched, err
}

// noDataFiles selects no data files, so that fetching a commit downloads only its configuration.
type noDataFiles struct{}

func (noDataFiles) Select(string, []gitsync.File) gitsync.Selection { return gitsync.Selection{} }
