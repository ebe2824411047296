package leader

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/config/sharedsettings"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// choices are shared settings, with a number from 0 to 2 for each of testKeys.
type choices map[string]int

var (
	testKeys       = []string{"repository", "history", "approvers", "fourEyes", "signatures", "identity", "channel", "staging"}
	signatureModes = []string{"", "warn", "required"}
)

func defaultChoices() choices {
	c := choices{}
	for _, key := range testKeys {
		c[key] = 0
	}
	return c
}

func (c choices) value(t testing.TB) *pb.SettingsValue {
	p := policy.Default("prod")
	p.MinimumApprovers = 1 + c["approvers"]
	p.ForbidAuthorApproval = c["fourEyes"] > 0
	rules, err := p.Value()
	if err != nil {
		t.Fatal(err)
	}
	prod := &pb.EnvironmentValue{Name: "prod", Branch: "main", Policy: rules}
	if mode := signatureModes[c["signatures"]]; mode != "" {
		prod.Verification = &pb.VerificationValue{Mode: mode}
	}
	v := &pb.SettingsValue{
		RepositoryUrl: strconv.Itoa(c["repository"]), HistoryLimit: uint32(100 + c["history"]),
		Environments:  []*pb.EnvironmentValue{prod},
		Notifications: []*pb.NotificationValue{{Name: "chat", Type: "slack", Url: "${HOOK}", Channel: strconv.Itoa(c["channel"])}},
	}
	if c["identity"] > 0 {
		v.Identities = map[string]string{"Ann@example.org": strconv.Itoa(c["identity"])}
	}
	if c["staging"] > 0 {
		v.Environments = append(v.Environments, &pb.EnvironmentValue{Name: "staging", Branch: "main"})
	}
	return v
}

func choicesOf(s *fsm.Settings) choices {
	number := func(text string) int {
		n, _ := strconv.Atoi(text) // 0 if the key is absent
		return n
	}
	prod := s.Environment("prod")
	c := choices{
		"repository": number(s.RepositoryURL), "history": int(s.HistoryLimit) - 100, "approvers": int(prod.Policy.MinimumApprovers) - 1,
		"fourEyes": 0, "signatures": slices.Index(signatureModes, prod.Verification.Mode), "staging": len(s.Environments) - 1,
		"identity": number(s.Identities["ann@example.org"]), "channel": number(s.Notifications[0].Channel),
	}
	if prod.Policy.ForbidAuthorApproval {
		c["fourEyes"] = 1
	}
	return c
}

// settingsRig is a cluster whose nodes have settings files.
type settingsRig struct {
	*rig
	files map[string]choices
	// edited has the keys that somebody has edited on each machine since that was installed, and since they last changed.
	edited map[string]map[string]bool
}

// newSettingsRig returns a cluster that was set up from one file.
func newSettingsRig(t *testing.T, file choices) *settingsRig {
	r := withSettingsFiles(newRig(t), file)
	r.settle()
	return r
}

func withSettingsFiles(base *rig, file choices) *settingsRig {
	r := &settingsRig{rig: base, files: map[string]choices{}, edited: map[string]map[string]bool{}}
	for _, id := range r.in.Voters {
		r.files[id] = maps.Clone(file)
		r.edited[id] = map[string]bool{}
	}
	return r
}

// settle lets a new leader hear all nodes, until it has nothing more to decide about them.
func (r *settingsRig) settle() {
	for range 20 {
		r.in.State = r.store.State()
		for id, file := range r.files {
			encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(file.value(r.t))
			status := &pb.GetNodeStatusResponse{
				NodeId: id, Incarnation: r.in.State.Node(id).Incarnation, SettingsDigest: versioncodec.Digest(encoded),
				Format: fsm.FormatVersion, EnabledFormat: r.in.State.Meta().Format,
			}
			if status.GetSettingsDigest() != knownFile(r.in.State, id) {
				status.Settings = encoded
			}
			r.in.Peers[id] = Peer{Status: status}
		}
		var d Decisions
		decideNodes(r.in, &d)
		decideSettings(r.in, &d)
		if len(d.Proposals) == 0 {
			return
		}
		for _, p := range d.Proposals {
			r.apply(p.Payload)
		}
	}
	r.t.Fatal("the leader does not come to rest")
}

func (r *settingsRig) inEffect() choices { return choicesOf(r.store.State().Settings()) }

func (r *settingsRig) applySettings(c choices) {
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: c.value(r.t)}}})
}

func (r *settingsRig) edit(id, key string, value int) {
	if r.files[id][key] != value {
		r.files[id][key] = value
		r.edited[id][key] = true
	}
}

