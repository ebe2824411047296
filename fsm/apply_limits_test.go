package fsm_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// For every limit of a command, the greatest value is accepted, and one more is refused.
func TestMostThatACommandMayBring(t *testing.T) {
	text := func(n int) string { return strings.Repeat("x", n) }
	token := func(alter func(*pb.CreateTokenCommand, int)) func(int) proto.Message {
		return func(n int) proto.Message {
			c := approverToken("secret", start+hour)
			alter(c, n)
			return c
		}
	}
	record := func(alter func(*pb.ImportedDeployment, int)) func(int) proto.Message {
		return func(n int) proto.Message {
			return importOf(oldRecord("production-20231113-010000", fsm.Completed, func(m *pb.ImportedDeployment) { alter(m, n) }))
		}
	}
	for _, test := range []struct {
		name   string
		limit  int
		make   func(int) proto.Message
		class  fsm.Class
		reason string
	}{
		{"bearer's name", 256, token(func(c *pb.CreateTokenCommand, n int) { c.Identity = text(n) }), fsm.ClassInvalid, "bad_identity"},
		{"token's description", 1024, token(func(c *pb.CreateTokenCommand, n int) { c.Description = text(n) }), fsm.ClassInvalid, "bad_description"},
		{"token's life", 366 * 24, token(func(c *pb.CreateTokenCommand, n int) { c.ExpiresAtMs = start + int64(n)*hour }), fsm.ClassInvalid, "lives_too_long"},
		{"environment of a role", 256, token(func(c *pb.CreateTokenCommand, n int) { c.Grants[0].Environment = text(n) }), fsm.ClassInvalid, "bad_environment"},
		{"roles of a token", 100, token(func(c *pb.CreateTokenCommand, n int) {
			c.Grants = nil
			for range n {
				c.Grants = append(c.Grants, &pb.GrantValue{Environment: "*", Role: pb.RoleValue_ROLE_VALUE_VIEWER})
			}
		}), fsm.ClassInvalid, "bad_grants"},
		{"imported records", 500, func(n int) proto.Message {
			var records []*pb.ImportedDeployment
			for i := range n {
				records = append(records, oldRecord(fmt.Sprintf("production-old-%03d", i), fsm.Completed))
			}
			return importOf(records...)
		}, fsm.ClassInvalid, "too_many"},
		{"imported id", 128, record(func(m *pb.ImportedDeployment, n int) { m.Id = "production-" + text(n-len("production-")) }), fsm.ClassInvalid, "bad_record"},
		{"imported commit", 64, record(func(m *pb.ImportedDeployment, n int) { m.Commit = strings.Repeat("a", n) }), fsm.ClassInvalid, "bad_record"},
		{"imported branch", 4096, record(func(m *pb.ImportedDeployment, n int) { m.Branch = text(n) }), fsm.ClassInvalid, "bad_record"},
		{"imported author", 4096, record(func(m *pb.ImportedDeployment, n int) { m.Author = text(n) }), fsm.ClassInvalid, "bad_record"},
		{"imported message", 4096, record(func(m *pb.ImportedDeployment, n int) { m.Message = text(n) }), fsm.ClassInvalid, "bad_record"},
		{"imported initiator", 4096, record(func(m *pb.ImportedDeployment, n int) { m.InitiatedBy = text(n) }), fsm.ClassInvalid, "bad_record"},
		{"imported error", 4096, record(func(m *pb.ImportedDeployment, n int) { m.Error = text(n) }), fsm.ClassInvalid, "bad_record"},
		{"environment's name", 63, func(n int) proto.Message {
			return &pb.SetSettings{Settings: settings(environment(text(n), plainPolicy()))}
		}, fsm.ClassInvalid, "bad_environment"},
		{"denials", 100, func(n int) proto.Message {
			m := &pb.RecordDenials{NodeId: "a"}
			for range n {
				m.Denials = append(m.Denials, &pb.DenialValue{Identity: "eve", Count: 1})
			}
			return m
		}, fsm.ClassInvalid, "bad_denials"},
		{"bytes in a part of a backup", fsm.MaxChunk, func(n int) proto.Message {
			return &pb.StoreBackup{UploadId: "u", Digest: digestOf("x"), Total: 2, Data: make([]byte, n)}
		}, fsm.ClassInvalid, "bad_chunk"},
		{"parts of a backup", 4096, func(n int) proto.Message {
			return &pb.StoreBackup{UploadId: "u", Digest: digestOf("x"), Total: uint32(n), Data: []byte("x")}
		}, fsm.ClassExhausted, "backup_too_large"},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newLab(t)
			l.refused(l.submit("ann", test.make(test.limit+1)), test.class, fsm.Code(test.reason))
			l.ok(l.submit("ann", test.make(test.limit)))
		})
	}
}

