package gitsync

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"
)

const (
	// maxMergeHistory bounds the commits that are read to find out what the merges of one history join.
	maxMergeHistory = 50_000
	// maxMergedFolders bounds the folders that are compared for one merge.
	maxMergedFolders = 10_000
	// maxMergedParents is the number of parents beyond which a merge counts as a change.
	maxMergedParents = 16
)

// touched says which environments a commit changes.
type touched struct {
	sha          string
	contributors []Contributor
	// all means that the commit changes the common files or the policies, or that it could not be found out.
	all          bool
	environments map[string]bool
}

func (t *touched) includes(environment string) bool { return t.all || t.environments[environment] }

// touches returns those of the given commits that change environments, in the same order.
func (o *objects) touches(ctx context.Context, commits []*node) ([]touched, error) {
	var found []touched
	left := maxMergeHistory
	for _, n := range commits {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		t := touched{sha: n.commit.info.SHA, contributors: n.contributors, environments: map[string]bool{}}
		if err := o.touch(ctx, n.commit, &t, &left); err != nil {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			t.all = true // an old commit that cannot be read does not keep a new one from being deployed
		}
		if t.all || len(t.environments) > 0 {
			found = append(found, t)
		}
	}
	return found, nil
}

// touch finds out what a commit changes. A merge changes a file unless it takes it from the only side that changed it.
func (o *objects) touch(ctx context.Context, c commit, t *touched, left *int) error {
	if (o.Shallow[c.info.SHA] && len(c.parents) > 0) || len(c.parents) > maxMergedParents {
		t.all = true
		return nil
	}
	result, err := o.areas(c.tree)
	if err != nil {
		return err
	}
	sides := make([]map[string]object.TreeEntry, max(1, len(c.parents))) // a commit without parents changes an empty folder
	for i, parent := range c.parents {
		sides[i], err = o.areasOf(parent)
		if err != nil {
			return err
		}
	}
	var m *merge
	for name := range namesIn(slices.Concat(sides, []map[string]object.TreeEntry{result})) {
		entry := result[name]
		from := entriesOf(sides, name)
		if allSame(entry, from) {
			continue
		}
		if len(c.parents) > 1 {
			if m == nil {
				m, err = o.merge(ctx, c.parents, left)
				if err != nil {
					return err
				}
			}
			if m.oneSided(ctx, entry, from, entriesOf(m.bases, name)) {
				continue
			}
		}
		if name == policyFolder || name == environmentsFolder+"/"+commonFolder {
			t.all = true
			return nil
		}
		t.environments[strings.TrimPrefix(name, environmentsFolder+"/")] = true
	}
	return nil
}

// areas returns the folders of a commit's tree that environments are made of, by path.
func (o *objects) areas(tree plumbing.Hash) (map[string]object.TreeEntry, error) {
	root, err := o.root(tree)
	if err != nil {
		return nil, err
	}
	top, err := o.names(root, "")
	if err != nil {
		return nil, err
	}
	found := map[string]object.TreeEntry{}
	if entry, ok := top[policyFolder]; ok {
		found[policyFolder] = entry.TreeEntry
	}
	environments, ok := top[environmentsFolder]
	if !ok || environments.Mode != filemode.Dir {
		return found, nil
	}
	below, err := o.names(environments.Hash, environmentsFolder)
	for name, entry := range below {
		found[environmentsFolder+"/"+name] = entry.TreeEntry
	}
	return found, err
}

func (o *objects) areasOf(hash plumbing.Hash) (map[string]object.TreeEntry, error) {
	c, err := o.commit(hash)
	if err != nil {
		return nil, err
	}
	return o.areas(c.tree)
}

// merge compares the files of a merge with those of its parents, and of the newest commits that all parents have in
// common.
type merge struct {
	store *objects
	// trees are those of the commits in common, and bases their areas.
	trees []plumbing.Hash
	bases []map[string]object.TreeEntry
	// left is the number of folders that may still be read.
	left int
}

var errMergeHistory = errors.New("the merges join a longer history than is read")

// merge finds out where the parents of a merge parted. left is the number of commits that may still be read for it.
func (o *objects) merge(ctx context.Context, parents []plumbing.Hash, left *int) (*merge, error) {
	h := newHistory(o)
	h.all = 1<<len(parents) - 1
	for i, parent := range parents {
		if err := h.reach(parent, 1<<i); err != nil {
			return nil, err
		}
	}
	err := h.walk(ctx, *left)
	*left -= len(h.nodes)
	if err == nil && h.truncated {
		err = errMergeHistory
	}
	if err != nil {
		return nil, err
	}
	m := &merge{store: o, left: maxMergedFolders}
	for _, n := range h.newestCommon() {
		areas, err := o.areas(n.commit.tree)
		if err != nil {
			return nil, err
		}
		m.trees = append(m.trees, n.commit.tree)
		m.bases = append(m.bases, areas)
	}
	if len(m.bases) == 0 { // the histories have nothing in common
		m.trees = append(m.trees, plumbing.ZeroHash)
		m.bases = append(m.bases, nil)
	}
	return m, nil
}

