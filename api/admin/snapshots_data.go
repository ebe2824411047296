package admin

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/uuidv7"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// DataStore has the data files that are beside the state.
type DataStore interface {
	// Blobs returns the files on this node's disk.
	Blobs() *blobstore.Store
	// File returns a file of the cluster, or nil if this node cannot get it.
	File(ctx context.Context, sha256 string) io.WriterTo
	// WriteBackup writes a state with its data files.
	WriteBackup(ctx context.Context, w io.Writer, state *fsm.State) error
}

// writeBackup writes everything that a restore needs.
func (s *clusters) writeBackup(ctx context.Context, w io.Writer, state *fsm.State) error {
	if err := s.Data.WriteBackup(ctx, w, state); err != nil {
		return &problem{failure: Precondition, reason: codeBackupFailed, message: err.Error()}
	}
	return nil
}

// releaseTimeout bounds the attempt to release the reservation of a restore. It is released at the end of the leader's
// term anyway.
const releaseTimeout = 5 * time.Second

// restoreWithData copies the data files of a backup to a majority of the voters (I20), and only the rest into the log.
// It completes the command, and then calls restore.
func (s *clusters) restoreWithData(ctx context.Context, h *pb.RestoreSnapshotHeader, file io.Reader, command *pb.RestoreBackup, restore func(saved *fsm.State) error) error {
	lease := s.Data.Blobs().Lease()
	defer lease.Release()
	saved, err := readBackup(h, file, lease)
	if err != nil {
		return err
	}
	if command.GetWithoutCaptures() { // their files then reach no other node, and leave this one with the lease
		saved = saved.WithoutCaptures()
	}
	var snapshot bytes.Buffer
	if err := fsm.WriteSnapshot(&snapshot, saved); err != nil {
		return err
	}
	command.Digest = versioncodec.Digest(snapshot.Bytes())
	command.Restrictions = restoreRestrictions(s.Store.State(), saved)
	var files []versioncodec.Reference
	for f := range saved.DataFiles() {
		if f.Complete() && f.Refs > 0 && lease.Has(f.SHA256) { // neither lost nor removed
			files = append(files, versioncodec.Reference{Path: f.Path, SHA256: f.SHA256, Size: f.Size})
		}
	}
	switch {
	case len(files) == 0:
	case !s.Store.State().Replaceable(saved, command.GetForce()):
		// The files stay here. The result is left to the state machine, which may know the request already. With voters and
		// no reservation it restores nothing, even if this node's state is stale.
		command.Voters = []string{s.Membership.Status().NodeID}
	default:
		defer s.releaseBackup(ctx, command.GetDigest())
		command.Voters, err = s.replicate(ctx, command.GetDigest(), files)
		if err != nil {
			return err
		}
	}
	if err := s.uploadBackup(ctx, command.GetUploadId(), &pb.RestoreSnapshotHeader{Digest: command.GetDigest(), Size: uint64(snapshot.Len())}, &snapshot); err != nil {
		return err
	}
	command.Withheld = s.restoreWithheld(ctx, saved)
	command.Captures, err = restoredCaptures(s.Store.State(), saved) // last, because each activation or publication outdates them
	if err != nil {
		return err
	}
	return restore(saved)
}

// maxRestoreRestrictions bounds the restrictions that a restore adds, in bytes, because they travel in one log entry.
const maxRestoreRestrictions = 192 << 10

// restoreRestrictions returns what keeps the active versions of a backup from publishing private data, as in a rollback. An
// environment whose restrictions do not fit stays private as a whole.
func restoreRestrictions(state, saved *fsm.State) (all []*pb.RestrictionsValue) {
	size := 0
	for env := range saved.Environments() {
		entries := planning.NewVersions(nil).RollbackRestrictions(state, saved, env.Name, env.Base().Digest)
		added := &pb.RestrictionsValue{Environment: env.Name, Entries: entries}
		if size+proto.Size(added) > maxRestoreRestrictions && len(added.GetEntries()) > 0 {
			added.Entries = []string{model.PrivateEnvironment}
		}
		if len(added.GetEntries()) > 0 {
			all = append(all, added)
			size += proto.Size(added)
		}
	}
	return all
}

