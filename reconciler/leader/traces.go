package leader

import (
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/tracing"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The names of the leader's spans. Package node has its own.
const (
	spanDeployment = "deployment"
	spanRollback   = "rollback"
	spanPoll       = "poll"
	spanRead       = "read"
	spanCheck      = "check"
	spanUpload     = "upload"
	spanStage      = "ask to stage"
	spanVerify     = "ask to verify"
)

// subject returns the subject of a commit's trace.
func (l *controlLoop) subject(environment, commit string) tracing.Subject {
	return tracing.Subject{ClusterID: l.Store.State().Meta().ClusterID, Environment: environment, Commit: commit}
}

// span begins a span of a commit's trace.
func (l *controlLoop) span(ctx context.Context, name, environment, commit string, more ...attribute.KeyValue) (context.Context, trace.Span) {
	subject := l.subject(environment, commit)
	return l.Tracer.Start(subject.Context(ctx), name, subject.Attributes(more...))
}

// requestSpan begins the span of a request to a node.
func (l *controlLoop) requestSpan(ctx context.Context, state *fsm.State, q Question) (context.Context, trace.Span) {
	name := spanStage
	if q.Verify {
		name = spanVerify
	}
	_, commit, _ := commitInProgress(state, q.Environment)
	return l.span(ctx, name, q.Environment, commit, attribute.String("honua.node", q.Node))
}

// traceFetch sends spans for the poll, the read and the check of a commit.
func (p *poller) traceFetch(ctx context.Context, begun, ended time.Time, found Finding) {
	past := func(name string, begun, ended time.Time, err error, more ...attribute.KeyValue) {
		subject := p.subject(found.Candidate.Environment, found.Candidate.Commit)
		_, span := p.Tracer.Start(subject.Context(ctx), name, trace.WithTimestamp(begun), subject.Attributes(more...))
		tracing.End(span, err, trace.WithTimestamp(ended))
	}
	past(spanPoll, p.begun, p.responded, nil)
	past(spanRead, begun, ended, found.Err)
	if c := found.Candidate; found.Fetched != nil {
		past(spanCheck, ended, time.Now(), nil, attribute.String("honua.digest", c.Digest), attribute.StringSlice("honua.problems", limitProblems(c.Problems)))
	}
}

// decisionOf names a proposal that belongs to a commit's trace; ok is false for others.
func (l *controlLoop) decisionOf(p *pb.Payload) (name, environment, commit string, ok bool) {
	switch c := p.GetCommand().(type) {
	case *pb.Payload_CreateDeployment:
		return "create", c.CreateDeployment.GetEnvironment(), c.CreateDeployment.GetCommit(), true
	case *pb.Payload_BeginStaging:
		d := l.Store.State().Deployment(c.BeginStaging.GetDeploymentId())
		if d == nil {
			return "", "", "", false
		}
		return "begin staging", d.Environment, d.Commit, true
	case *pb.Payload_RecordStaging:
		name = "record staging"
		environment = c.RecordStaging.GetEnvironment()
	case *pb.Payload_Activate:
		name = "decide to activate"
		environment = c.Activate.GetEnvironment()
	case *pb.Payload_FinishDeployment:
		name = "finish"
		environment = c.FinishDeployment.GetEnvironment()
	default:
		return "", "", "", false
	}
	_, commit, ok = commitInProgress(l.Store.State(), environment)
	return name, environment, commit, ok
}

// commitInProgress returns the operation in an environment and its commit.
func commitInProgress(state *fsm.State, environment string) (op *fsm.Operation, commit string, ok bool) {
	env := state.Environment(environment)
	if env == nil || env.Operation == nil {
		return nil, "", false
	}
	target := state.Deployment(env.Operation.TargetID)
	if target == nil {
		return nil, "", false
	}
	return env.Operation, target.Commit, true
}

// traced proposes a command and sends a span for it. If the command ends an operation, it also sends the operation's
// span.
func (l *controlLoop) traced(ctx context.Context, payload *pb.Payload) (fsm.Result, error) {
	name, environment, commit, ok := l.decisionOf(payload)
	if !ok {
		return l.Proposer.Propose(ctx, l.term, payload)
	}
	before, _, _ := commitInProgress(l.Store.State(), environment)
	ctx, span := l.span(ctx, name, environment, commit)
	result, err := l.Proposer.Propose(ctx, l.term, payload)
	tracing.End(span, errors.Join(err, result.Err()))
	if err == nil {
		l.traceEnd(ctx, environment, commit, before)
	}
	return result, err
}

// traceEnd sends the span of an operation that is over now.
func (l *controlLoop) traceEnd(ctx context.Context, environment, commit string, before *fsm.Operation) {
	state := l.Store.State()
	if now, _, _ := commitInProgress(state, environment); before == nil || (now != nil && now.ID == before.ID) {
		return
	}
	d := state.Deployment(before.DeploymentID)
	if d == nil {
		return
	}
	about := l.subject(environment, d.Commit).Attributes(attribute.String("honua.deployment", d.ID), attribute.String("honua.state", d.State.String()))
	var span trace.Span
	if before.TargetID == before.DeploymentID {
		span = l.subject(environment, commit).StartRoot(ctx, l.Tracer, spanDeployment, trace.WithTimestamp(time.UnixMilli(d.Created)), about)
	} else {
		_, span = l.Tracer.Start(l.subject(environment, commit).Context(ctx), spanRollback, trace.WithTimestamp(time.UnixMilli(before.Begun)), about)
	}
	if d.State == fsm.Failed {
		span.SetStatus(codes.Error, d.Error)
	}
	span.End()
}
