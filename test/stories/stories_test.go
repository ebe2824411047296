// Package stories plays random stories of commits and decisions against real nodes, and compares what clients read before and
// after each activation with what its plan said.
package stories

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

var stories = flag.Uint64("stories", 2, "how many stories are played, with the seeds from HONUA_TEST_SEED on")

const (
	staging    = "staging"
	production = "production"

	awaiting = pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL
	pending  = pb.DeploymentState_DEPLOYMENT_STATE_PENDING
)

// story is one cluster with what has happened to it. Production is paused between two releases, like one with a window.
type story struct {
	*harness.Cluster
	t      *testing.T
	random *rand.Rand
	serial int
	// healthyFor is how long the gate lasts.
	healthyFor string

	head    string
	configs map[string]config
	history []config
	// views has what was read last of each set of layers. If production activates two versions in a row, the first one may
	// have been read only in staging.
	views map[string]view
	// checked is the newest activation of each environment that was compared with its plan.
	checked map[string]*pb.Activation
	// policy is the one in effect in production after the checked activation.
	policy policy
	// bases has, for each commit, the commits that production has served since that commit or since the last rollback.
	bases map[string][]string
	// seen has the plan that each approver of a deployment saw, and rollbackPlan that of the newest rollback.
	seen         map[string]map[string]changes
	rollbackPlan *pb.Plan
	// inspect checks what is new in an environment, and approvers are the people who approve.
	inspect   func(*pb.Environment)
	approvers []string
	// approved is told of each approval, with the plan that was shown. It may be nil.
	approved func(d *pb.Deployment, plan *pb.Plan)
}

func pick[T any](s *story, list []T) T { return list[s.random.IntN(len(list))] }

// I5, I18, I19, I24: each activation makes exactly the changes in its plan, and every risky change was approved.
func TestThePlanIsTrue(t *testing.T) {
	seed.LogCommand(t)
	seed.Each(t, *stories, func(t *testing.T, seed uint64) {
		t.Parallel()
		s := newStory(t, seed, harness.Options{})
		s.begin(s.newPolicy())
		steps := []func(){
			s.push, s.push, s.push, s.revert, s.forcePush, s.approve, s.approve, s.killLeader,
			func() { s.rollBack(production) }, func() { s.rollBack(staging) },
		}
		for range 3 {
			s.push()
			s.approve()
			for range 3 {
				pick(s, steps)()
			}
			s.release()
			if s.random.IntN(3) > 0 {
				s.approve()
				s.release()
			}
		}
		s.AwaitEqualStates()
	})
}

// I24: a rollback keeps the stricter value of each policy field, and the resulting policy applies to the next deployment.
func TestRetainedPolicyGovernsTheNextDeployment(t *testing.T) {
	t.Parallel()
	seed.LogCommand(t)
	s := newStory(t, 1, harness.Options{})
	s.begin(policy{Always: true, Approvers: 1})
	deploy := func(p policy) {
		s.commit(config{Layers: s.configs[s.head].Layers, Policy: p}, "policy")
		s.poll()
		s.approve()
		s.release()
		if s.policy != p {
			t.Fatalf("production has the policy %+v, want %+v", s.policy, p)
		}
	}
	deploy(policy{Approvers: 2})
	s.rollBack(production)
	if kind := s.checked[production].GetKind(); kind != "rollback" {
		t.Fatalf("the last activation is a %s, want a rollback", kind)
	}
	deploy(policy{Approvers: 1})
}

func newStory(t *testing.T, seed uint64, options harness.Options) *story {
	s := &story{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), configs: map[string]config{}, views: map[string]view{},
		checked: map[string]*pb.Activation{}, bases: map[string][]string{}, seen: map[string]map[string]changes{}, healthyFor: "00:00:01",
	}
	s.inspect = s.check
	s.approvers = []string{"ana", "bob"}
	options.Idle = true
	options.Environments = []string{staging, production}
	options.PollSeconds = 3600
	s.Cluster = harness.Start(t, options)
	return s
}

// begin starts the nodes, and lets both environments serve two layers.
func (s *story) begin(p policy) {
	s.commit(config{Layers: map[string]*layer{"roads": s.newLayer(), "wells": s.newLayer()}, Policy: p}, "first")
	s.start()
}

// start starts the nodes, lets both environments serve the head, and pauses production.
func (s *story) start() {
	for _, n := range s.Nodes {
		n.Start()
	}
	s.Leader()
	s.settle()
	s.pause()
	s.CLI("deployment", "approve", s.await(production, false).GetWaiting()[0].GetId(), "--override", "--reason", "first").Expect(s.t, 0)
	s.settle()
}

// change gives a command until it is executed or refused, and reports whether it was executed.
func (s *story) change(call func(ctx context.Context, requestID string) error) (executed bool) {
	s.t.Helper()
	id := fmt.Sprint("request-", rand.Uint64())
	harness.Eventually(s.t, harness.DeployWithin, func() error {
		err := call(s.t.Context(), id)
		executed = err == nil
		if errors.Is(err, client.ErrRefused) {
			s.t.Log("refused:", err)
			return nil
		}
		return err
	})
	return executed
}