// For every limit of an upload, the greatest value is accepted, and one more is refused.
func TestMostOfAnUpload(t *testing.T) {
	small := settings(environment("production", plainPolicy()))
	small.MaxBundleBytes = fsm.MaxChunk
	for _, test := range []struct {
		name   string
		limit  int
		alter  func(*pb.UploadChunk, int)
		class  fsm.Class
		reason string
	}{
		{"bytes in a chunk", fsm.MaxChunk, func(m *pb.UploadChunk, n int) { m.Data = make([]byte, n) }, fsm.ClassInvalid, "bad_chunk"},
		{"unpacked bytes", 2 * fsm.MaxChunk, func(m *pb.UploadChunk, n int) { m.RawSize = int64(n) }, fsm.ClassExhausted, "bundle_too_large"},
		{"chunks", 3, func(m *pb.UploadChunk, n int) { m.Total = uint32(n) }, fsm.ClassExhausted, "bundle_too_large"},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newLab(t)
			l.ok(l.submit("admin", &pb.SetSettings{Settings: small}))
			chunk := func(n int) *pb.UploadChunk {
				m := &pb.UploadChunk{UploadId: "u", Digest: digestOf("x"), Total: 2, RawSize: 1, Data: []byte("x")}
				test.alter(m, n)
				return m
			}
			l.refused(l.lead(chunk(test.limit+1)), test.class, fsm.Code(test.reason))
			l.ok(l.lead(chunk(test.limit)))
		})
	}
}

// Commands that need a reason refuse a blank one, and store it without the space around it.
func TestBlankReasons(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)), environment("staging", plainPolicy()))
	awaiting := l.commit("production", "c1")
	failed := l.commit("staging", "c2")
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: failed, Reason: " not now\n"}))
	if d := l.is(failed, fsm.Failed); d.Error != "cancelled by ann: not now" {
		t.Errorf("%q", d.Error)
	}
	digest := l.bringBackup(l.save(), fsm.MaxChunk)
	const blank = " \t\n"
	for _, command := range []proto.Message{
		&pb.PauseCommand{Environment: "production", Reason: blank}, &pb.PauseCommand{All: true, Reason: blank},
		&pb.CancelCommand{DeploymentId: awaiting, Reason: blank}, &pb.RejectCommand{DeploymentId: awaiting, Reason: blank},
		&pb.ApproveCommand{DeploymentId: awaiting, Override: true, Reason: blank}, &pb.RetryCommand{DeploymentId: awaiting, Override: true, Reason: blank},
		&pb.RetryCommand{DeploymentId: failed, Override: true, Reason: blank}, &pb.RollbackCommand{Environment: "staging", Reason: blank},
		&pb.RestoreBackup{UploadId: "u", Digest: digest, Reason: blank},
	} {
		l.refused(l.submit("ann", command), fsm.ClassInvalid, "no_reason")
	}
}

func TestLongestRequestID(t *testing.T) {
	l := newLab(t)
	resume := &pb.ResumeCommand{All: true}
	l.ok(l.request("ann", strings.Repeat("x", 128), resume))
	l.refused(l.request("ann", strings.Repeat("x", 129), resume), fsm.ClassInvalid, "bad_request_id")
	l.refused(l.request("ann", "a\x00b", resume), fsm.ClassInvalid, "bad_request_id")
}

// A token is valid until the millisecond in which it expires.
func TestLastMomentOfAToken(t *testing.T) {
	l := newLab(t)
	id := l.ok(l.submit("ann", approverToken("secret", l.now+hour))).TokenID()
	pause := &pb.PauseCommand{Environment: "production", Reason: "r"}
	l.advance(hour - 1)
	l.ok(l.bearer(id, pause))
	l.advance(1)
	l.refused(l.bearer(id, pause), fsm.ClassDenied, "token_expired")
}

// An expired token is listed for another week, so that people can see which one it was.
func TestExpiredTokensAreListedForAWeek(t *testing.T) {
	l := newLab(t)
	id := l.token("secret") // for a day
	l.advance(8 * 24 * hour)
	l.token("another")
	if l.state.Token(id) == nil {
		t.Error("it is forgotten too soon")
	}
	l.advance(1)
	l.token("one more")
	if l.state.Token(id) != nil {
		t.Error("it is not forgotten")
	}
}

