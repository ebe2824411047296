package leader

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// commitFiles are the files of an environment at a commit.
type commitFiles struct {
	// files are all except the data files.
	files []parser.File
	data  []model.DataFile
	// unread are files whose names are only suggested.
	unread []model.DataFile
	// contents has the data files by their hashes, except those that were read onto the disk.
	contents map[string][]byte
	// stored returns a data file that this node has, or nil.
	stored func(sha256 string) io.WriterTo
	// cache may be nil.
	cache *parser.Cache
	// inUse is baseline.has, or nil.
	inUse func(planning.StoredVersion) bool
}

// codeDataMissing marks a commit that has to be read again.
const codeDataMissing = "data_missing"

// newCommitFiles separates the data files of a fetched commit from the others.
func newCommitFiles(fetched *gitsync.Result, stored func(sha256 string) io.WriterTo) commitFiles {
	c := commitFiles{contents: map[string][]byte{}, stored: stored, unread: checkout.Unread(fetched)}
	c.files, c.data = checkout.Split(fetched.Files)
	for _, f := range fetched.Files {
		if f.SHA256 != "" && f.Content != nil {
			c.contents[f.SHA256] = f.Content
		}
	}
	return c
}

func (f commitFiles) parse(dialect model.Dialect, environment string) parser.Parsed {
	return f.cache.ParseShared(dialect, environment, f.files, slices.Concat(f.data, f.unread))
}

// storedVersion returns the stored form of the files. If no data source names a data file, the version has every file as it is,
// and so the digest that earlier releases gave it. Otherwise it has the hashes of the data files that are named.
func (f commitFiles) storedVersion(parsed parser.Parsed, dialect model.Dialect, policy []byte) planning.StoredVersion {
	c := planning.StoredVersion{Files: f.files, Policy: policy, Dialect: dialect}
	switch {
	case dialect < dialects.DataFiles:
		c.Files = slices.Clone(f.files)
		for _, d := range f.data {
			c.Files = append(c.Files, parser.File{Path: d.Path, Content: f.whole(d.SHA256)})
		}
		slices.SortFunc(c.Files, func(a, b parser.File) int { return cmp.Compare(a.Path, b.Path) })
	case parsed.Model != nil:
		c.Data = parsed.Model.DataFiles()
		c.Restrictions = parsed.Model.RestrictionsIn(dialect)
		c.Files = f.withSidecars(dialect, parsed.Model.Environment, c.Data)
		c = f.withStoredRestrictions(c, parsed.Model)
	default: // the digest is needed to hold this commit, which has errors
		c.Data = f.data
	}
	return c
}

// withStoredRestrictions gives a version the restrictions that 0.12 computed for it, if it is in use with those. They
// are part of its digest, so an upgrade would otherwise deploy the same files again, or lift their hold.
func (f commitFiles) withStoredRestrictions(version planning.StoredVersion, m *model.Model) planning.StoredVersion {
	if f.inUse == nil || len(version.Restrictions) == 0 {
		return version
	}
	earlier := version
	earlier.Restrictions = m.RestrictionsWith(pinned.Unicode15, version.Dialect)
	if slices.Equal(earlier.Restrictions, version.Restrictions) || f.inUse(version) || !f.inUse(earlier) {
		return version
	}
	return earlier
}

// withSidecars returns the files together with the auxiliary files among them that the dialect does not know. These are
// fetched as data, but the dialect stores them like any other file, and must keep its digests. read are the model's data files.
func (f commitFiles) withSidecars(dialect model.Dialect, environment string, read []model.DataFile) []parser.File {
	files := slices.Clip(f.files)
	for _, d := range f.data {
		sidecar, _ := fileformat.SidecarByPath(d.Path)
		unknown := sidecar.Role == fileformat.Auxiliary && int(dialect) < sidecar.Since
		amongFiles := strings.HasPrefix(d.Path, "environments/") && !parser.InDataFolder(environment, d.Path)
		if amongFiles && unknown && !slices.Contains(read, d) {
			files = append(files, parser.File{Path: d.Path, Content: f.whole(d.SHA256)})
		}
	}
	return slices.SortedFunc(slices.Values(files), func(a, b parser.File) int { return cmp.Compare(a.Path, b.Path) })
}

// whole returns a data file, or nil if it is not there any more.
func (f commitFiles) whole(sha256 string) []byte {
	if content := f.contents[sha256]; content != nil || f.stored == nil {
		return content
	}
	stored := f.stored(sha256)
	if stored == nil {
		return nil
	}
	content := bytes.NewBuffer([]byte{})
	if _, err := stored.WriteTo(content); err != nil {
		return nil
	}
	return content.Bytes()
}

// lacks reports whether a version without references misses one of its files.
func (f commitFiles) lacks(c planning.StoredVersion, dialect model.Dialect) bool {
	return dialect < dialects.DataFiles && slices.ContainsFunc(c.Files, func(file parser.File) bool { return file.Content == nil })
}

// within returns the data files that get into the state with a version, by themselves or as a part of it.
func (f commitFiles) within(c planning.StoredVersion, dialect model.Dialect) []model.DataFile {
	if dialect < dialects.DataFiles {
		return f.data
	}
	return c.Data
}

// refuseRemoved adds a problem for each data file that an operator removed.
func (c *Candidate) refuseRemoved(b baseline, data []model.DataFile) {
	if b.refuses == nil {
		return
	}
	for _, d := range data {
		if refusal := fsm.AsRefusal(b.refuses(d.SHA256, d.Path)); refusal != nil {
			c.ReasonCode = cmp.Or(c.ReasonCode, string(refusal.Reason))
			c.Problems = append(c.Problems, refusal.Message)
		}
	}
}
