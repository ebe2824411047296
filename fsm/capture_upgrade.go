package fsm

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// capturePath is the prefix of DataFile.Path for the file of a capture. The rest of the path is the name of the table.
const capturePath = "capture of "

// upgradeCaptures migrates the capture records of state formats 7 and 8 to format 9 (0.9.0). It runs when the cluster
// enables format 9, and when a backup in an older format is restored.
func (c *change) upgradeCaptures() {
	for known := range c.capturedTables.all("") {
		t := *known
		t.Unidentified = true
		c.decideTable(&t)
	}
	for f := range c.dataFiles.all("") {
		if f.RemovedAtMs != 0 {
			c.noteRemovedRows(f, c.possibleSourceTables(f))
		}
	}
	c.recountCaptureFiles()
}

// identifyTable completes a record from before state format 9 (0.9.0). It adds the table's layers, its names in the
// database, and the content digests of its retained captures. The leader computes these and sends them in the command,
// because the state machine cannot parse layer definitions or read files.
func (c *change) identifyTable(command *pb.IdentifyTable) (Result, error) {
	_, t, err := c.fencedTable(command.GetFence())
	if err != nil {
		return Result{}, err
	}
	known := c.capturedTables.get(join(t.Environment, t.Name))
	if known == nil {
		return Result{}, staleTable(t)
	}
	t.Dormant = known.Dormant
	t.Unidentified = false
	t.noteIdentity(command.GetIdentity())
	contents := map[string]string{}
	for _, file := range command.GetContents() {
		contents[file.GetSha256()] = file.GetContent()
	}
	for _, earlier := range slices.Collect(c.capturesOf(t.Environment, t.Name)) {
		if earlier.Content == "" && contents[earlier.SHA256] != "" {
			capture := *earlier
			capture.Content = contents[capture.SHA256]
			c.captures.put(&capture)
		}
	}
	guarded := t.Rejected != "" || t.AfterRollback
	if last := c.lastPublished(t); guarded && last != nil && t.AcceptedContent == "" {
		t.AcceptedContent = last.Content
	}
	c.decideTable(t)
	return Result{Environment: t.Environment}, nil
}

// tablesWithFile returns the table of each recorded capture whose file has the given hash.
func (c *change) tablesWithFile(hash string) (found []*CapturedTable) {
	for capture := range c.captures.all("") {
		if t := c.capturedTables.get(join(capture.Environment, capture.Table)); capture.SHA256 == hash && t != nil {
			found = append(found, t)
		}
	}
	return found
}

// possibleSourceTables returns the tables from which the file f may have been captured. An operator removed f while the
// cluster had a state format older than 9 (0.9.0), so the state may not say which table f came from. If nothing is
// known about f, the result is all tables.
func (c *change) possibleSourceTables(f *DataFile) []*CapturedTable {
	found := c.tablesWithFile(f.SHA256)
	name, isCapture := strings.CutPrefix(f.Path, capturePath)
	unknown := f.Path == "" && len(f.Versions) == 0 && len(found) == 0 // it was already gone when it was removed
	for t := range c.capturedTables.all("") {
		if unknown || (isCapture && (t.Name == name || slices.Contains(t.Predecessors, name))) {
			found = append(found, t)
		}
	}
	return found
}

// noteRemovedRows records the digest of the rows in the removed file f, so that the cluster also refuses any other file
// with the same rows. `concerned` lists the tables from which f may have been captured.
//
// If the digest is unknown, the cluster cannot recognize the rows. noteRemovedRows then fails closed, and requires
// approval for the next capture with changed rows. This applies to the tables in `concerned`, and to tables of the same
// name in any schema, data source or environment (see bareName).
func (c *change) noteRemovedRows(f *DataFile, concerned []*CapturedTable) {
	if f.RemovedRows != "" {
		return
	}
	for capture := range c.captures.all("") {
		if capture.SHA256 == f.SHA256 && capture.Content != "" {
			removed := *f
			removed.RemovedRows = capture.Content
			c.dataFiles.put(&removed)
			return
		}
	}
	var names []string
	for _, t := range concerned {
		names = append(names, bareName(t.Name))
	}
	for known := range c.capturedTables.all("") {
		if !known.AfterRemoval && slices.Contains(names, bareName(known.Name)) {
			t := *known
			t.AfterRemoval = true
			c.decideTable(&t)
		}
	}
}

// bareName returns the name of a captured table without its data source, schema and quotes, such as roads for
// gis:public."roads". A record from before state format 9 (0.9.0) can be matched only by this name, until identifyTable
// has completed it.
func bareName(name string) string {
	return strings.Trim(name[strings.LastIndexAny(name, ":.")+1:], `"`)
}

// RefusesRows returns an error if `content` is the digest of a capture that an operator has removed, and nil otherwise.
func (s *State) RefusesRows(content, path string) error {
	if content == "" || !s.FormatEnabled(format.ContentDigests) {
		return nil
	}
	for f := range s.DataFiles() {
		if f.RemovedRows == content {
			return s.RefusesData(f.SHA256, path)
		}
	}
	return nil
}

// recountCaptureFiles corrects the reference counts of capture files. A restore in state format 8 (0.8.0) can leak
// references, and a leaked reference keeps a file on disk even after `honua capture erase`.
func (c *change) recountCaptureFiles() {
	users := map[string]uint32{}
	for capture := range c.captures.all("") {
		if capture.Retained {
			users[capture.SHA256]++
		}
	}
	for b := range c.versions.all("") {
		for _, hash := range b.Data {
			users[hash]++
		}
	}
	for known := range c.dataFiles.all("") {
		if strings.HasPrefix(known.Path, capturePath) && known.RemovedAtMs == 0 && known.Refs > users[known.SHA256] {
			f := *known
			f.Refs = users[f.SHA256]
			c.putIfUsed(&f)
		}
	}
}