// readBackup checks a whole backup, and stores its data files on this node.
func readBackup(h *pb.RestoreSnapshotHeader, file io.Reader, lease *blobstore.Lease) (*fsm.State, error) {
	sum := sha256.New()
	in := &io.LimitedReader{R: file, N: int64(h.GetSize())}
	saved, err := fsm.ReadBackup(io.TeeReader(in, sum), func(hash string, size int64, content io.Reader) error {
		if lease.Has(hash) {
			return nil
		}
		got, err := lease.Put(size, content)
		if err == nil && got != hash {
			return fmt.Errorf("%w: data file %s has the SHA-256 %s", fsm.ErrSnapshotDamaged, hash, got)
		}
		return err
	})
	refuse := func(failure Failure, reason fsm.Code, format string, args ...any) (*fsm.State, error) {
		return nil, &problem{failure: failure, reason: reason, message: fmt.Sprintf(format, args...) + ": nothing was changed"}
	}
	switch {
	case errors.Is(err, blobstore.ErrNoRoom):
		return refuse(Exhausted, fsm.CodeNoRoom, "%v", err)
	case errors.Is(err, fsm.ErrSnapshotFormat):
		return refuse(Precondition, fsm.CodeBackupNewer, "the backup is of a later format: %v", err)
	case err != nil && !errors.Is(err, fsm.ErrSnapshotDamaged):
		return nil, err
	}
	if _, err := io.Copy(sum, in); err != nil { // to tell damage on the way from damage in the file
		return nil, err
	}
	got := hex.EncodeToString(sum.Sum(nil))
	switch {
	case in.N > 0:
		return refuse(Invalid, codeCutOff, "the file ended %d bytes early", in.N)
	case got != h.GetDigest():
		return refuse(Invalid, fsm.CodeBackupDigest, "the backup arrived with SHA-256 %s, not %s", got, h.GetDigest())
	case err != nil:
		return refuse(Invalid, fsm.CodeBackupDamaged, "the backup cannot be restored: %v", err)
	}
	return saved, nil
}

// replicate reserves files that this node has, and returns the voters once a majority of them has the files.
func (s *clusters) replicate(ctx context.Context, digest string, files []versioncodec.Reference) ([]string, error) {
	for _, payload := range fsm.ReserveData("", digest, "", files) {
		if _, _, err := s.execute(ctx, change{requestID: uuidv7.New(s.ClusterTime()), payload: payload}); err != nil {
			return nil, err
		}
	}
	for {
		changed := s.Store.Changed()
		state := s.Store.State()
		voters := s.voterIDs()
		if r := state.Reservation(""); !r.Granted() || r.Digest != digest {
			return nil, &problem{failure: Aborted, reason: fsm.CodeBackupIncomplete,
				message: "the data files of the backup are no longer reserved: the leader changed meanwhile, or another upload began; begin again"}
		}
		if refusal := state.NoRoomFor(files, voters); refusal != nil {
			return nil, &problem{failure: Exhausted, reason: refusal.Reason, message: refusal.Message}
		}
		if !slices.ContainsFunc(files, func(f versioncodec.Reference) bool { return !state.DataReplicated(f.SHA256, voters) }) {
			return voters, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-changed:
		}
	}
}

func (s *clusters) voterIDs() (ids []string) {
	for _, server := range s.Membership.Status().Servers {
		if server.Voter {
			ids = append(ids, server.ID)
		}
	}
	return ids
}

// releaseBackup lets the nodes delete the files of a restore that did not happen.
func (s *clusters) releaseBackup(ctx context.Context, digest string) {
	if s.Store.State().Reservation("") == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if _, _, err := s.execute(ctx, change{requestID: uuidv7.New(s.ClusterTime()), payload: fsm.ReserveData("", digest, "", nil)[0]}); err != nil {
		s.Logger.Warn("the data files of a backup that was not restored stay until the leader changes", "error", err)
	}
}

// missingData names the files that active versions need and do not get.
func missingData(state *fsm.State) (missing []string) {
	for env := range state.Environments() {
		for _, text := range findingTexts(missingActiveData(state, env, nil)) {
			missing = append(missing, env.Name+": "+text)
		}
	}
	return missing
}