func (s *story) plan(request *pb.PlanDeploymentRequest) (answer *pb.PlanDeploymentResponse) {
	s.change(func(ctx context.Context, _ string) (err error) {
		answer, err = s.Client().Deployments().PlanDeployment(ctx, request)
		return err
	})
	return answer
}

func (s *story) push() {
	s.commit(s.edit(s.configs[s.head]))
	s.poll()
}

// revert commits an earlier configuration, sometimes with a new change: an old export.
func (s *story) revert() {
	c := pick(s, s.history)
	what := "nothing else"
	if s.random.IntN(2) == 0 {
		c, what = s.edit(c)
	}
	s.commit(c, "revert, and "+what)
	s.poll()
}

func (s *story) forcePush() {
	c, what := s.edit(s.history[len(s.history)-2])
	s.commit(c, "amended: "+what, "--amend")
	s.poll()
}

func (s *story) poll() {
	s.change(func(ctx context.Context, id string) error {
		_, err := s.Client().Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{RequestId: id, Environment: staging})
		return err
	})
	s.settle()
}

func (s *story) killLeader() {
	leader := s.Leader()
	s.t.Log("kill", leader.ID)
	leader.Kill()
	leader.Start()
}

// approve approves all that asks for it in production, the oldest first.
func (s *story) approve() {
	for _, d := range s.await(production, false).GetWaiting() {
		s.approveOne(d)
	}
}

func (s *story) approveOne(d *pb.Deployment) {
	for _, who := range s.approvers {
		shown := s.plan(&pb.PlanDeploymentRequest{Id: d.GetId()})
		var keys []string
		for _, reason := range shown.GetDeployment().GetReview() {
			keys = append(keys, reason.GetKey())
		}
		if shown.GetDeployment().GetState() == awaiting && s.change(func(ctx context.Context, id string) error {
			_, err := s.Client().Deployments().ApproveDeployment(ctx, &pb.ApproveDeploymentRequest{
				RequestId: id, Id: d.GetId(), Approver: who, ExpectedPlanId: shown.GetDeployment().GetPlanId(), AcceptedKeys: keys,
			})
			return err
		}) {
			s.t.Logf("%s approves %.7s in %s: %s", who, d.GetCommit(), d.GetEnvironment(), shown.GetDeployment().GetApprovalReasons())
			if s.seen[d.GetId()] == nil {
				s.seen[d.GetId()] = map[string]changes{}
			}
			s.seen[d.GetId()][who] = promised(shown.GetPlan())
			if s.approved != nil {
				s.approved(d, shown.GetPlan())
			}
		}
	}
}

// rollBack republishes, so that all of its plan is served.
func (s *story) rollBack(environment string) {
	s.rollbackPlan = s.plan(&pb.PlanDeploymentRequest{Environment: environment, Rollback: true}).GetPlan()
	done := s.change(func(ctx context.Context, id string) error {
		request := &pb.RollbackDeploymentRequest{RequestId: id, Environment: environment, Reason: "wrong", Actor: s.approvers[0], Republish: true}
		_, err := s.Client().Deployments().RollbackDeployment(ctx, request)
		return err
	})
	if done != (s.rollbackPlan != nil) {
		s.t.Fatalf("the rollback was executed: %t, and its plan was %v", done, s.rollbackPlan)
	}
	if done {
		maps.DeleteFunc(s.seen, func(id string, _ map[string]changes) bool { return strings.HasPrefix(id, environment) })
	}
	s.settle()
}

func (s *story) pause() {
	s.change(func(ctx context.Context, id string) error {
		_, err := s.Client().Environments().PauseEnvironment(ctx, &pb.PauseEnvironmentRequest{RequestId: id, Environment: production, Reason: "window"})
		return err
	})
}

// release lets production deploy all that may begin. Sometimes the leader dies meanwhile.
func (s *story) release() {
	s.change(func(ctx context.Context, id string) error {
		_, err := s.Client().Environments().ResumeEnvironment(ctx, &pb.ResumeEnvironmentRequest{RequestId: id, Environment: production})
		return err
	})
	if s.random.IntN(8) == 0 {
		s.killLeader()
	}
	s.await(production, true)
	s.pause()
	s.settle()
}

// await waits until an environment knows the head and does nothing. If drained is set, nothing may be left that begins by itself.
func (s *story) await(name string, drained bool) (e *pb.Environment) {
	s.t.Helper()
	harness.Eventually(s.t, harness.DeployWithin, func() (err error) {
		e, err = s.Environment(name)
		if err != nil {
			return err
		}
		if e.GetLatestCommit() != s.head || e.GetOperation() != nil {
			return fmt.Errorf("%s is at %.7s, and does %v; %s", name, e.GetLatestCommit(), e.GetOperation(), e.GetPollError())
		}
		for _, d := range e.GetWaiting() {
			onHold := slices.ContainsFunc(e.GetHolds(), func(h *pb.Hold) bool { return h.GetDigest() == d.GetDigest() })
			explained := d.GetWaitingCode() == "gate_closed" || (onHold && d.GetWaitingFor() != "")
			if d.GetPlanStale() || (drained && d.GetState() == pending && !explained) {
				return fmt.Errorf("%s of %.7s has a stale plan (%t), or %s", d.GetId(), d.GetCommit(), d.GetPlanStale(), d.GetWaitingFor())
			}
		}
		return nil
	})
	return e
}

