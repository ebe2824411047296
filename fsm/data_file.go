package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// DataPart is how many bytes of a data file one command has before compression. With it, no part is larger than
// MaxChunk, whatever the file holds.
const DataPart = 240 << 10

// DataFile returns the record of a data file, or nil. The file may be incomplete or removed.
func (s *State) DataFile(sha256 string) *DataFile { return tablesOf(s).dataFiles.get(sha256) }

// DataFiles yields the records of all data files by their hashes.
func (s *State) DataFiles() iter.Seq[*DataFile] { return tablesOf(s).dataFiles.all("") }

// SameData reports in constant time that the data files and reservations of two states are the same. It can be false for equal ones.
func (s *State) SameData(other *State) bool {
	return tablesOf(s).dataFiles.rows == tablesOf(other).dataFiles.rows && tablesOf(s).reservations.rows == tablesOf(other).reservations.rows
}

// MaxDataBytes returns the limit for all data files together.
func (s *State) MaxDataBytes() int64 { return s.meta.Settings.maxDataBytes() }

// WriteTo writes a complete file, part by part. It fails with ErrDetached if the state does not have the bytes.
func (f *DataFile) WriteTo(w io.Writer) (written int64, err error) {
	if f.Detached {
		return 0, ErrDetached
	}
	for _, part := range f.Parts {
		raw, err := versioncodec.Decompress(part, min(DataPart, f.Size-written), DataPart)
		if err != nil {
			return written, fmt.Errorf("data file %s: %w", f.SHA256, err)
		}
		n, err := w.Write(raw)
		written += int64(n)
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// storeData stores one part of a data file. It is hashed at once, so that no command takes the time of a whole file.
// The parts of one file arrive in order; another file replaces one that is not complete. A new leader continues where
// the last one stopped. Value is the number of bytes that are there: 0 if the file turned out to have another hash.
func (c *change) storeData(command *pb.StoreData) (Result, error) {
	if err := c.base.RefusesData(command.GetSha256(), command.GetPath()); err != nil {
		return Result{}, err
	}
	known := c.dataFiles.get(command.GetSha256())
	if known != nil && (known.Complete() || command.GetOffset() < known.Received) {
		return Result{Value: uint64(known.Received)}, nil
	}
	if err := checkPart(command); err != nil {
		return Result{}, err
	}
	if known == nil && command.GetOffset() == 0 {
		var err error
		known, err = c.beginData(command)
		if err != nil {
			return Result{}, err
		}
	}
	if known == nil || command.GetOffset() != known.Received || command.GetSize() != known.Size {
		return Result{}, refuse(ClassAborted, CodePartOutOfOrder, "the part of %s at byte %d does not continue what is there", command.GetPath(), command.GetOffset())
	}
	raw, err := versioncodec.Decompress(command.GetData(), min(DataPart, known.Size-known.Received), DataPart)
	if err != nil {
		return Result{}, refuse(ClassInvalid, CodePartUnreadable, "a part of %s cannot be unpacked: %v", command.GetPath(), err)
	}
	return c.addPart(known, command.GetData(), raw)
}

// RefusesData returns the refusal of a file that an operator removed, or nil. A leader calls it before it proposes a
// part, so that the file does not get into the log again.
func (s *State) RefusesData(sha256, path string) error {
	known := tablesOf(s).dataFiles.by(removedFiles).get(sha256)
	if known == nil {
		return nil
	}
	return refuse(ClassInvalid, CodeDataRemoved, "%s: the file with SHA-256 %s was removed by %s (%s), and is refused since: commit another version",
		path, known.SHA256, known.RemovedBy, known.Reason)
}

// DataRemovedAt returns the newest entry of the log that removed a data file or erased captures, or 0.
func (s *State) DataRemovedAt() uint64 {
	var newest uint64
	for f := range tablesOf(s).dataFiles.by(removedFiles).all("") {
		newest = max(newest, f.RemovedIndex)
	}
	for e := range s.Erasures() {
		newest = max(newest, e.Index)
	}
	return newest
}

func checkPart(command *pb.StoreData) error {
	switch {
	case !versioncodec.IsHash(command.GetSha256()) || command.GetSize() < 0 || command.GetOffset() < 0:
		return refuse(ClassInvalid, CodeBadPart, "a part names the SHA-256 of its file, its size and its place")
	case len(command.GetData()) == 0 || len(command.GetData()) > MaxChunk:
		return refuse(ClassInvalid, CodeBadPart, "a part has 1 to %d bytes, this one %d", MaxChunk, len(command.GetData()))
	}
	return nil
}

// addPart hashes and stores a part.
func (c *change) addPart(known *DataFile, packed, raw []byte) (Result, error) {
	sum, err := resumeHash(known.Hash)
	if err != nil {
		return Result{}, err
	}
	_, _ = sum.Write(raw) // a hash takes everything
	updated := *known
	updated.Parts = append(slices.Clip(known.Parts), packed)
	updated.Received += int64(len(raw))
	if updated.Received == updated.Size {
		updated.Hash = nil
		if hex.EncodeToString(sum.Sum(nil)) != updated.SHA256 {
			c.dataFiles.drop(updated.SHA256)
			return Result{}, nil
		}
	} else {
		updated.Hash, err = sum.(encoding.BinaryMarshaler).MarshalBinary()
		if err != nil {
			return Result{}, err
		}
	}
	c.dataFiles.put(&updated)
	return Result{Value: uint64(updated.Received)}, nil
}

var errHashState = errors.New("the hash of an unfinished data file cannot be continued")

func resumeHash(state []byte) (hash.Hash, error) {
	sum := sha256.New()
	if len(state) == 0 {
		return sum, nil
	}
	if err := sum.(encoding.BinaryUnmarshaler).UnmarshalBinary(state); err != nil {
		return nil, fmt.Errorf("%w: %w", errHashState, err)
	}
	return sum, nil
}

// beginData frees space for a new file, and drops another one that is not complete.
func (c *change) beginData(command *pb.StoreData) (*DataFile, error) {
	for f := range c.dataFiles.all("") {
		if f.RemovedAtMs == 0 && !f.Complete() {
			c.dataFiles.drop(f.SHA256)
		}
	}
	if err := c.evictForFile(command); err != nil {
		return nil, err
	}
	return &DataFile{
		SHA256: command.GetSha256(), Size: command.GetSize(), Path: command.GetPath(), Term: c.entry.Term, StoredAtMs: c.now(),
	}, nil
}

// evictForFile drops files that no version uses, and then the oldest targets of rollbacks, until a file fits into the limit.
func (c *change) evictForFile(command *pb.StoreData) error {
	limit := c.meta.Settings.maxDataBytes()
	for f := range c.dataFiles.all("") {
		if c.dataBytes()+command.GetSize() <= limit {
			return nil
		}
		if f.unused() && !slices.Contains(command.GetTogether(), f.SHA256) {
			c.dataFiles.drop(f.SHA256)
		}
	}
	for _, digest := range c.expendable() {
		if c.dataBytes()+command.GetSize() <= limit {
			return nil
		}
		c.forgetVersion(digest)
	}
	if have := c.dataBytes(); have+command.GetSize() > limit {
		return dataTooLarge(command.GetPath(), command.GetSize(), have, limit)
	}
	return nil
}

func dataTooLarge(path string, size, others, limit int64) error {
	return refuse(ClassExhausted, CodeDataTooLarge, "%s has %d bytes, and %d bytes of other data are in use or wait: together they are more than "+
		"GitOps.Limits.MaxDataBytes allows (%d). Raise this setting, or keep the data outside of the repository: in PostGIS, or as a file in the data "+
		"directory of every node (Registry.DataDirectory)", path, size, others, limit)
}

// dataBytes returns the size of all data files, each counted once.
func (c *change) dataBytes() int64 {
	var bytes int64
	for f := range c.dataFiles.all("") {
		if f.RemovedAtMs == 0 {
			bytes += f.Size
		}
	}
	return bytes
}

// expendable returns the versions with data files that are retained only as targets of rollbacks, the oldest first.
func (c *change) expendable() []string {
	needed := map[string]bool{}
	for env := range c.environments.all("") {
		for _, use := range c.uses(env) {
			needed[use.digest] = true
		}
	}
	var found []*Version
	for b := range c.versions.all("") {
		if len(b.Data) > 0 && b.Refs > 0 && !needed[b.Digest] {
			found = append(found, b)
		}
	}
	slices.SortFunc(found, func(a, b *Version) int { return cmp.Compare(a.StoredAt, b.StoredAt) })
	digests := make([]string, len(found))
	for i, b := range found {
		digests[i] = b.Digest
	}
	return digests
}

// use is a version that an environment needs now.
type use struct{ digest, why string }

// uses returns the versions that an environment serves, deploys, or has waiting.
func (c *change) uses(env *Environment) []use {
	var uses []use
	if env.Active != nil {
		uses = append(uses, use{env.Active.Digest, "environment " + env.Name + " serves it (commit a corrected version, or roll back)"})
	}
	if env.Operation != nil {
		uses = append(uses, use{env.Operation.Digest, "it is being deployed to environment " + env.Name + " (wait, or cancel the deployment)"})
	}
	for d := range c.waiting(env) {
		uses = append(uses, use{d.Digest, "deployment " + d.ID + " waits with it (reject or cancel it)"})
	}
	return uses
}

// forgetVersion drops a version from all environments that retain it for rollbacks.
func (c *change) forgetVersion(digest string) {
	for env := range c.environments.all("") {
		if slices.Contains(env.Kept, digest) {
			updated := *env
			updated.Kept = slices.DeleteFunc(slices.Clone(env.Kept), func(retained string) bool { return retained == digest })
			c.touch(&updated)
			c.refer(digest, -1)
		}
	}
	if b := c.versions.get(digest); b != nil && b.Refs == 0 {
		c.dropVersion(b)
	}
}

// dropVersion drops a version, and its data files unless another version has them.
func (c *change) dropVersion(b *Version) {
	c.versions.drop(b.Digest)
	for _, hash := range b.Data {
		f := c.dataFiles.get(hash)
		if f == nil || f.RemovedAtMs != 0 {
			continue
		}
		updated := *f
		updated.Refs -= min(f.Refs, 1)
		c.putIfUsed(&updated)
	}
}

// referToData counts a new version as a user of its data files, and returns their hashes.
func (c *change) referToData(raw []byte) ([]string, error) {
	if c.meta.Format < format.DataFiles {
		return nil, nil
	}
	files, err := versioncodec.Decode(raw)
	if err != nil {
		return nil, refuse(ClassInvalid, CodeBundleUnreadable, "the content cannot be read: %v", err)
	}
	references, _, err := versioncodec.References(files)
	if err != nil {
		return nil, refuse(ClassInvalid, CodeBundleUnreadable, "the content cannot be read: %v", err)
	}
	var hashes []string
	seen := make(map[string]bool, len(references))
	for _, r := range references {
		f := c.dataFiles.get(r.SHA256)
		switch {
		case seen[r.SHA256]:
			continue
		case f == nil || !f.Complete():
			return nil, refuse(ClassPrecondition, CodeDataMissing, "the data file %s is not stored yet", r.Path)
		case f.Size != r.Size:
			return nil, refuse(ClassInvalid, CodeBundleUnreadable, "the data file %s has %d bytes, not %d", r.Path, f.Size, r.Size)
		}
		updated := *f
		updated.Refs++
		c.dataFiles.put(&updated)
		hashes = append(hashes, r.SHA256)
		seen[r.SHA256] = true
	}
	return hashes, nil
}

// removeData takes a data file out of the state, because it was committed by mistake. Its hash is refused from then on,
// else the next poll would bring it back. The deployments that had the file can no longer be rollback targets. A
// repetition makes every node clean its disk once more.
func (c *change) removeData(command *pb.RemoveData) (Result, error) {
	reason := trimSpace(command.GetReason())
	if reason == "" {
		return Result{}, refuse(ClassInvalid, CodeNoReason, "the removal of a data file needs a reason")
	}
	if !versioncodec.IsHash(command.GetSha256()) {
		return Result{}, refuse(ClassInvalid, CodeBadHash, "%q is no SHA-256: honua data list shows those of all data files", command.GetSha256())
	}
	known := c.dataFiles.get(command.GetSha256())
	has := func(b *Version) bool {
		return b != nil && (slices.Contains(b.Data, command.GetSha256()) || slices.Contains(command.GetContents(), b.Digest))
	}
	for env := range c.environments.all("") {
		for _, use := range c.uses(env) {
			if has(c.versions.get(use.digest)) {
				return Result{}, refuse(ClassPrecondition, CodeDataInUse, "the file is in use: %s", use.why)
			}
		}
	}
	if err := c.removeCaptures(command.GetSha256(), reason); err != nil {
		return Result{}, err
	}
	for b := range c.versions.all("") {
		if has(b) {
			c.markDataRemoved(b.Digest)
			c.forgetVersion(b.Digest)
		}
	}
	c.dropBackups() // one may have the file
	c.releaseFile(command.GetSha256())
	gone := DataFile{SHA256: command.GetSha256(), RemovedBy: c.actor(), RemovedAtMs: c.now(), Reason: reason, RemovedIndex: c.entry.Index, Versions: command.GetContents()}
	if known != nil {
		gone.Path = known.Path
		gone.Size = known.Size
		gone.Versions = slices.Concat(known.Versions, gone.Versions)
		gone.RemovedRows = known.RemovedRows
	}
	c.dataFiles.put(&gone)
	c.noteWithdrawal()
	if c.meta.Format >= format.ContentDigests {
		c.noteRemovedRows(&gone, c.tablesWithFile(gone.SHA256))
	}
	c.audit("data.remove", "", command.GetSha256(), reason, gone.Path)
	return Result{Value: c.entry.Index}, nil
}

// dropUnusedData drops the files that no version has used since the term before the last one, because no leader will
// need them any more.
func (c *change) dropUnusedData() {
	for f := range c.dataFiles.all("") {
		if f.unused() && f.Term < c.base.meta.Term {
			c.dataFiles.drop(f.SHA256)
		}
	}
}

// keepRemovals keeps refusing the files that were removed before a backup was restored. restoreData handles the files
// that the backup itself retains. The backup came through the log, which therefore may contain removed files again.
func (c *change) keepRemovals(before *State) {
	for _, state := range []*State{c.base, before} {
		for gone := range tablesOf(state).dataFiles.all("") {
			if known := c.dataFiles.get(gone.SHA256); gone.RemovedAtMs != 0 && (known == nil || known.Refs == 0) {
				again := *gone
				again.RemovedIndex = c.entry.Index
				c.dataFiles.put(&again)
			}
		}
	}
}