func (r *settingsRig) replace(id string, archive choices) {
	incarnation := fmt.Sprint(id, r.store.State().Index())
	r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: incarnation, Voter: true}}})
	r.files[id] = maps.Clone(archive)
	r.edited[id] = map[string]bool{}
}

func (r *settingsRig) restore(saved *fsm.State) {
	var file bytes.Buffer
	if err := fsm.WriteSnapshot(&file, saved); err != nil {
		r.t.Fatal(err)
	}
	digest := versioncodec.Digest(file.Bytes())
	r.apply(&pb.Payload{Command: &pb.Payload_StoreBackup{StoreBackup: &pb.StoreBackup{UploadId: "u", Digest: digest, Total: 1, Data: file.Bytes()}}})
	r.apply(&pb.Payload{Command: &pb.Payload_RestoreBackup{RestoreBackup: &pb.RestoreBackup{UploadId: "u", Digest: digest, Reason: "test"}}})
}

// editors counts the machines on which somebody has edited a key to a value.
func (r *settingsRig) editors(key string, value int) (count int) {
	for id, file := range r.files {
		if r.edited[id][key] && file[key] == value {
			count++
		}
	}
	return count
}

// A key changes only when somebody changed that key, or restored a backup into a new cluster.
func TestSettingsChangeOnlyWhenSomebodyChangesThem(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := newSettingsRig(t, defaultChoices())
		r.restore(r.store.State()) // from now on, it is not pristine
		archives := []choices{defaultChoices()}
		backups := []*fsm.State{r.store.State()}
		for step := range 60 {
			before := r.inEffect()
			want := r.inEffect()
			id := r.in.Voters[random.IntN(3)]
			key := testKeys[random.IntN(len(testKeys))]
			value := random.IntN(3)
			archive := archives[random.IntN(len(archives))]
			backup := backups[random.IntN(len(backups))]
			if key == "staging" || key == "fourEyes" {
				value %= 2
			}
			action := []string{"edit one", "edit one", "edit two", "apply", "replace", "replace all", "keep", "restore", "reinstall"}[random.IntN(9)]
			switch action {
			case "edit one":
				r.edit(id, key, value)
			case "edit two":
				if r.files["a"][key] != value && r.files["b"][key] != value && !r.edited["a"][key] && !r.edited["b"][key] {
					want[key] = value
				}
				r.edit("a", key, value)
				r.edit("b", key, value)
			case "apply":
				want[key] = value
				r.applySettings(want)
			case "replace":
				r.replace(id, archive)
			case "replace all":
				for _, id := range r.in.Voters {
					r.replace(id, archive)
					r.settle()
				}
			case "keep":
				archives = append(archives, maps.Clone(r.files[id]))
				backups = append(backups, r.store.State())
			case "restore":
				r.restore(backup)
			case "reinstall":
				r = newSettingsRig(t, archive)
				r.restore(backup)
				want = choicesOf(backup.Settings())
				want["repository"] = archive["repository"]
			}
			r.settle()
			got := r.inEffect()
			isEdit := action == "edit one" || action == "edit two"
			if isEdit && got[key] != before[key] && r.editors(key, got[key]) >= 2 {
				want[key] = got[key]
				for _, edited := range r.edited {
					delete(edited, key)
				}
			}
			if !maps.Equal(got, want) {
				t.Fatalf("seed %d, step %d, %s (%s, %s=%d): from %v to %v, want %v", seed, step, action, id, key, value, before, got, want)
			}
		}
	}
}

func TestRollingEditIsFollowedUnlessItIsTakenBackOrOverruled(t *testing.T) {
	for between, want := range map[string]int{"nothing": 1, "another key is applied": 1, "the key is applied": 2, "it is taken back": 0} {
		r := newSettingsRig(t, defaultChoices())
		r.edit("a", "approvers", 1)
		r.settle()
		applied := r.inEffect()
		switch between {
		case "another key is applied":
			applied["history"] = 2
		case "the key is applied":
			applied["approvers"] = 2
		case "it is taken back":
			r.edit("a", "approvers", 0)
		}
		r.applySettings(applied)
		r.settle()
		r.edit("b", "approvers", 1)
		r.settle()
		if got := r.inEffect()["approvers"]; got != want {
			t.Errorf("%s in between: %d, want %d", between, got, want)
		}
	}
}

