package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// token creates a token whose secret is its name, and returns its id.
func (l *lab) token(name string) string {
	l.t.Helper()
	return l.ok(l.submit("ann", approverToken(name, l.now+24*hour))).TokenID()
}

// tokens returns the ids of all tokens.
func (l *lab) tokens() []string {
	var found []string
	for t := range l.state.Tokens() {
		found = append(found, t.ID)
	}
	return found
}

func sorted(ids ...string) []string {
	slices.Sort(ids)
	return ids
}

// livedOn returns a cluster that was backed up and changed since, and the backup.
func livedOn(t *testing.T) (l *lab, backup []byte) {
	l = newLab(t, environment("production", plainPolicy()), environment("staging", approvers(1)))
	l.deploy("production", "c1")
	l.commit("staging", "s1")
	l.token("revoked later")
	l.token("kept")
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "staging", Reason: "before"}))
	backup = l.save()
	l.advance(minute)
	return l, backup
}

// A restore does not change the parts of the state that belong to the running cluster, as the manual says.
func TestRestoreKeepsClusterLocalState(t *testing.T) {
	l, backup := livedOn(t)
	revoked := fsm.TokenID([32]byte(tokenHash("revoked later")))
	kept := fsm.TokenID([32]byte(tokenHash("kept")))
	l.ok(l.submit("ann", &pb.RevokeTokenCommand{TokenId: revoked}))
	made := l.token("made later")
	l.ok(l.submit("ann", &pb.PauseCommand{All: true, Reason: "restore"}))
	l.ok(l.lead(&pb.ForgetNode{NodeId: "c"}))
	l.ok(l.lead(&pb.RegisterNode{NodeId: "d", Incarnation: "d1", Voter: true}))
	l.ok(l.lead(&pb.RegisterNode{NodeId: "b", Incarnation: "b2", Voter: true}))
	l.observe("a", false)
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))

	if got := l.tokens(); !slices.Equal(got, sorted(kept, made)) {
		t.Errorf("tokens are %q, not those of the living cluster: kept %s, made later %s, revoked %s", got, kept, made, revoked)
	}
	if freeze := l.state.Meta().Freeze; freeze == nil || freeze.Reason != "restore" {
		t.Errorf("the pause of all environments became %+v: what the branch holds would be deployed at once", freeze)
	}
	var nodes []string
	for n := range l.state.Nodes() {
		nodes = append(nodes, n.ID+" "+n.Incarnation)
	}
	if !slices.Equal(nodes, []string{"a a1", "b b2", "d d1"}) || l.state.Node("a").Available {
		t.Errorf("the nodes are %q, a is available: %v", nodes, l.state.Node("a").Available)
	}
	l.replayed()
}

// After a restore, the state has the decisions from before the backup, and none of the later ones.
func TestReplayRestoreTakesDecisionsFromTheBackup(t *testing.T) {
	l, backup := livedOn(t)
	before := l.state
	l.ok(l.submit("ann", &pb.ResumeCommand{Environment: "staging"}))
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "production", Reason: "since"}))
	waiting := l.env("staging").Waiting[0]
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: waiting}))
	failed := l.commit("production", "c2")
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: failed, Reason: "no"}))
	changed := settings(environment("production", plainPolicy()))
	changed.HistoryLimit = 5
	l.ok(l.submit("ann", &pb.SetSettings{Settings: changed}))
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))

	if got := l.state.Settings(); got.HistoryLimit != before.Settings().HistoryLimit || len(got.Environments) != 2 {
		t.Errorf("the settings are %+v", got)
	}
	if staging := l.env("staging"); staging.Pause == nil || staging.Pause.Reason != "before" || !slices.Equal(staging.Waiting, []string{waiting}) {
		t.Errorf("staging is %+v", staging)
	}
	if production := l.env("production"); production.Pause != nil || l.state.Deployment(failed) != nil {
		t.Errorf("production is %+v", production)
	}
	if d := l.is(waiting, fsm.AwaitingApproval); len(d.Approvals) != 0 {
		t.Errorf("an approval that was given since counts: %+v", d.Approvals)
	}
	for hold := range l.state.Holds("production") {
		t.Errorf("held since: %+v", hold)
	}
	l.replayed()
}

