package fsm

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Holders returns the nodes that have a file on disk. A node's report about an earlier data directory does not count.
func (s *State) Holders(f *DataFile) []string { return tablesOf(s).copies(f, false) }

// WithoutRoom returns the nodes that have no room for a file.
func (s *State) WithoutRoom(f *DataFile) []string { return tablesOf(s).copies(f, true) }

func (t *tables) copies(f *DataFile, noRoom bool) []string {
	var ids []string
	for _, c := range f.Copies {
		if c.NoRoom == noRoom && t.isIncarnation(c.NodeID, c.Incarnation) {
			ids = append(ids, c.NodeID)
		}
	}
	return ids
}

func (t *tables) isIncarnation(id, incarnation string) bool {
	n := t.nodes.get(id)
	return n != nil && n.Incarnation == incarnation
}

// HeldByMajority reports whether a majority of the voters has a file on disk.
func (s *State) HeldByMajority(f *DataFile, voters []string) bool {
	return tablesOf(s).heldByMajority(f, voters)
}

func (t *tables) heldByMajority(f *DataFile, voters []string) bool {
	held := 0
	for _, c := range f.Copies {
		if !c.NoRoom && slices.Contains(voters, c.NodeID) && t.isIncarnation(c.NodeID, c.Incarnation) {
			held++
		}
		if 2*held > len(voters) {
			return true
		}
	}
	return false
}

// DataReplicated reports whether something may refer to a file (I20): a majority of the voters has it, on disk or in the
// state.
func (s *State) DataReplicated(hash string, voters []string) bool {
	return tablesOf(s).replicated(hash, voters)
}

func (t *tables) replicated(hash string, voters []string) bool {
	f := t.dataFiles.get(hash)
	return f != nil && f.Complete() && (!f.Detached || t.heldByMajority(f, voters))
}

// NoRoomFor returns a refusal if so many voters have no room for one of the files that the others are no majority.
func (s *State) NoRoomFor(files []versioncodec.Reference, voters []string) *Refusal {
	for _, r := range files {
		f := tablesOf(s).dataFiles.get(r.SHA256)
		if f == nil || !f.Detached {
			continue
		}
		if full := among(s.WithoutRoom(f), voters); len(full) > 0 && 2*len(full) >= len(voters) {
			return AsRefusal(refuse(ClassExhausted, CodeNoRoom, "%s has %d bytes, and there is no room for it on the disks of %s: free space there, and try again",
				r.Path, r.Size, strings.Join(slices.Sorted(slices.Values(full)), ", ")))
		}
	}
	return nil
}

func among(ids, voters []string) []string {
	return slices.DeleteFunc(ids, func(id string) bool { return !slices.Contains(voters, id) })
}

// DataLost reports whether a version refers to a file that no node has.
func (s *State) DataLost(f *DataFile) bool {
	holds := func(c DataCopy) bool { return !c.NoRoom && tablesOf(s).isIncarnation(c.NodeID, c.Incarnation) }
	return f != nil && f.Detached && f.Refs > 0 && !slices.ContainsFunc(f.Copies, holds)
}

// DataMissingAt returns the files of retained versions that a node lacks and another one has.
func (s *State) DataMissingAt(node string) []*DataFile {
	return s.retainedWhere(func(holders []string) bool { return len(holders) > 0 && !slices.Contains(holders, node) })
}

// DataOnlyAt returns the files of retained versions that would be lost with a node.
func (s *State) DataOnlyAt(node string) []*DataFile {
	return s.retainedWhere(func(holders []string) bool { return len(holders) == 1 && holders[0] == node })
}

func (s *State) retainedWhere(match func(holders []string) bool) []*DataFile {
	var files []*DataFile
	for f := range tablesOf(s).dataFiles.all("") {
		if f.Detached && f.Refs > 0 && match(s.Holders(f)) {
			files = append(files, f)
		}
	}
	return files
}

// checkReplicated refuses a deployment whose files could be lost with a minority of the voters (I20).
func (c *change) checkReplicated(b *Version, voters []string) error {
	if c.meta.Format < format.DataOutsideLog {
		return nil
	}
	for _, hash := range b.Data {
		if !c.replicated(hash, voters) {
			return refuse(ClassPrecondition, CodeDataMissing, "no majority of the voters has the data file %s yet", short(hash))
		}
	}
	return nil
}

func (c *change) checkIncarnation(id, incarnation string) error {
	if !c.isIncarnation(id, incarnation) {
		return refuse(ClassAborted, CodeStaleIncarnation, "node %q is not on record with this data directory", id)
	}
	return nil
}

// recordData records a node's report of the files on its disk.
func (c *change) recordData(command *pb.RecordData) (Result, error) {
	id := command.GetNodeId()
	incarnation := command.GetIncarnation()
	if err := c.checkIncarnation(id, incarnation); err != nil {
		return Result{}, err
	}
	record := func(hashes []string, copies ...DataCopy) {
		for _, hash := range hashes {
			known := c.dataFiles.get(hash)
			// A file that was dropped and reserved again while the report was under way may have been deleted meanwhile.
			if known == nil || !known.Complete() || known.Since > command.GetIndex() {
				continue
			}
			f := *known
			f.Copies = slices.DeleteFunc(slices.Clone(f.Copies), func(old DataCopy) bool {
				return old.NodeID == id || !c.isIncarnation(old.NodeID, old.Incarnation)
			})
			f.Copies = append(f.Copies, copies...)
			c.dataFiles.put(&f)
		}
	}
	record(command.GetHeld(), DataCopy{NodeID: id, Incarnation: incarnation})
	record(command.GetNoRoom(), DataCopy{NodeID: id, Incarnation: incarnation, NoRoom: true})
	record(command.GetMissing())
	return Result{}, nil
}

// detachData takes the bytes of files out of the state.
func (c *change) detachData(command *pb.DetachData) (Result, error) {
	for _, hash := range command.GetSha256() {
		known := c.dataFiles.get(hash)
		if known == nil || !c.heldByMajority(known, command.GetVoters()) {
			return Result{}, refuse(ClassPrecondition, CodeDataMissing, "no majority of the voters has the data file %s on disk", short(hash))
		}
		c.detach(known)
	}
	return Result{}, nil
}

func (c *change) detach(known *DataFile) {
	f := *known
	f.Detached = true
	f.Parts = nil
	c.dataFiles.put(&f)
}