// settle lets staging deploy the head, and checks what is new in both environments.
func (s *story) settle() {
	s.t.Helper()
	for {
		e := s.await(staging, true)
		s.inspect(e)
		if len(e.GetWaiting()) == 0 {
			break
		}
		s.approveOne(e.GetWaiting()[0])
	}
	s.inspect(s.await(production, false))
}

// check reads an environment, and compares each new activation with its plan.
func (s *story) check(e *pb.Environment) {
	s.t.Helper()
	name := e.GetName()
	if e.GetActivationIndex() == s.checked[name].GetIndex() {
		return
	}
	layers := func(commit string) string { return encode(s.configs[commit].Layers) }
	var activations []*pb.Activation
	var now view
	harness.Eventually(s.t, harness.DeployWithin, func() (err error) {
		activations, err = s.Activations(name)
		if err == nil {
			now, err = read(s.t.Context(), s.Nodes[int(e.GetActivationIndex())%len(s.Nodes)], name, e.GetActiveDigest())
		}
		return err
	})
	if earlier := s.views[layers(e.GetDeployedCommit())]; earlier != nil && len(differences(earlier, now)) > 0 {
		s.t.Fatalf("the same layers are served in two ways: %v", differences(earlier, now))
	}
	s.views[layers(e.GetDeployedCommit())] = now
	for _, a := range activations[s.checked[name].GetIndex():e.GetActivationIndex()] {
		from := s.checked[name].GetCommit()
		happened := differences(s.views[layers(from)], s.views[layers(a.GetCommit())])
		if name == production && s.policyAfter(a) != s.policy {
			happened["policy"] = true
		}
		plan := s.rollbackPlan
		if a.GetKind() == "deploy" {
			plan = s.plan(&pb.PlanDeploymentRequest{Id: a.GetDeploymentId()}).GetPlan()
		}
		got := slices.Sorted(maps.Keys(happened))
		said := slices.Sorted(maps.Keys(promised(plan)))
		s.t.Logf("%s of %.7s in %s: %q", a.GetKind(), a.GetCommit(), name, got)
		if !slices.Equal(got, said) {
			s.t.Fatalf("readers got %q, and the plan said %q: %v", got, said, plan)
		}
		if name == production && a.GetKind() == "deploy" && from != "" {
			for _, base := range s.bases[a.GetCommit()] {
				earlier := differences(s.views[layers(base)], s.views[layers(a.GetCommit())])
				dropLaterNarrowing(happened, earlier)
			}
			s.checkApprovals(a, happened)
		}
		if name == production {
			s.recordBase(a)
			s.policy = s.policyAfter(a)
		}
		s.checked[name] = a
	}
}

// policyAfter returns the policy that is in effect after an activation in production. A rollback never weakens it (I24).
func (s *story) policyAfter(a *pb.Activation) policy {
	next := s.configs[a.GetCommit()].Policy
	if a.GetKind() == "rollback" {
		return next.stricter(s.policy)
	}
	return next
}

// recordBase records an activation in production as a base of all commits. After a rollback, earlier plans do not count.
func (s *story) recordBase(a *pb.Activation) {
	for commit, bases := range s.bases {
		if a.GetKind() == "rollback" {
			bases = nil
		}
		s.bases[commit] = append(bases, a.GetCommit())
	}
}

// dropLaterNarrowing drops the removed layers and columns that an earlier plan lacked. They only undo what another
// deployment added in the meantime, so they need no new approval.
func dropLaterNarrowing(happened, earlier changes) {
	maps.DeleteFunc(happened, func(change string, _ bool) bool {
		narrows := strings.HasSuffix(change, ": removed") || strings.Contains(change, ": loses ")
		return narrows && !earlier[change]
	})
}

// checkApprovals checks that as many people as the policy asks for have approved a plan with all risky changes that happened.
func (s *story) checkApprovals(a *pb.Activation, happened changes) {
	s.t.Helper()
	maps.DeleteFunc(happened, func(_ string, risky bool) bool { return !risky })
	risky := slices.Sorted(maps.Keys(happened))
	informed := 0
	for _, saw := range s.seen[a.GetDeploymentId()] {
		if !slices.ContainsFunc(risky, func(change string) bool { return !saw[change] }) {
			informed++
		}
	}
	if (s.policy.Always || len(risky) > 0) && informed < s.policy.Approvers {
		s.t.Fatalf("%s needs %d approvals of %q, and people saw %v", a.GetDeploymentId(), s.policy.Approvers, risky, s.seen[a.GetDeploymentId()])
	}
	delete(s.seen, a.GetDeploymentId())
}
