package admin

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxTestURL limits the link of a report, in bytes.
const maxTestURL = 500

// ReportTest records the result of a test, or says what is to be tested.
func (s *deployments) ReportTest(ctx context.Context, r *pb.ReportTestRequest) (*pb.ReportTestResponse, error) {
	if err := checkReport(r); err != nil {
		return nil, err
	}
	if err := s.permit(ctx, r.GetEnvironment(), Deployer); err != nil {
		return nil, err
	}
	state, err := s.read(ctx, pb.Consistency_CONSISTENCY_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	env, err := findEnvironment(state, r.GetEnvironment())
	if err != nil {
		return nil, err
	}
	if err := checkFormat(state, format.GateTests, "reporting a test"); err != nil {
		return nil, err
	}
	followers := planning.TestFollowers(state, env.Name)
	if followers[r.GetTest()] == nil {
		return nil, unknownTest(r, slices.Sorted(maps.Keys(followers)))
	}
	if r.GetValidateOnly() {
		return s.testTarget(state, env, r, followers[r.GetTest()]), nil
	}
	if d := state.Deployment(r.GetDeploymentId()); d == nil || d.Environment != env.Name {
		return nil, &problem{failure: NotFound, reason: fsm.CodeUnknownDeployment, message: fmt.Sprintf("%s has no deployment %q", env.Name, r.GetDeploymentId())}
	}
	return s.recordTest(ctx, r)
}

func checkReport(r *pb.ReportTestRequest) error {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.name("test", r.GetTest())
	c.optionalName("actor", r.GetActor())
	if !r.GetValidateOnly() {
		c.name("deployment_id", r.GetDeploymentId())
	}
	if r.GetCommit() != "" {
		c.commit("commit", r.GetCommit())
	}
	if r.GetUrl() != "" && !isWebLink(r.GetUrl()) {
		c.add("url", "must be an HTTP or HTTPS URL without a password, of at most %d bytes", maxTestURL)
	}
	return c.err()
}

// isWebLink reports whether the console and notifications may show a text as a link.
func isWebLink(text string) bool {
	isInvisible := func(r rune) bool { return !unicode.IsGraphic(r) || unicode.IsSpace(r) }
	link, err := url.Parse(text)
	if err != nil || len(text) > maxTestURL || strings.ContainsFunc(text, isInvisible) {
		return false
	}
	return (link.Scheme == "http" || link.Scheme == "https") && link.Hostname() != "" && link.User == nil
}

func unknownTest(r *pb.ReportTestRequest, expected []string) error {
	message := fmt.Sprintf("no gate expects the test %q in %s; ", r.GetTest(), r.GetEnvironment())
	if len(expected) == 0 {
		message += "list it under after.tests in the policy of the environment that waits"
	} else {
		message += "the expected tests are " + strings.Join(expected, ", ")
	}
	return &problem{failure: Precondition, reason: codeUnknownTest, message: message}
}

func (s *deployments) recordTest(ctx context.Context, r *pb.ReportTestRequest) (*pb.ReportTestResponse, error) {
	command := &pb.ReportTestCommand{
		DeploymentId: r.GetDeploymentId(), Activation: r.GetActivationIndex(), Test: r.GetTest(), Passed: r.GetPassed(), Url: r.GetUrl(),
	}
	result, state, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetActor(), payload: &pb.Payload{Command: &pb.Payload_ReportTest{ReportTest: command}},
	})
	if err != nil {
		return nil, err
	}
	response := &pb.ReportTestResponse{AppliedIndex: state.Index()}
	for recorded := range state.TestResults(r.GetEnvironment()) {
		if recorded.Number == result.Value {
			response.Result = testResultMessage(recorded)
			break
		}
	}
	return response, nil
}

// testTarget says what a test of a commit runs against. followers are the environments whose gates expect the test.
func (s *deployments) testTarget(state *fsm.State, env *fsm.Environment, r *pb.ReportTestRequest, followers []string) *pb.ReportTestResponse {
	response := &pb.ReportTestResponse{AppliedIndex: state.Index(), OgcUrl: s.ReaderURL + "/environments/" + url.PathEscape(env.Name) + "/ogc"}
	active := state.Activation(env.Name, env.Base().Activation)
	if active == nil {
		return response
	}
	response.Active = activationMessage(active)
	matches := knownCommits(state, env, strings.ToLower(r.GetCommit()))
	if r.GetCommit() == "" || len(matches) != 1 {
		return response
	}
	commit := matches[0]
	if first := newCommitCase(state, env, commit).firstActivation(); first != nil {
		response.First = activationMessage(first)
	}
	// What stands in for a change that only a follower has needs a pass too.
	changesFollower := slices.ContainsFunc(followers, func(name string) bool { return mayChange(state, name, commit) })
	response.NotNeeded = !mayChange(state, env.Name, commit) && (!changesFollower || hasPassed(state, active, r.GetTest()))
	return response
}

// firstActivation returns the activation since which the commit has been served, or nil if it is not served or that is unknown.
func (c commitCase) firstActivation() (first *fsm.Activation) {
	active := c.env.Active
	for a := range c.state.ActivationsBefore(c.env.Name, active.Index+1) {
		if a.Epoch != active.Epoch || !c.in(a.Commit, a.Digest) {
			return first
		}
		first = a
	}
	if first != nil && first.Index > 1 && first.Commit != c.id && first.Kind != fsm.Restore { // an earlier one may have served it too
		return nil
	}
	return first
}

// mayChange reports whether a commit brings a change to an environment, or may do so. The last commit of a push brings those of
// the commits before it.
func mayChange(state *fsm.State, environment, commit string) bool {
	c := newCommitCase(state, state.Environment(environment), commit)
	return state.DeploymentByDigest(environment, commit, "") != nil || !c.changesNothing(nil)
}

// hasPassed reports whether the newest result of a test for an activation is a pass.
func hasPassed(state *fsm.State, a *fsm.Activation, test string) bool {
	for r := range state.TestResults(a.Environment) {
		if r.Test == test && r.Activation == a.Index {
			return r.Passed
		}
	}
	return false
}