// newestCommon returns the commits that were reached from every beginning, except the ancestors of others.
func (h *history) newestCommon() []*node {
	older := map[plumbing.Hash]bool{}
	for _, n := range h.order {
		if n.paint == h.all {
			for _, parent := range n.commit.parents {
				older[parent] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(h.order), func(n *node) bool {
		return n.paint != h.all || older[plumbing.NewHash(n.commit.info.SHA)]
	})
}

// oneSided reports whether every file of a merged entry comes from the only side that changed it. If that cannot be
// found out, it does not.
func (m *merge) oneSided(ctx context.Context, result object.TreeEntry, sides, bases []object.TreeEntry) bool {
	if allSame(result, sides) {
		return true
	}
	if allSame(bases[0], bases) {
		changed := slices.DeleteFunc(slices.Clone(sides), func(side object.TreeEntry) bool { return same(side, bases[0]) })
		switch len(changed) {
		case 0:
			return same(result, bases[0])
		case 1:
			return same(result, changed[0])
		}
	}
	folders := make([]map[string]object.TreeEntry, 0, 1+len(sides)+len(bases))
	for _, entry := range slices.Concat([]object.TreeEntry{result}, sides, bases) {
		names, ok := m.folder(entry)
		if !ok {
			return false
		}
		folders = append(folders, names)
	}
	into := folders[0]
	from := folders[1 : 1+len(sides)]
	before := folders[1+len(sides):]
	for name := range namesIn(folders[:1+len(sides)]) {
		if ctx.Err() != nil || !m.oneSided(ctx, into[name], entriesOf(from, name), entriesOf(before, name)) {
			return false
		}
	}
	return true
}

// folder returns the entries of a folder by name. One that does not exist is empty; ok is false for a file.
func (m *merge) folder(entry object.TreeEntry) (names map[string]object.TreeEntry, ok bool) {
	if entry.Hash.IsZero() {
		return nil, true
	}
	m.left--
	if m.left < 0 || entry.Mode != filemode.Dir {
		return nil, false
	}
	list, err := m.store.tree(entry.Hash, "")
	if err != nil {
		return nil, false
	}
	names = make(map[string]object.TreeEntry, len(list))
	for _, e := range list {
		names[e.Name] = e
	}
	return names, true
}

// same reports whether two entries have the same content; the zero entry does not exist.
func same(a, b object.TreeEntry) bool { return a.Mode == b.Mode && a.Hash == b.Hash }

func allSame(entry object.TreeEntry, others []object.TreeEntry) bool {
	return !slices.ContainsFunc(others, func(other object.TreeEntry) bool { return !same(entry, other) })
}

func entriesOf(folders []map[string]object.TreeEntry, name string) []object.TreeEntry {
	entries := make([]object.TreeEntry, len(folders))
	for i, folder := range folders {
		entries[i] = folder[name]
	}
	return entries
}

func namesIn(folders []map[string]object.TreeEntry) map[string]bool {
	names := map[string]bool{}
	for _, folder := range folders {
		for name := range folder {
			names[name] = true
		}
	}
	return names
}

// findContributions returns the commits that change an environment, and adds the contributors of those that are a part of the
// net change. Unless all are needed, it does not compare the data files of commits whose contributors are known already, as those of a
// nightly job.
func (r *Result) findContributions(ctx context.Context, line lineage, net netChange, all bool) (map[string]bool, error) {
	data := net.data
	contribute := func(sha string, people []Contributor) {
		if slices.ContainsFunc(people, r.lacks) && net.includes(ctx, sha) {
			r.contribute(sha, people)
		}
	}
	changes := map[string]bool{}
	touches := line.touches
	for _, sha := range line.fresh {
		if len(touches) > 0 && touches[0].sha == sha {
			if touches[0].includes(net.environment) {
				contribute(sha, touches[0].contributors)
				changes[sha] = true
			}
			touches = touches[1:]
		}
		if changes[sha] || data.wanted == nil {
			continue
		}
		c, err := data.store.commit(plumbing.NewHash(sha))
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		if people := c.contributors(); (all || slices.ContainsFunc(people, r.lacks)) && data.changedBy(ctx, c) {
			contribute(sha, people)
			changes[sha] = true
		}
	}
	return changes, nil
}

func (r *Result) lacks(person Contributor) bool {
	return !slices.ContainsFunc(r.Contributions, func(c Contribution) bool { return c.Contributor.key() == person.key() })
}

// contribute adds the contributors of a commit that changes the environment, once per role and email address.
func (r *Result) contribute(commit string, people []Contributor) {
	for _, person := range people {
		if !r.lacks(person) {
			continue
		}
		if len(r.Contributions) >= maxContributors {
			r.ContributionsUnknown = true
			return
		}
		r.Contributions = append(r.Contributions, Contribution{Contributor: person, Commit: commit})
	}
}

// key is the same for all spellings of a person in one role.
func (c Contributor) key() Contributor {
	if c.Email == "" {
		return Contributor{Name: c.Name, Role: c.Role}
	}
	return Contributor{Email: foldName(c.Email), Role: c.Role}
}