// Each wait times out when the policy in effect says, and not a millisecond earlier, whatever the leader proposes.
func TestWaitsEndAsThePolicySays(t *testing.T) {
	policy := approvers(1)
	policy.ApprovalTimeoutMs = 7 * second
	policy.StagingTimeoutMs = 11 * second
	policy.HealthCheckTimeoutMs = 13 * second
	late := func(l *lab, _ string) {
		l.ok(l.lead(&pb.RecordStaging{Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"), Deadline: true}))
	}
	for name, test := range map[string]struct {
		wait  int64
		bring func(l *lab, id string)
		// end sends the command with which a leader ends the wait.
		end  func(l *lab, id string)
		want fsm.DeploymentState
	}{
		"approval": {7 * second, func(*lab, string) {}, func(l *lab, id string) {
			l.lead(&pb.ExpireApproval{Environment: "production", ExpectedSequence: l.env("production").Sequence, DeploymentId: id})
		}, fsm.Failed},
		"staging": {11 * second, func(l *lab, id string) {
			l.ok(l.approve("bea", id))
			l.ok(l.begin("production", id))
		}, late, fsm.Failed},
		"verification": {13 * second, func(l *lab, id string) {
			l.ok(l.approve("bea", id))
			l.bring("production", id)
		}, func(l *lab, _ string) {
			l.ok(l.lead(&pb.FinishDeployment{Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"), Deadline: true}))
		}, fsm.Completed},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, environment("production", policy))
			id := l.commit("production", "c1")
			test.bring(l, id)
			before := l.deployment(id).State
			l.advance(test.wait - 1)
			l.ok(l.submit("ann", &pb.ResumeCommand{All: true})) // any command moves the replicated clock
			test.end(l, id)
			l.is(id, before)
			l.advance(1)
			test.end(l, id)
			l.is(id, test.want)
		})
	}
}

// Half of the voters are no majority, neither for staging nor for the settings in their files.
func TestHalfIsNoMajority(t *testing.T) {
	l := newLab(t)
	l.ok(l.lead(&pb.RegisterNode{NodeId: "d", Incarnation: "d1", Voter: true}))
	for _, reader := range []string{"r", "s", "t"} {
		l.ok(l.lead(&pb.RegisterNode{NodeId: reader, Incarnation: reader + "1"}))
	}
	next := settings(environment("production", plainPolicy()), environment("staging", plainPolicy()))
	report := func(nodes ...string) fsm.Result {
		for _, node := range nodes {
			l.ok(l.lead(&pb.ObserveNode{NodeId: node, Incarnation: node + "1", Available: true, SettingsDigest: "file-2"}))
		}
		return l.lead(&pb.SetSettings{Settings: next, FileDigest: "file-2", Supporters: []string{"a"}})
	}
	l.refused(report("a", "b", "r", "s", "t"), fsm.ClassPrecondition, "no_majority")
	l.ok(report("c"))

	id := l.commit("production", "c1")
	l.observe("a", false)
	l.observe("b", false)
	l.refused(l.beginWith("production", id, "a", "b", "c", "d"), fsm.ClassPrecondition, "no_majority")
	l.observe("b", true)
	l.ok(l.beginWith("production", id, "a", "b", "c", "d"))
}

// A record retains its newest 64 steps, however often it is tried again.
func TestLongestHistoryOfADeployment(t *testing.T) {
	l := newLab(t)
	id := l.commit("production", "c1")
	for steps := len(l.deployment(id).History); steps < 70; steps += 2 {
		if got := len(l.deployment(id).History); got != min(steps, 64) {
			t.Fatalf("after %d steps %d are kept", steps, got)
		}
		l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: id, Reason: fmt.Sprint(steps)}))
		l.ok(l.submit("ann", &pb.RetryCommand{DeploymentId: id}))
	}
	history := l.deployment(id).History
	if last := history[len(history)-2]; last.To != fsm.Failed || (!strings.HasSuffix(last.Message, ": 69") && !strings.HasSuffix(last.Message, ": 68")) {
		t.Errorf("the newest steps are not kept: %+v", last)
	}
}

func TestBadParameters(t *testing.T) {
	l := withAllCommands(t)
	token := func(alter func(*pb.CreateTokenCommand)) *pb.CreateTokenCommand {
		m := approverToken("secret", l.now+hour)
		alter(m)
		return m
	}
	sum := strings.Repeat("0", 64)
	l.refused(l.submit("ann", token(func(m *pb.CreateTokenCommand) { m.Description = "a\nb" })), fsm.ClassInvalid, "bad_description")
	l.refused(l.submit("ann", token(func(m *pb.CreateTokenCommand) { m.Grants[0].Role = 0 })), fsm.ClassInvalid, "bad_role")
	l.refused(l.lead(&pb.EndSessionCommand{Id: strings.Repeat("x", 65), UntilMs: l.now + hour}), fsm.ClassInvalid, "bad_session")
	l.refused(l.lead(&pb.EndSessionCommand{Id: "key 1", UntilMs: l.now + hour}), fsm.ClassInvalid, "bad_session") // it would pass for a key
	l.refused(l.submit("ann", &pb.StoreBackup{UploadId: "u", Digest: sum, Data: []byte("x")}), fsm.ClassExhausted, "backup_too_large")
	l.refused(l.submit("ann", &pb.StoreBackup{Digest: sum, Total: 1, Data: []byte("x")}), fsm.ClassInvalid, "bad_chunk")
	l.refused(l.submit("ann", &pb.StoreBackup{UploadId: "u", Digest: sum, Total: 1}), fsm.ClassInvalid, "bad_chunk")
	l.refused(l.submit("ann", &pb.StoreBackup{UploadId: "u", Digest: "x", Total: 1, Data: []byte("x")}), fsm.ClassInvalid, "bad_chunk")

	l.refused(l.lead(&pb.RegisterNode{Incarnation: "d1"}), fsm.ClassInvalid, "bad_node")

	up := chunks("u9", "another seed")
	l.send(up[0])
	up[1].Total++
	l.refused(l.lead(up[1]), fsm.ClassAborted, "chunk_out_of_order")
}
