package leader

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func sprintf(format string, args ...any) string { return fmt.Sprintf(format, args...) }

// maxErrorText is the most bytes of an error's text that the replicated state keeps.
const maxErrorText = 1000

// errorText returns the text of an error for the replicated state. It is cut, because parts of it may come from a
// repository.
func errorText(err error) string { return truncate(err.Error(), maxErrorText) }

func truncate(text string, limit int) string {
	return strings.ToValidUTF8(excerpt.Bytes(text, limit), "\uFFFD")
}

// maxPollSilence is the longest time without a line about polls at the default log level, unless polls are rarer.
const maxPollSilence = 10 * time.Minute

// logPoll logs a poll. At the default level it logs the first ones and then ever fewer, so that an operator sees that
// polling works, and an idle log stays short.
func (p *poller) logPoll(ctx context.Context) {
	p.Logger.DebugContext(ctx, sprintf(msgPolling, p.watcher.branch))
	if now := p.Now(); !now.Before(p.logAt) {
		p.Logger.InfoContext(ctx, sprintf(msgWatcherPolling, p.watcher.branch))
		p.logAt = now.Add(min(now.Sub(p.controlLoop.begun)/2, maxPollSilence))
	}
}

// logHead logs the messages about the branch's head.
func (p *poller) logHead(ctx context.Context, head string) {
	if p.head == "" {
		p.head = p.recorded()
	}
	switch {
	case p.head == "":
		p.Logger.InfoContext(ctx, sprintf(msgInitial, head))
	case p.head == head:
		p.Logger.DebugContext(ctx, msgNothing)
	default:
		p.Logger.InfoContext(ctx, sprintf(msgDetected, p.head, head))
		p.Logger.InfoContext(ctx, sprintf(msgWatcherDetected, p.head, head))
	}
	p.head = head
}

// recorded returns the head of this branch in the replicated state.
func (p *poller) recorded() string {
	for env := range p.Store.State().Environments() {
		if env.Branch == p.watcher.branch && env.LatestCommit != "" {
			return env.LatestCommit
		}
	}
	return ""
}

// logFetched logs the messages about a commit that was read.
func (p *poller) logFetched(ctx context.Context, c *Candidate, r *gitsync.Result) {
	p.Logger.InfoContext(ctx, sprintf(msgAuthor, r.Commit.Author))
	p.Logger.InfoContext(ctx, sprintf(msgMessage, firstLine(r.Commit.Message)))
	p.Logger.InfoContext(ctx, sprintf(msgChanged, r.ChangedFiles))
	p.Logger.InfoContext(ctx, sprintf(msgRelevant, r.RelevantFiles, c.Environment))
	if s := r.Signature; s.Status != gitsync.SignatureUnchecked && s.Status != gitsync.SignatureGood && len(c.Problems) == 0 {
		p.Logger.WarnContext(ctx, "the commit's signature is not good; it is let in because the verification of this environment only warns",
			"environment", c.Environment, "commit", c.Commit, "problem", signatureProblem(s))
	}
	if c.Code == codeFormat {
		p.Logger.WarnContext(ctx, msgWaitsForFormat, "environment", c.Environment, "commit", c.Commit, "reason", c.Err)
	}
	for _, warning := range c.Warnings {
		p.Logger.WarnContext(ctx, msgWarning, "environment", c.Environment, "commit", c.Commit, "warning", warning)
	}
	for _, problem := range c.Problems {
		message := msgChecksFailed
		if strings.Contains(problem, msgInvalidJSON) {
			message = msgInvalidJSON
		}
		p.Logger.ErrorContext(ctx, message, "environment", c.Environment, "commit", c.Commit, "problem", problem)
	}
}

func (p *poller) logFinding(ctx context.Context, found Finding) {
	c := found.Candidate
	switch {
	case found.Fetched != nil:
		p.logFetched(ctx, c, found.Fetched)
	case found.Err != nil && c.Code == "":
		p.Logger.ErrorContext(ctx, msgChecksFailed, "environment", c.Environment, "commit", c.Commit, "error", found.Err)
	case found.Err != nil:
		p.Logger.WarnContext(ctx, msgReadFailed, "environment", c.Environment, "commit", c.Commit, "error", found.Err)
	}
}

// logPlan logs the problems that a comparison has found.
func (p *poller) logPlan(ctx context.Context, c *Candidate) {
	if c.Code == codeImportFailed {
		p.Logger.WarnContext(ctx, "the commit cannot be imported, and is retried", "environment", c.Environment, "commit", c.Commit, "error", c.Err)
	}
	for _, problem := range c.Problems {
		p.Logger.ErrorContext(ctx, msgChecksFailed, "environment", c.Environment, "commit", c.Commit, "problem", problem)
	}
}

// logSkippedNodes logs each node that a committed command skips or marks as unavailable (I34).
func (l *controlLoop) logSkippedNodes(ctx context.Context, payload *pb.Payload) {
	if node := payload.GetObserveNode(); node != nil && !node.GetAvailable() {
		l.Logger.WarnContext(ctx, msgNodeSkipped, "node", node.GetNodeId(), "reason", "it is unavailable")
	}
	staging := payload.GetRecordStaging()
	verification := payload.GetFinishDeployment()
	for _, id := range staging.GetLagging() {
		l.Logger.WarnContext(ctx, msgNodeSkipped, "node", id, "reason", "it has not staged the version", "environment", staging.GetEnvironment())
	}
	for _, id := range verification.GetLagging() {
		l.Logger.WarnContext(ctx, msgNodeSkipped, "node", id, "reason", "it has not verified the version", "environment", verification.GetEnvironment())
	}
}

// Operators search for the capitalized messages, and for any that the manual names, so their wording must not change.
const (
	msgStarted         = "GitWatcher started. Watching branch '%s' every %d seconds"
	msgInitial         = "Initial commit: %s"
	msgPolling         = "Polling for changes on branch '%s'"
	msgNothing         = "No new commits detected"
	msgDetected        = "Detected new commit: %s -> %s"
	msgWatcherPolling  = "GitWatcher: Polling for changes on branch '%s'"
	msgWatcherDetected = "GitWatcher detected new commit: %s -> %s"
	msgAuthor          = "Commit by: %s"
	msgMessage         = "Message: %s"
	msgChanged         = "Changed files: %d"
	msgRelevant        = "Found %d relevant files for environment '%s'"
	msgInvalidJSON     = "Invalid JSON in configuration file"
	msgPollFailed      = "The repository cannot be polled"
	msgReadFailed      = "The commit cannot be read"
	msgChecksFailed    = "The configuration was refused"
	msgWaitsForFormat  = "The commit waits for the end of the upgrade"
	msgWarning         = "The configuration has a warning"
	msgProposal        = "proposal failed"
	msgClockSkew       = "this node's clock is far from the other voters': the cluster uses theirs"
	msgNodeSilent      = "node status unavailable"
	msgNodeSkipped     = "skipping a node"
	msgUploadRefused   = "bundle upload rejected"
)
