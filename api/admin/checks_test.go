package admin

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// In each case of these tests, one check alone decides.

func TestConfigNeedsItsParts(t *testing.T) {
	node := newOneNode(t)
	good := Config{Proposer: node, Reader: node, Store: node.Store(), Membership: node, Classify: classify, Logger: slog.Default()}
	for name, spoil := range map[string]func(*Config){
		"Proposer": func(c *Config) { c.Proposer = nil }, "Reader": func(c *Config) { c.Reader = nil }, "Store": func(c *Config) { c.Store = nil },
		"Membership": func(c *Config) { c.Membership = nil }, "Classify": func(c *Config) { c.Classify = nil }, "Logger": func(c *Config) { c.Logger = nil },
		"MaxMessageBytes": func(c *Config) { c.Limits.MaxMessageBytes = -1 }, "KeepaliveMin": func(c *Config) { c.Limits.KeepaliveMin = -1 },
		"Call": func(c *Config) { c.Limits.Call = -1 }, "Idle": func(c *Config) { c.Limits.Idle = -1 },
	} {
		bad := good
		spoil(&bad)
		if err := bad.Validate(); !errors.Is(err, ErrConfig) {
			t.Errorf("with a wrong %s: %v", name, err)
		}
	}
}

// Not even an admin may give a command that belongs to the leader.
func TestCommandsOfTheLeader(t *testing.T) {
	a := serve(t)
	root := withIdentity(t.Context(), Identity{Name: "root", Authentication: "token", Roles: map[string]Role{AllEnvironments: Admin}})
	_, _, err := a.server.core.execute(root, change{payload: &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n1", Incarnation: "i1"}}}})
	if wantCode(t, err, codes.PermissionDenied, "PERMISSION_DENIED"); !a.node.Store().State().Node("n1").Available {
		t.Error("the command was executed, and the node counts as unavailable")
	}
}

func TestWhoIsAuthenticated(t *testing.T) {
	for i, want := range map[*Identity]bool{
		{Name: "eve", Authentication: "token"}: true, {Authentication: "token"}: false, {Name: "eve"}: false,
		{Name: "eve", Authentication: authenticationNone}: false,
	} {
		if i.authenticated() != want {
			t.Errorf("%+v is authenticated: %t", i, !want)
		}
	}
}

func TestTextsThatAreNoRequestIDs(t *testing.T) {
	const id = "017F22E2-79B0-7CC3-98C4-DC0C0C07398F"
	for _, dash := range []int{8, 13, 18, 23} {
		text := id[:dash] + "0" + id[dash+1:]
		if at, ok := issuedAt(text); ok {
			t.Errorf("%s was issued at %d", text, at)
		}
	}
}

// A refusal names the deployment that replaced another one, and only then.
func TestRefusalsNameTheSuccessor(t *testing.T) {
	a := serve(t)
	old := a.node.Create("production", "roads")
	newest := a.node.Create("production", "rivers")
	s := &deployments{core: a.server.core}
	wrong := func(reason string) error { return &problem{failure: Precondition, reason: reason, message: "no"} }
	for name, test := range map[string]struct {
		err  error
		id   string
		want string
	}{
		"replaced":             {wrong("wrong_state"), old, "no; " + newest + " replaced it"},
		"not replaced":         {wrong("wrong_state"), newest, "no"},
		"unknown deployment":   {wrong("wrong_state"), "production-1", "no"},
		"refused for a reason": {wrong("held"), old, "no"},
		"no refusal":           {errUnheardOf, old, errUnheardOf.Error()},
	} {
		if got := s.namingSuccessor(test.err, test.id); got == nil || got.Error() != test.want {
			t.Errorf("%s: %v, want %s", name, got, test.want)
		}
	}
}

// A plan against another deployment needs both bundles.
func TestPlansNeedBothContents(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	state := a.node.Store().State()
	kept := state.Deployment(id)
	gone := &fsm.Deployment{ID: "production-1", Environment: "production", Digest: "gone"}
	for name, pair := range map[string][2]*fsm.Deployment{"the new one": {gone, kept}, "the old one": {kept, gone}} {
		for range 200 { // they are looked at in no order
			var p *problem
			if err := against(&pb.PlanDeploymentResponse{}, state, pair[0], pair[1], nil); !errors.As(err, &p) || p.reason != "no_content" || !strings.Contains(p.message, gone.ID) {
				t.Fatalf("without %s: %v", name, err)
			}
		}
	}
}

// What this server was made without is refused with its reason, also for admins.
func TestPartsThatAServerLacks(t *testing.T) {
	a := serve(t)
	_, err := a.clusters.FinishUpgrade(t.Context(), &pb.FinishUpgradeRequest{})
	wantCode(t, err, codes.Unimplemented, "")
	_, err = a.clusters.ListGossipKeys(t.Context(), &pb.ListGossipKeysRequest{})
	wantCode(t, err, codes.FailedPrecondition, "NO_KEYRING")
	_, err = a.clusters.ChangeGossipKey(t.Context(), &pb.ChangeGossipKeyRequest{Operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE, Key: make([]byte, 16)})
	wantCode(t, err, codes.FailedPrecondition, "NO_KEYRING")
	a.node.Notify(&pb.NotificationValue{Name: "chat", Type: "webhook"})
	_, err = pb.NewNotificationServiceClient(a.conn).TestNotification(t.Context(), &pb.TestNotificationRequest{Name: "chat"})
	wantCode(t, err, codes.NotFound, "UNKNOWN_NOTIFICATION")
}

// New settings wait until every node can read them.
func TestSettingsOfALaterFormat(t *testing.T) {
	a := serve(t)
	gated := someSettings()
	gated.Environments[0].PolicyJson = `{"after": {"environment": "development", "healthyFor": "01:00:00"}}`
	gated.Environments[1].Branch = gated.Environments[0].Branch
	_, err := pb.NewSettingsServiceClient(a.conn).ApplySettings(t.Context(), &pb.ApplySettingsRequest{Settings: gated})
	if got := wantCode(t, err, codes.FailedPrecondition, "FORMAT_NOT_IN_FORCE"); !strings.Contains(got.message, "finish-upgrade") {
		t.Errorf("%s", got.message)
	}
}

// A watch of one environment begins with its deployments only.
func TestAWatchOfOneEnvironment(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads") // in development
	waiting := a.node.Create("production", "rivers")
	all := collect(t, a, &pb.WatchDeploymentsRequest{Environment: "production"}, a.node.Store().State().Index())
	if len(all) != 1 || all[0].GetDeployment().GetId() != waiting {
		t.Errorf("%v", all)
	}
}

// An environment that is not followed any more has no newest activation that a node could miss.
func TestNodesAreNotBehindInRetiredEnvironments(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	view := serverView{node: &fsm.Node{}, state: a.node.Store().State()}
	if got := view.behind(); len(got) != 1 {
		t.Fatalf("%q", got)
	}
	only := &pb.SettingsValue{PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{{Name: "production", Branch: "main"}}}
	a.node.Call(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: only}}})
	view.state = a.node.Store().State()
	if got := view.behind(); len(got) != 0 {
		t.Errorf("after development was removed: %q", got)
	}
}

