package fsm

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Manifest returns the manifest of an environment's version, or nil until it is complete.
func (s *State) Manifest(environment, digest string) *Manifest {
	return tablesOf(s).manifest(environment, digest)
}

func (t *tables) manifest(environment, digest string) *Manifest {
	if digest == "" { // nothing is active
		return &Manifest{}
	}
	if m := t.manifests.get(join(environment, digest)); m != nil && len(m.Components) == int(m.Total) {
		return m
	}
	return nil
}

// storeManifest stores one part of a manifest. The parts arrive in order, and the first one begins anew.
func (c *change) storeManifest(command *pb.StoreManifest) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if !slices.Contains(env.Kept, command.GetDigest()) || c.manifest(env.Name, command.GetDigest()) != nil {
		return Result{}, refuse(ClassExists, CodeNotNeeded, "environment %q needs no manifest of %s", env.Name, short(command.GetDigest()))
	}
	m := &Manifest{Environment: env.Name, Digest: command.GetDigest(), Total: command.GetTotal()}
	if begun := c.manifests.get(join(m.Environment, m.Digest)); begun != nil && command.GetOffset() > 0 {
		m.Components = slices.Clip(begun.Components)
	}
	if len(m.Components) != int(command.GetOffset()) {
		return Result{}, refuse(ClassAborted, CodeChunkOutOfOrder, "component %d of a manifest came when %d were there", command.GetOffset(), len(m.Components))
	}
	for _, v := range command.GetComponents() {
		m.Components = append(m.Components, Component{Name: v.GetName(), Definition: v.GetDefinition(), Data: v.GetData()})
	}
	c.manifests.put(m)
	c.reviewLater(env.Name)
	return result(env, ""), nil
}

// dropManifests drops the manifests of versions that an environment no longer retains.
func (c *change) dropManifests(env *Environment) {
	for m := range c.manifests.all(env.Name + "\x00") {
		if !slices.Contains(env.Kept, m.Digest) {
			c.manifests.drop(join(m.Environment, m.Digest))
		}
	}
}

// ChangedComponents yields each component that differs between two lists, as it was and as it becomes. One that a list lacks
// has only its name. The lists are sorted by name.
func ChangedComponents(before, after []Component) iter.Seq2[Component, Component] {
	return func(yield func(previous, next Component) bool) {
		// Copies, so that the sequence can be iterated again.
		before := before
		after := after
		for len(before)+len(after) > 0 {
			var previous, next Component
			switch {
			case len(after) == 0 || (len(before) > 0 && before[0].Name < after[0].Name):
				previous = before[0]
				next = Component{Name: before[0].Name}
				before = before[1:]
			case len(before) == 0 || after[0].Name < before[0].Name:
				previous = Component{Name: after[0].Name}
				next = after[0]
				after = after[1:]
			default:
				previous = before[0]
				next = after[0]
				before = before[1:]
				after = after[1:]
			}
			if previous != next && !yield(previous, next) {
				return
			}
		}
	}
}

// AccessPrefix is the prefix of the name of the component that a layer has beside its own while it is private.
const AccessPrefix = "access to "

// SourcePrefix is the prefix of the name of a data source's component, and SettingsComponent is that of the settings.
const (
	SourcePrefix      = "data source "
	SettingsComponent = "the settings"
)

// removal stands for the definition of a component that is removed.
const removal = "removed"

// Has reports whether a digest that Brings returns is a part of the component.
func (c Component) Has(digest string) bool {
	return digest == cmp.Or(c.Definition, removal) || digest == c.Data
}

// Brings returns the digests of what is new in a component. Definition and data count separately, because environments
// often share a file, and describe it differently.
func (c Component) Brings(before Component) []string {
	return slices.DeleteFunc([]string{cmp.Or(c.Definition, removal), c.Data}, func(digest string) bool {
		return digest == "" || before.Has(digest)
	})
}

func (c Component) isLayer() bool { return !strings.Contains(c.Name, " ") }
