package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// RemovedData lists the data files that operators removed, so that they can be found in earlier logs and states.
type RemovedData struct{ files []*DataFile }

// RemovedData returns the files that were removed.
func (s *State) RemovedData() RemovedData {
	return RemovedData{files: slices.Collect(tablesOf(s).dataFiles.by(removedFiles).all(""))}
}

func hashIfRemoved(f *DataFile) string {
	if f.RemovedAtMs == 0 {
		return ""
	}
	return f.SHA256
}

// In reports whether an encoded command may have a part of a removed file. A part of a backup may have anything.
func (r RemovedData) In(command []byte) bool {
	_, payload, err := Peek(command)
	if err != nil {
		return false // no node executes it, and the log has it only to halt
	}
	switch m := payload.GetCommand().(type) {
	case *pb.Payload_StoreData:
		return slices.ContainsFunc(r.files, func(f *DataFile) bool { return f.SHA256 == m.StoreData.GetSha256() })
	case *pb.Payload_UploadChunk:
		return r.in(m.UploadChunk.GetDigest())
	case *pb.Payload_StoreBackup:
		return len(r.files) > 0
	}
	return false
}

// in reports whether a version had a removed file as a whole.
func (r RemovedData) in(digest string) bool {
	return slices.ContainsFunc(r.files, func(f *DataFile) bool { return slices.Contains(f.Versions, digest) })
}

// Strip returns a state without the removed files, for a snapshot that nobody uses any more. It returns the same state if
// that has none of them.
func (r RemovedData) Strip(s *State) *State {
	c := newChange(s, Entry{Index: s.meta.Index, Term: s.meta.Term}, nil)
	found := false
	for _, gone := range r.files {
		if known := tablesOf(s).dataFiles.get(gone.SHA256); known != nil && known.RemovedAtMs == 0 {
			c.releaseFile(gone.SHA256)
			c.dataFiles.put(gone)
			found = true
		}
	}
	for b := range tablesOf(s).versions.all("") {
		if r.in(b.Digest) {
			c.versions.drop(b.Digest)
			found = true
		}
	}
	for u := range tablesOf(s).uploads.all("") { // unfinished ones, of versions and backups
		c.uploads.drop(u.ID)
		found = true
	}
	if !found {
		return s
	}
	return c.commit()
}

// markDataRemoved records in the deployments of a version that it is dropped on purpose.
func (c *change) markDataRemoved(digest string) {
	if c.meta.Format < format.RemovedVersions {
		return
	}
	for known := range c.deployments.all("") {
		if known.Digest == digest {
			d := *known
			d.dataRemoved = true
			c.deployments.put(&d)
		}
	}
}