func TestPoliciesWithoutAWindow(t *testing.T) {
	for _, p := range []*fsm.Policy{nil, {}} {
		if w, closed := windowOf(p, epoch.UnixMilli()); closed {
			t.Errorf("%+v waits: %s", p, w.words)
		}
	}
}

func TestMembersThatWillVote(t *testing.T) {
	for name, test := range map[string]struct {
		view serverView
		want bool
	}{
		"it keeps up":      {serverView{node: &fsm.Node{Voter: true}, status: Status{HasQuorum: true}}, true},
		"not seen yet":     {serverView{status: Status{HasQuorum: true}}, false},
		"never votes":      {serverView{node: &fsm.Node{}, status: Status{HasQuorum: true}}, false},
		"votes already":    {serverView{node: &fsm.Node{Voter: true}, member: RaftServer{Voter: true}, status: Status{HasQuorum: true}}, false},
		"nobody lets vote": {serverView{node: &fsm.Node{Voter: true}}, false},
	} {
		if test.view.learning() != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}

// Only new keys of a policy need a later format.
func TestSettingsThatNeedNoLaterFormat(t *testing.T) {
	for name, p := range map[string]*pb.PolicyValue{"without a policy": nil, "with a broken one": {Canonical: []byte("{")}} {
		if needsThird(&pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: "production", Policy: p}}}) {
			t.Errorf("an environment %s needs the third format", name)
		}
	}
}

