package planning

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

// Change says how one part differs between two versions: a layer, a service, the settings or the policy. Refusals store its
// digests (I39), so a release never computes them differently.
type Change struct {
	// Name is the id of a layer in lower case. The names of other parts have a space, as in "the settings".
	Name string
	// Sources are digests of the paths or the table that the layer reads. NewSources means that it read others before.
	Sources    []string
	NewSources bool
	// Content has digests of what the change brings: definitions, data files and removals. NewFiles are the files among them.
	Content, NewFiles []string
	// Replaced has digests of the paths that both versions have, with different files.
	Replaced []string
	// FilesOnly means that nothing but data files differs.
	FilesOnly bool
}

// comparisonKey identifies a cached result about some versions of an environment.
type comparisonKey struct{ kind, environment, versions string }

// remember returns a cached result, or computes it. size estimates its bytes.
func remember[T any](c *Versions, key comparisonKey, compute func() (result T, size int, err error)) (T, error) {
	if c != nil {
		if known, ok := c.comparisons.Get(key); ok {
			return known.(T), nil
		}
	}
	result, size, err := compute()
	if c != nil && err == nil {
		c.comparisons.Add(key, result, size)
	}
	return result, err
}

// retains reports whether a state has some versions. Without this check, a result would depend on the cache.
func retains(state *fsm.State, digests ...string) bool {
	return !slices.ContainsFunc(digests, func(digest string) bool { return digest != "" && state.Version(digest) == nil })
}

// bytesPerDigest estimates the memory of one digest in a cached result.
const bytesPerDigest = 64

// Changes returns how two stored versions differ, sorted by name. The digest "" stands for a version without any part. The
// caller must not change the result.
func (c *Versions) Changes(state *fsm.State, environment, from, to string) ([]Change, error) {
	if from == to {
		return nil, nil
	}
	if !retains(state, from, to) {
		return nil, ErrNotKept
	}
	return remember(c, comparisonKey{"changes", environment, from + " " + to}, func() (changes []Change, size int, err error) {
		before, err := c.Stored(state, environment, from)
		if err != nil {
			return nil, 0, err
		}
		after, err := c.Stored(state, environment, to)
		if err != nil {
			return nil, 0, err
		}
		changes = Changes(before, after)
		for _, change := range changes {
			size += bytesPerDigest * (len(change.Sources) + len(change.Content) + 1)
		}
		return changes, size, nil
	})
}

// Changes returns how two versions differ, sorted by name.
func Changes(before, after Version) (changes []Change) {
	earlier := before.parts()
	later := after.parts()
	remaining := map[string]bool{}
	for _, p := range later {
		for _, file := range p.files() {
			remaining[file.SHA256] = true
		}
	}
	for _, name := range changedParts(earlier, later) {
		was := earlier[name]
		is := later[name]
		change := Change{Name: name, Sources: is.sources(), FilesOnly: was.definition() == is.definition()}
		change.NewSources = !slices.Equal(was.sources(), change.Sources)
		change.addDefinitions(was, is)
		change.addFiles(was, is, remaining)
		changes = append(changes, change)
	}
	return changes
}

// Removal returns the digest that stands for the removal of a part.
func Removal(name string) string { return key("removed part", name) }

// addDefinitions adds a new definition twice: as a whole, and as another environment or another name would have it too.
func (c *Change) addDefinitions(was, is part) {
	switch {
	case c.FilesOnly:
	case !is.exists():
		c.Content = append(c.Content, Removal(c.Name))
	default:
		c.Content = append(c.Content, key(is.definition()))
		if shared := is.sharedDefinition(); shared != was.sharedDefinition() {
			c.Content = append(c.Content, shared)
		}
	}
}

// sharedDefinition returns the digest of a layer's definition without its id, and without what differs between environments. It
// is "" for other parts.
func (p part) sharedDefinition() string {
	if p.layer == nil {
		return ""
	}
	layer := p.sharedLayer()
	layer.ID = ""
	if len(p.files()) > 0 && layer.Table == p.layer.ID { // the default, which names no table of a file
		layer.Table = ""
	}
	return key(aspect.Only(layer, aspect.All&^aspect.Import), p.source.Type, p.source.Options)
}

// addFiles adds the new and the removed data files. remaining has the hashes of all files of the later version.
func (c *Change) addFiles(was, is part, remaining map[string]bool) {
	earlier := map[string]string{}
	known := map[string]bool{}
	for _, file := range was.files() {
		earlier[file.Path] = file.SHA256
		known[file.SHA256] = true
	}
	for _, file := range is.files() {
		hash, existed := earlier[file.Path]
		delete(earlier, file.Path)
		if existed && hash != file.SHA256 {
			c.Replaced = append(c.Replaced, key(file.Path))
		}
		if !known[file.SHA256] { // a file that only moves brings nothing
			c.NewFiles = append(c.NewFiles, key(file.SHA256))
		}
	}
	c.Content = append(c.Content, c.NewFiles...)
	for _, path := range slices.Sorted(maps.Keys(earlier)) {
		c.Content = append(c.Content, key(path)) // as format 13 knew a removal
		if !remaining[earlier[path]] {
			c.Content = append(c.Content, key("removed file", earlier[path]))
		}
	}
}

// LayerData returns a digest of the data files of each layer that has any, by its name in a Change. The caller must not change
// the result.
func (c *Versions) LayerData(state *fsm.State, environment, digest string) (map[string]string, error) {
	if !retains(state, digest) {
		return nil, ErrNotKept
	}
	return remember(c, comparisonKey{"data", environment, digest}, func() (map[string]string, int, error) {
		version, err := c.Stored(state, environment, digest)
		data := map[string]string{}
		for name, p := range version.parts() {
			if len(p.files()) > 0 {
				data[name] = dataDigest(*p.source)
			}
		}
		return data, 2 * bytesPerDigest * len(data), err
	})
}
