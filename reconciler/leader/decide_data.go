package leader

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decideTransfer brings a candidate's data files to a majority of the voters (I20). It returns the candidate to continue
// with, which has failed if that cannot be done, or nil while it takes time.
func decideTransfer(in Inputs, c *Candidate, d *Decisions) *Candidate {
	if len(c.Problems) > 0 {
		return c
	}
	missing := in.versions.UnreplicatedFiles(in.State, in.Voters, c.Data)
	if len(missing) == 0 {
		return c
	}
	r := in.State.Reservation(c.Environment)
	switch {
	case r != nil && r.Digest != c.Digest:
		return nil // decideReservations ends it first
	case r.Granted() && coversAll(r, missing):
		return awaitHolders(in, c, r, d)
	}
	files := references(c.Data)
	for _, f := range files {
		if refusal := fsm.AsRefusal(in.State.RefusesData(f.SHA256, f.Path)); refusal != nil {
			return c.refusedFor(refusal)
		}
	}
	if refusal := in.State.DataFits(files); refusal != nil {
		return c.refusedFor(refusal)
	}
	d.propose("reserve/"+c.Environment, nextReservation(c, filesToReserve(in.State, c, missing), r))
	return nil
}

// filesToReserve leaves out the replicated files of the active version, which keeps them and counts against the limit
// anyway. One changed file among a thousand then costs one record. If another file goes missing later, the reservation no
// longer covers all, and is replaced.
func filesToReserve(state *fsm.State, c *Candidate, missing map[string]bool) []versioncodec.Reference {
	kept := make(map[string]bool, len(c.Data))
	if active := state.Version(state.Environment(c.Environment).Base().Digest); active != nil {
		for _, hash := range active.Data {
			kept[hash] = !missing[hash]
		}
	}
	return slices.DeleteFunc(references(c.Data), func(f versioncodec.Reference) bool { return kept[f.SHA256] })
}

func coversAll(r *fsm.Reservation, hashes map[string]bool) bool {
	uncovered := maps.Clone(hashes)
	for _, f := range r.Files {
		delete(uncovered, f.SHA256)
	}
	return len(uncovered) == 0
}

// nextReservation returns the command that continues a reservation, or the first one if the list has changed. r may be nil.
func nextReservation(c *Candidate, files []versioncodec.Reference, r *fsm.Reservation) *pb.Payload {
	commands := fsm.ReserveData(c.Environment, c.Digest, c.Commit, files)
	if r == nil || int(r.Total) != len(files) {
		return commands[0]
	}
	for _, command := range commands {
		if slices.Equal(r.Files, files[:command.GetReserveData().GetOffset()]) {
			return command
		}
	}
	return commands[0]
}

// awaitHolders fails a candidate whose files will not reach a majority.
func awaitHolders(in Inputs, c *Candidate, r *fsm.Reservation, d *Decisions) *Candidate {
	if refusal := in.State.NoRoomFor(r.Files, in.Voters); refusal != nil {
		return c.refusedFor(refusal)
	}
	deadline := r.At + fsm.MaxDataWorkMs
	if in.ClockTrusted && in.Now >= deadline {
		return c.refusedFor(&fsm.Refusal{Reason: fsm.CodeTransferTimeout,
			Message: "the data files did not reach a majority of the voters within an hour: check the connections between the nodes, and retry"})
	}
	d.wakeAt(deadline)
	return nil
}

// refusedFor returns a copy of the candidate that has failed.
func (c *Candidate) refusedFor(refusal *fsm.Refusal) *Candidate {
	failed := *c
	failed.Encoded = nil
	failed.Problems = []string{refusal.Message}
	failed.ReasonCode = string(refusal.Reason)
	return &failed
}

func references(files []model.DataFile) []versioncodec.Reference {
	out := make([]versioncodec.Reference, len(files))
	for i, f := range files {
		out[i] = versioncodec.Reference(f)
	}
	return out
}

// decideReservations ends the reservations for commits that will not be recorded.
func decideReservations(in Inputs, d *Decisions) {
	for r := range in.State.Reservations() {
		env := in.State.Environment(r.Environment)
		c := in.Candidates[r.Environment]
		if env != nil && (env.Retired || c == nil || c.Digest != r.Digest || c.settled(in.State, env)) {
			d.propose("reserve/"+env.Name, fsm.ReserveData(env.Name, r.Digest, r.Commit, nil)[0])
		}
	}
}

// maxDetached is the number of files in one command.
const maxDetached = 1000

// decideDetach proposes to drop the contents of data files from the replicated state, once a majority of the voters has
// them on disk.
func decideDetach(in Inputs, d *Decisions) {
	var hashes []string
	for f := range in.State.DataFiles() {
		if !f.Detached && len(hashes) < maxDetached && in.State.HeldByMajority(f, in.Voters) {
			hashes = append(hashes, f.SHA256)
		}
	}
	if len(hashes) > 0 {
		d.propose("detach", &pb.Payload{Command: &pb.Payload_DetachData{DetachData: &pb.DetachData{Sha256: hashes, Voters: in.Voters}}})
	}
}