// A restore never gives out a number again that was given out since the backup, and the clock does not go back.
func TestRestoreNeverGoesBack(t *testing.T) {
	l, backup := livedOn(t)
	for range 3 {
		l.ok(l.submit("ann", &pb.RequestPoll{Environment: "production"}))
	}
	l.deploy("production", "c2")
	l.advance(hour)
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "staging", Reason: "r"}))
	before := l.state.Meta()
	production := *l.env("production")
	staging := *l.env("staging")
	digest := l.bringBackup(backup, fsm.MaxChunk)
	l.ok(l.restore(digest, false))
	after := l.state.Meta()
	for name, test := range map[string]struct{ before, after uint64 }{
		"index":                      {before.Index + 1, after.Index},
		"clock":                      {uint64(before.Now), uint64(after.Now)},
		"ordinal":                    {before.Ordinal, after.Ordinal},
		"poll generation":            {before.PollGeneration, after.PollGeneration},
		"request horizon":            {uint64(before.RequestHorizon), uint64(after.RequestHorizon)},
		"epoch":                      {before.Epoch + 1, after.Epoch},
		"format":                     {uint64(before.Format), uint64(after.Format)},
		"activation of production":   {production.LastActivation + 1, l.env("production").LastActivation},
		"sequence of production":     {production.Sequence + 1, l.env("production").Sequence},
		"sequence of staging":        {staging.Sequence + 1, l.env("staging").Sequence},
		"poll asked for, production": {production.PollRequested, l.env("production").PollRequested},
	} {
		if test.after < test.before {
			t.Errorf("%s went back: it is %d, and was at least %d", name, test.after, test.before)
		}
	}
	// Each restore begins a new epoch, also with the same backup.
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))
	if again := l.state.Meta().Epoch; again != after.Epoch+1 {
		t.Errorf("the second restore is of epoch %d, the first of %d", again, after.Epoch)
	}
	l.replayed()
}

// A cluster that never served anything also takes the tokens of the backup, so that people can continue to use them.
// Only what the cluster itself served counts, not what it has from the backup.
func TestRestoreOnANewClusterTakesTokens(t *testing.T) {
	from, backup := livedOn(t)
	l := newRestoreLab(t, "other", "lab")
	own := l.token("own")
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))
	got := l.tokens()
	if want := sorted(append(from.tokens(), own)...); !slices.Equal(got, want) {
		t.Errorf("the new cluster has the tokens %q, not %q", got, want)
	}
	// From now on it is no new cluster any more.
	l.ok(l.submit("ann", &pb.RevokeTokenCommand{TokenId: from.tokens()[0]}))
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), true))
	got = l.tokens()
	if want := sorted(from.tokens()[1], own); !slices.Equal(got, want) {
		t.Errorf("restored again, it has the tokens %q, not %q", got, want)
	}
	l.replayed()
}

// A cluster that was restored once is no new one, even if it never served anything. Tokens that it revokes stay
// revoked.
func TestRestoredClusterIsNoNewOne(t *testing.T) {
	from := newLab(t)
	id := from.token("secret")
	backup := from.save()
	l := newRestoreLab(t, "other", "lab")
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))
	l.ok(l.submit("ann", &pb.RevokeTokenCommand{TokenId: id}))
	l.refused(l.restore(l.bringBackup(backup, fsm.MaxChunk), false), fsm.ClassPrecondition, "foreign_backup")
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), true))
	if got := l.tokens(); len(got) != 0 {
		t.Errorf("a revoked token is back: %q", got)
	}
}

// If a backup has a pause of all environments, and the cluster has none, the restore brings it back, so that nothing is
// deployed in spite of it.
func TestRestoreBringsBackAPauseOfAll(t *testing.T) {
	from := newLab(t)
	from.ok(from.submit("ann", &pb.PauseCommand{All: true, Reason: "holidays"}))
	l := newRestoreLab(t, "other", "lab")
	l.ok(l.restore(l.bringBackup(from.save(), fsm.MaxChunk), false))
	if freeze := l.state.Meta().Freeze; freeze == nil || freeze.Reason != "holidays" {
		t.Errorf("the pause of the backup became %+v", freeze)
	}
}

// A backup is restored only if all of it is there, and is what the operator has.
func TestBackupsThatAreNotWhole(t *testing.T) {
	l := newLab(t)
	file := l.save()
	digest := l.bringBackup(file[:len(file)-1], len(file))
	l.ok(l.submit("ann", &pb.StoreBackup{UploadId: "u", Digest: digest, Total: 2, Data: file[:100]}))
	l.refused(l.restore(digest, false), fsm.ClassAborted, "backup_incomplete")
	other := hashOf([]byte("another file"))
	l.ok(l.submit("ann", &pb.StoreBackup{UploadId: "u", Digest: other, Total: 1, Data: file}))
	l.refused(l.restore(other, false), fsm.ClassInvalid, "backup_digest")
	l.refused(l.restore(l.bringBackup(recordsOf(t, fsm.New()), fsm.MaxChunk), true), fsm.ClassInvalid, "backup_empty")
}
