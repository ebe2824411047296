package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// restoreCaptures keeps the present captures through a restore, as it keeps tokens, and drops the waiting ones. A table
// takes a capture of the backup only if the command chooses it, or if the table has no present captures.
func (c *change) restoreCaptures(before *State, command *pb.RestoreBackup) error {
	if c.meta.Format < format.Captures {
		return nil
	}
	saved := c.base
	chosen := command.GetCaptures()
	// The restore has already released some captures of the backup. Iterating over saved.captures would release them twice.
	replaced := slices.Collect(c.captures.all(""))
	c.capturedTables.clear()
	c.captures.clear()
	for _, from := range []*State{before, saved} {
		c.adoptTables(from)
	}
	for _, use := range chosen {
		if err := c.adoptChosen(before, saved, use); err != nil {
			return err
		}
	}
	for _, capture := range replaced { // last, so that the files of adopted captures stay on record
		if capture.Retained {
			c.unreferFile(capture.SHA256)
		}
	}
	for env := range c.environments.all("") {
		c.useRestoredTables(before, env.Name, command)
	}
	if c.meta.Format >= format.TableIdentities {
		c.matchRestoredCaptures(before)
	}
	return nil
}

// useRestoredTables sets the capture that the restored version serves for each table of an environment.
// activateCaptures does the same for a deployment.
func (c *change) useRestoredTables(before *State, environment string, command *pb.RestoreBackup) {
	next := newSuccession(before, slices.DeleteFunc(slices.Clone(command.GetCaptures()), func(use *pb.CaptureUse) bool {
		return use.GetEnvironment() != environment
	}))
	for known := range c.capturedTables.all(environment + "\x00") {
		use := next.uses[known.Name]
		t := *known
		if c.meta.Format >= format.TableIdentities {
			c.keepGuardsOfBackup(before, &t)
		}
		c.endCapture(&t, CaptureSuperseded, "a backup was restored")
		t.recordResponse(t.Requested, "", "a backup was restored")
		t = c.succeed(next, t)
		if use != nil && (command.GetWithoutCaptures() || c.wasForgotten(before, &t)) {
			c.requestRead(&t)
		}
		c.useTable(&t, use)
	}
}

// wasForgotten reports whether t is new to a running environment: before the restore, the environment had an active
// version but no record of t. The leader has not been reading such a table, so the backup's capture may contain rows that
// have since been deleted from the database (I30).
func (c *change) wasForgotten(before *State, t *CapturedTable) bool {
	env := before.Environment(t.Environment)
	running := env != nil && env.Active != nil
	return c.meta.Format >= format.TableIdentities && running && before.CapturedTable(t.Environment, t.Name) == nil
}

// keepGuardsOfBackup reconciles t with the backup during a restore. `before` is the state before the restore, and
// c.base is the backup.
//
// If both states have the table, t comes from `before`. It inherits the backup's guards only if a different cluster
// created the backup. If only the backup has the table, t comes from the backup, and t.Waiting is cleared if it names a
// capture that is no longer waiting.
func (c *change) keepGuardsOfBackup(before *State, t *CapturedTable) {
	saved := c.base.CapturedTable(t.Environment, t.Name)
	switch {
	case before.CapturedTable(t.Environment, t.Name) == nil:
		// The capture that was waiting in the backup may have been published or rejected since, under another name of the
		// table.
		if waiting := c.captures.get(t.Waiting); waiting == nil || !waiting.State.Waiting() {
			t.Waiting = ""
		}
	case saved != nil && c.base.meta.ClusterID != before.meta.ClusterID:
		t.inheritGuards(saved) // this cluster never knew the backup's guards, so it cannot have ended them
	}
}

// matchRestoredCaptures keeps rows that an operator removed with `honua data remove` from being published again after a
// restore. It calls noteRemovedRows for each file that is marked as removed in `before`, the state before the restore.
// If the backup is older than state format 9 (0.9.0), upgradeCaptures handles the removed files instead.
func (c *change) matchRestoredCaptures(before *State) {
	if c.base.meta.Format < format.TableIdentities {
		c.upgradeCaptures()
		return
	}
	for gone := range before.DataFiles() {
		saved := c.base.DataFile(gone.SHA256)
		if gone.RemovedAtMs == 0 || (saved != nil && saved.RemovedAtMs != 0 && saved.RemovedRows == "") {
			continue // not removed, or the backup has already guarded its tables against this removal
		}
		c.noteRemovedRows(c.dataFiles.get(gone.SHA256), c.tablesWithFile(gone.SHA256))
	}
}

