package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// settingsFile holds the shared settings as they are in a node's own file.
type settingsFile struct {
	settings *pb.SettingsValue
	value    []byte
	digest   string
	// earlier are the settings without the keys that the first entry of a log cannot have.
	earlier *settingsFile
}

// at returns the settings as a node reports them in a state.
func (f *settingsFile) at(state *fsm.State) *settingsFile {
	if state.FormatEnabled(format.Floor) {
		return f
	}
	return f.earlier
}

// people are the authors of commits and the callers. Some are both.
var people = [...]string{"ana", "bob", "cyd", "dan"}

// populate makes the nodes, the repository, the callers and everything that
// disturbs them.
func (w *world) populate() {
	w.alwaysGated = w.config.Seed%gatedEvery == 1
	w.populateGit()
	file := w.newSettings()
	count := 3
	if w.chance(0.15) {
		count = 5
	}
	for i := range count {
		n := w.addNode(fmt.Sprintf("node%d", i+1), file)
		n.member = true
		n.voter = true
		w.after(w.between(0, 400), n.start)
	}
	w.nodes[w.random.IntN(count)].strict = w.chance(0.6)
	w.nodes[w.random.IntN(count)].viewer = w.chance(viewers)
	for _, name := range people[:3] {
		c := &caller{w: w, identity: name}
		w.callers = append(w.callers, c)
		w.after(w.between(800, 2500), c.act)
	}
	w.after(w.between(800, 3000), w.disturb)
	w.after(w.between(1000, 3000), w.push)
	if w.withData() {
		w.after(w.between(1000, 3000), w.disturbFiles)
	}
	w.upgrades()
	w.elect()
	w.after(w.between(1000, 3000), w.looks)
}

func (w *world) addNode(id string, file *settingsFile) *node {
	n := &node{w: w, id: id, incarnation: id + "-0", format: newest, unreachable: map[string]int64{}, settingsFile: file}
	n.disk = newDisk(n)
	w.nodes = append(w.nodes, n)
	return n
}

// populateGit makes the branches. It also decides which nodes reject a version
// or fail to serve it.
func (w *world) populateGit() {
	for _, name := range environmentNames {
		for _, v := range w.library.variants[name] {
			nature := nature{}
			switch {
			case w.aboutPolicies():
				if v.name == "v7" || v.name == "v10" {
					nature.fails = "node1"
				}
			case w.chance(0.12):
				nature.rejects = fmt.Sprintf("node%d", w.between(1, 3))
			case w.chance(0.18):
				nature.fails = fmt.Sprintf("node%d", w.between(1, 3))
			}
			w.natures[v.digest] = nature
		}
	}
	first := w.git.add(-1, people[0], w.newVariants(nil))
	w.git.branches["main"] = &branch{name: "main", head: first}
	if !w.alwaysGated && w.chance(0.3) {
		w.git.branches["develop"] = &branch{name: "develop", head: first}
	}
	w.pushed(w.git.branches["main"], "first commit")
}

// newVariants returns a version with other variants for some environments, or
// for all if there is no old one.
func (w *world) newVariants(old map[string]*variant) map[string]*variant {
	// the others have a policy without a gate
	next := map[string]*variant{}
	same := w.random.IntN(8)
	for _, name := range environmentNames {
		next[name] = old[name]
		if w.alwaysGated && (old == nil || w.chance(0.75)) {
			next[name] = w.library.variants[name][same]
		} else if !w.alwaysGated && (old == nil || w.chance(0.6)) {
			next[name] = pick(w, w.library.variants[name])
			if w.aboutPolicies() { // two of these have no policy
				next[name] = pick(w, w.library.variants[name][6:])
			}
			if old != nil && w.commitsData() && w.chance(0.8) {
				next[name] = pick(w, w.library.withData[name])
			}
		}
	}
	return next
}

// newSettings draws the first settings of a cluster.
func (w *world) newSettings() *settingsFile {
	s := &pb.SettingsValue{RepositoryUrl: "file:///repository", PollIntervalMs: w.between(3000, 12_000)}
	s.DryRun = w.chance(0.04)
	if w.chance(0.3) {
		s.HistoryLimit = uint32(w.between(4, 10))
	}
	if w.withData() {
		s.MaxDataBytes = dataLimit
	}
	s.Identities = map[string]string{"cyd@example.org": "dan"}
	for i, name := range environmentNames {
		branch := "main"
		if i > 0 && w.git.branches["develop"] != nil {
			branch = "develop"
		}
		if i > 0 && !w.alwaysGated && w.chance(0.3) {
			break
		}
		s.Environments = append(s.Environments, &pb.EnvironmentValue{Name: name, Branch: branch, Policy: w.newPolicy(name)})
	}
	return w.settingsOf(s)
}

// newPolicy returns a policy of the settings for an environment.
func (w *world) newPolicy(environment string) *pb.PolicyValue {
	switch {
	case w.alwaysGated && environment == "staging":
		return w.library.policies[0]
	case w.alwaysGated: // gates that take time, with and without approvals and feeds
		return w.library.gated[[]int{1, 10, 5, 2}[w.config.Seed/gatedEvery%4]]
	case environment == "production" && w.chance(0.4):
		return pick(w, w.library.gated)
	}
	return pick(w, w.library.policies)
}

func (w *world) settingsOf(s *pb.SettingsValue) *settingsFile {
	earlier := proto.CloneOf(s)
	earlier.MaxDataBytes = 0
	for _, e := range earlier.GetEnvironments() {
		e.Policy.After = nil
	}
	f := w.encoded(s)
	f.earlier = w.encoded(earlier)
	return f
}

func (w *world) encoded(s *pb.SettingsValue) *settingsFile {
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(s)
	if err != nil {
		w.broken("driver", "%v", err)
	}
	return &settingsFile{settings: s, value: value, digest: versioncodec.Digest(value)}
}

// changedSettings returns the settings with other policies for some
// environments.
func (w *world) changedSettings(old *pb.SettingsValue) *pb.SettingsValue {
	next := proto.CloneOf(old)
	next.DryRun = false
	for _, e := range next.GetEnvironments() {
		if w.chance(0.6) {
			e.Policy = w.newPolicy(e.GetName())
		}
	}
	w.changeEnvironments(next)
	next.Notifications = targets()
	return next
}

// changeEnvironments moves the last environment to another branch, takes it
// away or brings it back.
func (w *world) changeEnvironments(s *pb.SettingsValue) {
	last := environmentNames[len(environmentNames)-1]
	branch := pick(w, slices.Sorted(maps.Keys(w.git.branches)))
	list := s.GetEnvironments()
	retires := 0.25
	if w.aboutPolicies() { // their gates need staging
		retires = 0.1
	}
	switch {
	case w.alwaysGated:
	case len(list) == len(environmentNames) && w.chance(retires):
		s.Environments = list[:len(list)-1]
	case len(list) == len(environmentNames) && w.chance(0.3):
		list[len(list)-1].Branch = branch
	case len(list) < len(environmentNames) && w.chance(0.3):
		s.Environments = append(list, &pb.EnvironmentValue{Name: last, Branch: branch, Policy: pick(w, w.library.policies)})
	}
}

func (w *world) initCluster() *pb.Payload {
	file := w.nodes[0].settingsFile.earlier
	return &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{
		ClusterId: "sim", ClusterName: "sim", Settings: file.settings, SettingsDigest: file.digest,
	}}}
}