// founding is the state of a cluster that has no settings yet.
type founding struct{ Reader }

func (founding) Linearize(context.Context) (*fsm.State, error) { return fsm.New(), nil }

func TestSettingsOfANewCluster(t *testing.T) {
	a := serve(t, func(c *Config) { c.Reader = founding{c.Reader} })
	_, err := pb.NewSettingsServiceClient(a.conn).GetSettings(t.Context(), &pb.GetSettingsRequest{})
	wantCode(t, err, codes.Unavailable, "NOT_INITIALISED")
}

// keyring has one node, which answers with an error.
type keyring struct{ err error }

func (k keyring) List(context.Context) []NodeKeys { return nil }

func (k keyring) Change(context.Context, string, []byte, string) ([]NodeKeys, error) {
	return []NodeKeys{{NodeID: "n1"}}, k.err
}

// A step that some nodes made is on record. If it cannot be, the step is not reported as done.
func TestStepsOfGossipKeysAreOnRecord(t *testing.T) {
	step := &pb.ChangeGossipKeyRequest{Operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE, Fingerprint: "f"}
	for name, test := range map[string]struct {
		err, log error
		code     codes.Code
		reason   string
	}{
		"done":                   {nil, nil, codes.OK, ""},
		"a node fails":           {errUnheardOf, nil, codes.FailedPrecondition, "GOSSIP_KEY"},
		"there is no quorum":     {errNoLeader, nil, codes.Unavailable, "NO_QUORUM"},
		"it cannot be on record": {nil, errNoLeader, codes.Unavailable, "NO_QUORUM"},
	} {
		a := serve(t, func(c *Config) { c.GossipKeys = keyring{test.err} })
		a.node.failWith(test.log)
		_, err := a.clusters.ChangeGossipKey(t.Context(), step)
		if test.code == codes.OK && err == nil {
			continue
		}
		if got := tell(t, err); got.code != test.code || got.reason != test.reason {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// Only a node that is not known is explained by the names of the others.
func TestUnknownNodesAreExplained(t *testing.T) {
	a := serve(t)
	a.node.failWith(errUnheardOf)
	_, err := a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: "n11"})
	if got := tell(t, err); got.code == codes.NotFound {
		t.Errorf("another error: %+v", got)
	}
	a.node.failWith(errUnknownNode)
	_, err = a.clusters.TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{})
	if got := tell(t, err); strings.Contains(got.message, `""`) {
		t.Errorf("no node was named: %+v", got)
	}
	_, err = a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: "something-else"})
	if got := tell(t, err); got.code != codes.NotFound || strings.Contains(got.message, "nearest") {
		t.Errorf("no name is near: %+v", got)
	}
}

// A client that resumes a watch learns that this node has not come so far, or that what happened since is not kept any more.
func TestWatchesThatCannotBeResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, all := serve(t), handlers{}
		a.server.core.register(all)
		a.node.Deploy("roads")
		root := withIdentity(t.Context(), Identity{Name: "root", Authentication: authenticationNone, Roles: map[string]Role{AllEnvironments: Admin}})
		for method, request := range map[string]proto.Message{
			pb.DeploymentService_WatchDeployments_FullMethodName:   &pb.WatchDeploymentsRequest{AfterIndex: 1 << 40},
			pb.EnvironmentService_WatchEnvironments_FullMethodName: &pb.WatchEnvironmentsRequest{AfterIndex: 1 << 40},
		} {
			wantCode(t, all[method](root, request), codes.OutOfRange, "TOKEN_AHEAD")
		}
		many := make([]*pb.DenialValue, 100)
		for i := range many {
			many[i] = &pb.DenialValue{Identity: "eve", Count: 1}
		}
		for range 201 { // more than the records of the audit that are kept
			a.node.Call(&pb.Payload{Command: &pb.Payload_RecordDenials{RecordDenials: &pb.RecordDenials{NodeId: "n1", Denials: many}}})
		}
		wantCode(t, all[pb.DeploymentService_WatchDeployments_FullMethodName](root, &pb.WatchDeploymentsRequest{AfterIndex: 1}), codes.OutOfRange, "TOKEN_TOO_OLD")
	})
}

