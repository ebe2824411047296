package leader

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// riyal is a character that 0.12 escaped in its digests, and that 0.13 did not.
const riyal = "\u20c1"

// unicodeRig has layers with riyal in their titles and filters. Its leader stores digests as an earlier release did,
// until the test calls upgrade.
type unicodeRig struct {
	*reviewRig
	tables   pinned.Tables
	upgraded bool
}

// afterEitherRelease runs a test on a cluster of 0.12, and on one of 0.13.
func afterEitherRelease(t *testing.T, gate *pb.GateValue, test func(*testing.T, *unicodeRig)) {
	for release, tables := range map[string]pinned.Tables{"0.12": pinned.Unicode15, "0.13": pinned.Current} {
		t.Run(release, func(t *testing.T) { test(t, &unicodeRig{reviewRig: newReviewRig(t, gate), tables: tables}) })
	}
}

func (r *unicodeRig) upgrade() { r.upgraded = true }

func (r *unicodeRig) read(request gitsync.Request) (*gitsync.Result, error) {
	read, err := r.reviewRig.read(request)
	fields := `"title":"` + riyal + `","filter":"currency = '` + riyal + `'"`
	for i, file := range read.Files {
		read.Files[i].Content = bytes.ReplaceAll(file.Content, []byte(`"title":"T"`), []byte(fields))
	}
	readme := strings.TrimSuffix(request.Commit, "-again")
	read.Files = append(read.Files, gitsync.File{Path: "environments/common/README.md", Content: []byte(readme)})
	return read, err
}

func (r *unicodeRig) version(environment, digest string) planning.Version {
	version, err := r.watcher.versions.Stored(r.store.State(), environment, digest)
	if err != nil {
		r.t.Fatal(err)
	}
	return version.With(r.tables)
}

func (r *unicodeRig) find(environment, commit string) *Candidate {
	state := r.store.State()
	return r.newWatcher().Find(state, state.Environment(environment), commit, r.read).Candidate
}

// commit is like push, and does all that follows from the commit.
func (r *unicodeRig) commit(commit string, layers ...string) (id string) {
	r.in.Now += 1000
	r.branch = append(r.branch, commit)
	r.layers[commit] = layers
	r.in.heads["main"] = commit
	poll := &pb.ObservePoll{Branch: "main", Head: commit}
	for _, name := range []string{"stage", "prod"} {
		c := r.find(name, commit)
		id = r.apply(r.creation(name, c)).DeploymentID
		poll.Findings = append(poll.Findings, &pb.PollFinding{Environment: name, Commit: commit, Digest: c.Digest})
	}
	r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: poll}})
	r.settle()
	return id
}

// creation uploads a candidate, and returns the command that creates its deployment.
func (r *unicodeRig) creation(environment string, c *Candidate) *pb.Payload {
	if !r.upgraded {
		stored, err := planning.DecodeVersion(c.Encoded)
		if err != nil {
			r.t.Fatal(err, c.Problems)
		}
		stored.Restrictions = stored.Parse(environment).Model.RestrictionsWith(r.tables, stored.Dialect)
		c.encode(stored)
		r.upload(c)
		command := c.command(r.store.State().Environment(environment).Sequence, r.in.Now)
		command.Form = r.version(environment, c.Digest).VisibleDigest()
		return &pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: command}}
	}
	r.upload(c)
	r.in.Candidates = map[string]*Candidate{environment: c}
	defer clear(r.in.Candidates)
	for _, p := range r.decide().Proposals {
		if p.Payload.GetCreateDeployment() != nil {
			return p.Payload
		}
	}
	r.t.Fatalf("no deployment is created: %s", r.show(r.decide()))
	return nil
}

// settle carries out decisions and reviews until there are none.
func (r *unicodeRig) settle() {
	for busy := true; busy; {
		d := r.decide()
		busy = len(d.Questions)+len(d.Reviews) > 0
		for _, q := range d.Questions {
			r.in.Answers[q] = Answer{Incarnation: q.Node + "1", Accepted: true}
		}
		for _, p := range d.Proposals {
			if strings.HasPrefix(p.Key, "env/") {
				r.apply(r.asReleased(p.Payload))
				busy = true
			}
		}
		for _, review := range r.decide().Reviews {
			commands, err := r.watcher.fork().Review(r.store.State(), review, r.read)
			if err != nil {
				r.t.Fatal(err)
			}
			for _, command := range commands {
				r.apply(r.asReleased(command))
			}
		}
	}
}

