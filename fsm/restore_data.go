package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Replaceable reports whether a restore would take a saved state for one of this cluster.
func (s *State) Replaceable(saved *State, force bool) bool {
	return newChange(s, Entry{}, nil).replaceable(saved, force) == nil
}

// checkBackupData refuses a restore whose data files are not, or no longer, on a majority of the voters (I20).
func (c *change) checkBackupData(command *pb.RestoreBackup) error {
	if c.meta.Format < format.DataOutsideLog || len(command.GetVoters()) == 0 {
		return nil
	}
	r := c.reservations.get("")
	if !r.Granted() || r.Digest != command.GetDigest() ||
		slices.ContainsFunc(r.Files, func(f versioncodec.Reference) bool { return !c.replicated(f.SHA256, command.GetVoters()) }) {
		return refuse(ClassAborted, CodeBackupIncomplete, "no majority has the data files of the backup: the leader changed meanwhile, or another upload began; begin again")
	}
	return nil
}

// restoreData records where the files of a restored state are now, and keeps every removal. An active version stays
// even if one of its files was removed; other versions with such a file go.
func (c *change) restoreData(before *State) {
	if c.meta.Format < format.DataOutsideLog {
		return
	}
	for saved := range c.dataFiles.all("") {
		if !saved.Complete() {
			continue
		}
		f := *saved
		f.Copies = nil
		f.Since = c.entry.Index
		if present := tablesOf(before).dataFiles.get(f.SHA256); present != nil && present.Complete() && (f.Detached || !present.Detached) {
			f.Copies = present.Copies
			f.Since = present.Since
			f.Detached = present.Detached
			f.Parts = present.Parts
		}
		c.dataFiles.put(&f)
	}
	for _, gone := range before.RemovedData().files {
		for b := range c.versions.all("") {
			if slices.Contains(b.Data, gone.SHA256) || slices.Contains(gone.Versions, b.Digest) {
				c.abandonVersion(b.Digest, gone)
			}
		}
		again := *gone
		again.RemovedIndex = c.entry.Index
		if saved := tablesOf(c.base).dataFiles.get(gone.SHA256); saved != nil && again.Path == "" {
			again.Path = saved.Path
			again.Size = saved.Size
		}
		c.dataFiles.put(&again)
		if saved := tablesOf(c.base).dataFiles.get(gone.SHA256); saved == nil || saved.RemovedAtMs == 0 { // else the audit of the backup has it
			c.audit("data.remove", "", gone.SHA256, gone.Reason, "removed by "+gone.RemovedBy+" before the restore")
		}
	}
}

// abandonVersion fails the deployments that wait with a version, and forgets it unless it is active.
func (c *change) abandonVersion(digest string, gone *DataFile) {
	active := false
	for known := range c.environments.all("") {
		active = active || (known.Active != nil && known.Active.Digest == digest)
		for waiting := range c.waiting(known) {
			if waiting.Digest != digest {
				continue
			}
			env := *c.environments.get(known.Name)
			d := *waiting
			// The error is always nil, because a deployment that waits may fail.
			_ = c.fail(&env, &d, "data_removed", "its data file "+short(gone.SHA256)+" was removed by "+gone.RemovedBy)
			c.decide(&env)
		}
	}
	if !active {
		c.forgetVersion(digest)
	}
}