// A node that ends does not go on trying to put something on record.
func TestDenialsAtTheEnd(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	d := &denials{proposer: &recorded{fail: 1000}, nodeID: func() string { return "n1" }, now: time.Now, logger: slog.New(slog.DiscardHandler)}
	if d.record(over, &pb.DenialValue{}) {
		t.Error("it is on record, although there was no leader")
	}
}

// silent is a Notifier that knows no target.
type silent struct{ t *testing.T }

func (s silent) Test(_ context.Context, target, _ string) error {
	s.t.Errorf("a message was sent to %s", target)
	return nil
}

func TestNotificationsOfUnknownTargets(t *testing.T) {
	a := serve(t, func(c *Config) { c.Notifier = silent{t} })
	test := func() error {
		_, err := pb.NewNotificationServiceClient(a.conn).TestNotification(t.Context(), &pb.TestNotificationRequest{Name: "chat"})
		return err
	}
	wantCode(t, test(), codes.FailedPrecondition, "FORMAT_NOT_IN_FORCE")
	a.node.Notify(&pb.NotificationValue{Name: "mail", Type: "webhook"})
	wantCode(t, test(), codes.NotFound, "UNKNOWN_NOTIFICATION")
}

// All that is wrong with a request is said at once.
func TestTokensThatAreIncomplete(t *testing.T) {
	_, err := pb.NewTokenServiceClient(serve(t).conn).CreateToken(t.Context(), &pb.CreateTokenRequest{})
	if got := wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST"); !slices.Equal(got.fields, []string{"hash", "expires_at", "grants"}) {
		t.Errorf("wrong are %q", got.fields)
	}
}

// The settings file of a node is compared only if the node has sent it.
func TestSettingsFilesThatAreNotKnown(t *testing.T) {
	state := serve(t).node.Store().State()
	for name, encoded := range map[string][]byte{"nothing": nil, "garbage": {0xff}} {
		if keys, known := (serverView{state: state, answer: &pb.GetNodeStatusResponse{Settings: encoded}}).ownFile(); known {
			t.Errorf("%s differs in %q", name, keys)
		}
	}
}

// What a promotion changes can be said only if both configurations are kept.
func TestPromotionsNeedBothContents(t *testing.T) {
	a := serve(t)
	a.node.Create("development", `{"services": []}`)
	id := a.node.Create("production", `{"services": []}`)
	here := a.node.Store().State().Deployment(id)
	for name, digest := range map[string]string{"both": here.Digest, "one": "gone"} {
		d := *here
		d.Digest = digest
		_, err := promotion(a.node.Store().State(), &d, "development", func(_, _ *catalog.Model) []catalog.LayerData { return nil })
		var p *problem
		if missing := errors.As(err, &p) && p.reason == "no_content"; missing != (name == "one") {
			t.Errorf("with %s: %v", name, err)
		}
	}
}

// A backup is restored only if all of it has arrived, in as many parts as it has.
func TestBackupsThatAreCutOff(t *testing.T) {
	a := serve(t)
	file := bytes.Repeat([]byte("x"), fsm.MaxChunk+1)
	sum := sha256.Sum256(file)
	for reason, size := range map[string]int{"CUT_OFF": len(file) + 1, "BACKUP_DAMAGED": len(file)} {
		stream, err := a.clusters.RestoreSnapshot(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		header := &pb.RestoreSnapshotHeader{Digest: hex.EncodeToString(sum[:]), Size: uint64(size), Reason: "a test"}
		if err := stream.Send(&pb.RestoreSnapshotRequest{Header: header, Data: file}); err != nil {
			t.Fatal(err)
		}
		_, err = stream.CloseAndRecv()
		wantCode(t, err, codes.InvalidArgument, reason)
	}
	stream, err := a.clusters.RestoreSnapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_ = stream.Send(&pb.RestoreSnapshotRequest{Data: file}) // the answer says what is wrong
	_, err = stream.CloseAndRecv()
	if got := wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST"); !slices.Contains(got.fields, "size") {
		t.Errorf("wrong are %q", got.fields)
	}
}