// WithoutCaptures returns a copy of a backup's state without the files of its captures. The records of the captures and the
// guards of their tables remain.
func (s *State) WithoutCaptures() *State {
	c := newChange(s, Entry{Index: s.meta.Index, Term: s.meta.Term}, nil)
	for known := range c.capturedTables.all("") {
		t := *known
		t.Origins = c.originsOf(known) // releasing a capture drops its scope
		c.endCapture(&t, CaptureSuperseded, "a backup was restored")
		t.Use = t.Use.withoutCapture()
		t.Previous = t.Previous.withoutCapture()
		c.capturedTables.put(&t)
	}
	for capture := range c.captures.all("") {
		c.releaseCapture(capture)
	}
	c.recountCaptureFiles()
	return c.commit()
}

// withoutCapture returns a copy of u without its CaptureID, or nil if u is nil.
func (u *TableUse) withoutCapture() *TableUse {
	if u == nil {
		return nil
	}
	return &TableUse{Every: u.Every, ApproveAlways: u.ApproveAlways}
}

// adoptTables copies the tables of a state that have no captures yet, with their captures. A new cluster has such a record
// if it could not read the table.
func (c *change) adoptTables(from *State) {
	for t := range tablesOf(from).capturedTables.all("") {
		known := c.capturedTables.get(join(t.Environment, t.Name))
		if c.environments.get(t.Environment) == nil || (known != nil && c.hasCaptures(known)) {
			continue
		}
		if known == nil {
			c.capturedTables.put(t)
		}
		for capture := range tablesOf(from).capturesOf(t.Environment, t.Name) {
			// Do not copy a capture whose id is already present. In state format 8 (0.8.0), captures move to the new name
			// when a table is renamed, so the current state and the backup can have the same capture under two table
			// names. Overwriting the record would undo the decisions about the capture, and leak a reference to its file.
			present := c.meta.Format >= format.TableIdentities && c.captures.get(capture.ID) != nil
			if !present && (known == nil || !capture.State.Waiting()) {
				c.adoptCapture(from, *capture)
			}
		}
	}
}

func (c *change) hasCaptures(t *CapturedTable) bool {
	for range c.capturesOf(t.Environment, t.Name) {
		return true
	}
	return false
}

// adoptChosen makes sure that the table and the capture of a use are on record.
func (c *change) adoptChosen(before, saved *State, use *pb.CaptureUse) error {
	t := &CapturedTable{Environment: use.GetEnvironment(), Name: use.GetTable()}
	if present := before.CapturedTable(t.Environment, t.Name); present != nil && present.Sequence != use.GetSequence() {
		return staleTable(t)
	}
	if c.environments.get(t.Environment) == nil {
		return refuse(ClassInvalid, CodeUnknownEnvironment, "the backup has no environment %q", t.Environment)
	}
	if c.capturedTables.get(join(t.Environment, t.Name)) == nil {
		c.capturedTables.put(t)
	}
	id := use.GetCaptureId()
	if id == "" {
		return nil
	}
	usable := func(capture *Capture) bool {
		return capture != nil && capture.Retained && capture.State == CapturePublished && capture.Environment == t.Environment && capture.Table == t.Name
	}
	if present := c.captures.get(id); usable(saved.Capture(id)) && (present == nil || !present.Retained) {
		c.adoptCapture(saved, *saved.Capture(id))
	}
	if !usable(c.captures.get(id)) {
		return refuse(ClassAborted, CodeNoCapture, "table %s has no published capture %q", t.Name, id)
	}
	if c.erased(c.captures.get(id)) && id != before.CapturedTable(t.Environment, t.Name).Published() {
		return refuse(ClassAborted, CodeErased, "capture %s was read before an erasure", id)
	}
	return nil
}

// adoptCapture copies a capture of another state. Its file stays retained, unless an operator removed it.
func (c *change) adoptCapture(from *State, capture Capture) {
	defer c.captures.put(&capture)
	if !capture.Retained {
		return
	}
	if c.dataFiles.get(capture.SHA256) == nil {
		f := *tablesOf(from).dataFiles.get(capture.SHA256)
		f.Refs = 0
		f.Reservations = 0
		c.dataFiles.put(&f)
	}
	capture.Retained = false
	if c.dataFiles.get(capture.SHA256).RemovedAtMs == 0 {
		c.referToCapture(&capture)
	}
}