// asReleased replaces a command's digests with those that the earlier release computed. After the upgrade, it changes nothing.
func (r *unicodeRig) asReleased(command *pb.Payload) *pb.Payload {
	if r.upgraded {
		return command
	}
	if m := command.GetStoreManifest(); m != nil {
		for i, c := range r.version(m.GetEnvironment(), m.GetDigest()).Components() {
			m.Components[i].Definition = c.Definition
		}
	}
	if m := command.GetActivate(); m != nil && r.tables == pinned.Unicode15 {
		env := r.store.State().Environment(m.GetEnvironment())
		m.Layers = nil
		for _, f := range planning.LayerFingerprints(r.version(env.Name, env.Operation.Digest).Model) {
			m.Layers = append(m.Layers, &pb.LayerValue{Fingerprint: f.Unicode15.Full})
		}
	}
	return command
}

func TestGateSeesNoChangeOfAnUntouchedLayerAfterAnUpgrade(t *testing.T) {
	afterEitherRelease(t, &pb.GateValue{Environment: "stage", HealthyForMs: 3_600_000}, func(t *testing.T, r *unicodeRig) {
		override := &pb.ApproveCommand{DeploymentId: r.commit("c1", "roads"), Override: true, Reason: "test"}
		r.apply(&pb.Payload{Command: &pb.Payload_Approve{Approve: override}})
		r.settle()
		r.upgrade()
		e := r.deployment(r.commit("c2", "roads", "wells")).Evidence
		if e == nil || !slices.Equal(e.Tried, []string{"wells"}) || len(e.Untried)+len(e.Replaced) > 0 {
			t.Errorf("the evidence is %+v", e)
		}
	})
}

func TestGateRecognisesARejectedLayerAfterAnUpgrade(t *testing.T) {
	afterEitherRelease(t, &pb.GateValue{Environment: "stage", HealthyForMs: 3_600_000}, func(t *testing.T, r *unicodeRig) {
		r.commit("c1", "parks")
		r.commit("c2", "parks", "roads")
		rollback := &pb.RollbackCommand{Environment: "stage", Reason: "test"}
		r.apply(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: rollback}})
		r.settle()
		r.upgrade()
		e := r.deployment(r.commit("c3", "parks", "roads", "wells")).Evidence
		if e == nil || !slices.Equal(e.Rejected, []string{"roads"}) {
			t.Errorf("the evidence is %+v", e)
		}
	})
}

func TestUntouchedLayerKeepsItsTimeAfterAnUpgrade(t *testing.T) {
	afterEitherRelease(t, nil, func(t *testing.T, r *unicodeRig) {
		r.commit("c1", "roads")
		want := r.store.State().LayerTimes("prod")[0].Updated
		r.upgrade()
		r.commit("c2", "roads", "wells")
		if got := r.store.State().LayerTimes("prod"); len(got) != 2 || got[0].Updated != want || got[1].Updated == want {
			t.Errorf("the times are %+v; roads was updated at %d", got, want)
		}
	})
}

// I35
func TestRollbackPassesOverAVersionThatLooksTheSameAfterAnUpgrade(t *testing.T) {
	afterEitherRelease(t, nil, func(t *testing.T, r *unicodeRig) {
		want := r.commit("c1", "roads")
		r.commit("c2", "roads", "wells")
		r.upgrade()
		r.commit("c3", "roads", "wells") // only the README changes
		if target, err := r.store.State().RollbackTarget(r.env(), ""); err != nil || target.ID != want {
			t.Errorf("the target is %+v, %v; want %s", target, err, want)
		}
	})
}

// The restrictions of a version are part of its digest.
func TestUpgradeDoesNotDeployAPrivateLayerAgain(t *testing.T) {
	afterEitherRelease(t, nil, func(t *testing.T, r *unicodeRig) {
		r.commit("c1", "roads:private")
		r.branch = append(r.branch, "c1-again")
		r.layers["c1-again"] = r.layers["c1"]
		if c := r.find("prod", "c1-again"); c.Digest != r.env().Active.Digest {
			t.Errorf("the active files have the digest %s, and were deployed with %s", c.Digest, r.env().Active.Digest)
		}
	})
}

// I5: only a new risk resets approvals.
func TestRiskThatEitherReleaseQuotedIsNotNew(t *testing.T) {
	const other = `Layer wells: the check "count" was removed`
	risk := `Layer roads: the check "in ` + riyal + `" was removed`
	for _, stored := range []string{risk, `Layer roads: the check "in \u20c1" was removed`} {
		d := &fsm.Deployment{Base: &fsm.Base{}, Risks: riskDigest(stored)}
		if got := newRisks(d, plans.Plan{}, plans.Plan{Risks: []string{risk, other}}); !slices.Equal(got, []string{other}) {
			t.Errorf("after %+q, these are new: %+q", stored, got)
		}
	}
}