// Before 0.7.0, the state had no record of the nodes' files, only the digest of those that it followed last.
func TestUpgradeKeepsAppliedSettingsAndFollowsPendingFiles(t *testing.T) {
	for _, pending := range []bool{false, true} {
		r := withSettingsFiles(newRigIn(t, format.SettingsByKey-1), defaultChoices())
		encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(defaultChoices().value(t))
		followed := &pb.SetSettings{Settings: defaultChoices().value(t), FileDigest: versioncodec.Digest(encoded), Supporters: r.in.Voters}
		for _, id := range r.in.Voters {
			r.apply(observe(&pb.ObserveNode{NodeId: id, Incarnation: id + "1", Available: true, SettingsDigest: followed.GetFileDigest()}))
		}
		r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: followed}})
		want := r.inEffect()
		want["signatures"] = 2
		r.applySettings(want)
		if pending {
			r.edit("a", "history", 1)
			r.edit("b", "history", 1)
			want = r.files["a"]
		}
		r.raise(fsm.FormatVersion)
		r.settle()
		if got := r.inEffect(); !maps.Equal(got, want) || r.store.State().SettingsFile("c") == nil {
			t.Errorf("pending: %t: %v, want %v", pending, got, want)
		}
	}
}

// unapplied returns the voters whose files have a key that status names as not applied.
func (r *settingsRig) unapplied(key string) (nodes []string) {
	for _, id := range r.in.Voters {
		if _, keys := sharedsettings.OpenKeys(r.store.State(), id); slices.Contains(keys, key) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

func TestReplacedMachinesNameTheKeysThatTheyDoNotApply(t *testing.T) {
	const key = "GitOps.DeploymentPolicies.prod.MinimumApprovers"
	stricter := defaultChoices()
	otherKey := defaultChoices()
	stricter["approvers"] = 1
	otherKey["history"] = 1
	replaceAll := func(r *settingsRig, archive choices) {
		for _, id := range r.in.Voters {
			r.replace(id, archive)
			r.settle()
		}
	}
	for name, test := range map[string]struct {
		// then follows the replacement of all machines with the stricter file.
		then      func(*settingsRig)
		unapplied []string
		approvers int
	}{
		"nothing":                {func(*settingsRig) {}, []string{"a", "b", "c"}, 0},
		"replaced again":         {func(r *settingsRig) { replaceAll(r, stricter) }, []string{"a", "b", "c"}, 0},
		"another key is applied": {func(r *settingsRig) { r.applySettings(otherKey) }, []string{"a", "b", "c"}, 0},
		"another key is edited":  {func(r *settingsRig) { r.edit("a", "history", 1) }, []string{"a", "b", "c"}, 0},
		"the key is applied":     {func(r *settingsRig) { r.applySettings(stricter) }, nil, 1},
		"one file is corrected":  {func(r *settingsRig) { r.edit("a", "approvers", 0) }, []string{"b", "c"}, 0},
		"a majority is edited": {func(r *settingsRig) {
			r.edit("a", "approvers", 2)
			r.edit("b", "approvers", 2)
		}, nil, 2},
		"applied, overruled and replaced": {func(r *settingsRig) {
			r.applySettings(choices{"approvers": 2})
			replaceAll(r, stricter)
		}, nil, 2},
	} {
		r := newSettingsRig(t, defaultChoices())
		replaceAll(r, stricter)
		test.then(r)
		r.settle()
		if got := r.unapplied(key); !slices.Equal(got, test.unapplied) || r.inEffect()["approvers"] != test.approvers {
			t.Errorf("%s: not applied on %q, in effect %v", name, got, r.inEffect())
		}
	}
}

func TestReplacedMachineIsComparedWithWhatFilesSaidBefore(t *testing.T) {
	const key = "GitOps.HistoryLimit"
	longer := defaultChoices()
	longer["history"] = 1
	for name, test := range map[string]struct {
		before  func(*settingsRig)
		archive choices
		named   bool
	}{
		"the file that an admin overruled": {func(r *settingsRig) { r.applySettings(longer) }, defaultChoices(), false},
		"the file that an admin applied":   {func(r *settingsRig) { r.applySettings(longer) }, longer, false},
		"an edit of one other file":        {func(r *settingsRig) { r.edit("b", "history", 1) }, longer, true},
	} {
		r := newSettingsRig(t, defaultChoices())
		test.before(r)
		r.settle()
		want := r.inEffect()
		r.replace("a", test.archive)
		r.settle()
		if named := len(r.unapplied(key)) > 0; named != test.named || !maps.Equal(r.inEffect(), want) {
			t.Errorf("%s: named %t, in effect %v", name, named, r.inEffect())
		}
	}
}
