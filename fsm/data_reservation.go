package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxDataFileSize keeps sums of sizes from overflowing. No setting allows as much.
const maxDataFileSize = 1 << 41

// Reservation returns the reservation of an environment, or of a backup if the name is empty, or nil.
func (s *State) Reservation(environment string) *Reservation {
	return tablesOf(s).reservations.get(environment)
}

// Reservations yields all reservations.
func (s *State) Reservations() iter.Seq[*Reservation] { return tablesOf(s).reservations.all("") }

// ReserveData returns the commands that reserve room for files, in their order. Without files, it returns the one that
// releases the reservation for the digest.
func ReserveData(environment, digest, commit string, files []versioncodec.Reference) []*pb.Payload {
	const overhead = 96 // of a reference beside its path
	var commands []*pb.Payload
	for next := 0; next < len(files) || commands == nil; {
		m := &pb.ReserveData{Environment: environment, Digest: digest, Commit: commit, Offset: uint32(next), Total: uint32(len(files))}
		for size := 0; next < len(files) && size < MaxChunk/2; next++ {
			f := files[next]
			m.Files = append(m.Files, &pb.DataReference{Sha256: f.SHA256, Size: f.Size, Path: f.Path})
			size += overhead + len(f.Path)
		}
		commands = append(commands, &pb.Payload{Command: &pb.Payload_ReserveData{ReserveData: m}})
	}
	return commands
}

// reserveData stores a part of a list of files. Space is freed only when the whole list is known, so that a commit
// which does not fit deletes nothing.
func (c *change) reserveData(command *pb.ReserveData) (Result, error) {
	c.touchByName(command.GetEnvironment())
	earlier := c.reservations.get(command.GetEnvironment())
	same := earlier != nil && earlier.Digest == command.GetDigest()
	r := Reservation{Environment: command.GetEnvironment(), Digest: command.GetDigest(), Commit: command.GetCommit(), Total: command.GetTotal(), At: c.now()}
	switch {
	case r.Total == 0:
		if same {
			c.release(r.Environment)
		}
		return Result{}, nil
	case int(command.GetOffset())+len(command.GetFiles()) > int(r.Total):
		return Result{}, refuse(ClassInvalid, CodeBadReservation, "a reservation of %d files names more", r.Total)
	case command.GetOffset() == 0:
	case !same || earlier.Total != r.Total || len(earlier.Files) != int(command.GetOffset()):
		return Result{}, refuse(ClassAborted, CodeChunkOutOfOrder, "the list of data files does not continue what is there: the leader changed meanwhile, begin again")
	default:
		r.Files = slices.Clip(earlier.Files)
	}
	for _, f := range command.GetFiles() {
		if err := c.checkReference(f); err != nil {
			return Result{}, err
		}
		r.Files = append(r.Files, versioncodec.Reference{SHA256: f.GetSha256(), Size: f.GetSize(), Path: f.GetPath()})
	}
	if r.Granted() {
		c.pin(r.Files) // before the earlier reservation goes, so that files of both keep their holders
	}
	c.release(r.Environment)
	c.reservations.put(&r)
	if !r.Granted() || r.Environment == "" { // a backup brings its own limit
		return Result{}, nil
	}
	return Result{}, c.evict(&r)
}

func (c *change) checkReference(f *pb.DataReference) error {
	if err := c.base.RefusesData(f.GetSha256(), f.GetPath()); err != nil {
		return err
	}
	known := c.dataFiles.get(f.GetSha256())
	wrongSize := f.GetSize() < 0 || f.GetSize() > maxDataFileSize
	otherSize := known != nil && known.Size != f.GetSize()
	if !versioncodec.IsHash(f.GetSha256()) || wrongSize || otherSize {
		return refuse(ClassInvalid, CodeBadReservation, "%s has no SHA-256, or a wrong size", f.GetPath())
	}
	return nil
}

// pin counts a reservation as a user of its files. Nodes begin to fetch a file when it is on record.
func (c *change) pin(files []versioncodec.Reference) {
	for _, r := range files {
		f := DataFile{SHA256: r.SHA256, Size: r.Size, Path: r.Path, Received: r.Size, Detached: true, Since: c.entry.Index, Term: c.entry.Term, StoredAtMs: c.now()}
		if known := c.dataFiles.get(r.SHA256); known != nil && known.Complete() {
			f = *known
		}
		f.Reservations++
		c.dataFiles.put(&f)
	}
}

// release drops a reservation, and the files that nothing else uses.
func (c *change) release(environment string) {
	r := c.reservations.get(environment)
	if r == nil {
		return
	}
	c.reservations.drop(environment)
	if !r.Granted() {
		return
	}
	for _, reference := range r.Files {
		f := *c.dataFiles.get(reference.SHA256)
		f.Reservations--
		c.putIfUsed(&f)
	}
}

// releaseFile releases the reservations that name a file.
func (c *change) releaseFile(hash string) {
	for r := range c.reservations.all("") {
		if slices.ContainsFunc(r.Files, func(f versioncodec.Reference) bool { return f.SHA256 == hash }) {
			c.release(r.Environment)
		}
	}
}

func (c *change) putIfUsed(f *DataFile) {
	if f.unused() {
		c.dataFiles.drop(f.SHA256)
		return
	}
	c.dataFiles.put(f)
}

// touchByName lets the watchers of an environment see that its reservation changed.
func (c *change) touchByName(name string) {
	if env := c.environments.get(name); env != nil {
		updated := *env
		updated.Changed = c.entry.Index
		c.environments.put(&updated)
	}
}

// quota counts data files against MaxDataBytes, each once.
type quota struct {
	files       func(hash string) *DataFile
	counted     map[string]bool
	used, limit int64
}

func (q *quota) add(hash string, size int64) {
	if !q.counted[hash] {
		q.counted[hash] = true
		q.used += size
	}
}

// uncountedFiles yields the files that a version would add.
func (q *quota) uncountedFiles(b *Version) iter.Seq[*DataFile] {
	return func(yield func(*DataFile) bool) {
		for _, hash := range b.Data {
			if q.counted[hash] { // first, because versions share most of their files
				continue
			}
			if f := q.files(hash); f != nil && f.RemovedAtMs == 0 && !yield(f) {
				return
			}
		}
	}
}

// addIfFits counts a version unless that would exceed the limit.
func (q *quota) addIfFits(b *Version) bool {
	files := slices.Collect(q.uncountedFiles(b))
	used := q.used
	for _, f := range files {
		used += f.Size
	}
	if used > q.limit {
		return false
	}
	for _, f := range files {
		q.add(f.SHA256, f.Size)
	}
	return true
}

func (q *quota) addVersion(b *Version) {
	for f := range q.uncountedFiles(b) {
		q.add(f.SHA256, f.Size)
	}
}

// DataFits returns nil if some files fit into the limit beside those that are served, deployed, waiting or reserved, and
// else the refusal.
func (s *State) DataFits(files []versioncodec.Reference) *Refusal {
	_, err := newChange(s, Entry{}, nil).indispensable(files)
	return AsRefusal(err)
}

// indispensable counts the given files, and those that cannot be evicted for them.
func (c *change) indispensable(files []versioncodec.Reference) (*quota, error) {
	q := &quota{files: c.dataFiles.get, counted: map[string]bool{}, limit: c.meta.Settings.maxDataBytes()}
	var largest versioncodec.Reference
	for _, f := range files {
		q.add(f.SHA256, f.Size)
		if f.Size >= largest.Size {
			largest = f
		}
	}
	for r := range c.reservations.all("") {
		if r.Granted() && r.Environment != "" {
			for _, f := range r.Files {
				q.add(f.SHA256, f.Size)
			}
		}
	}
	for env := range c.environments.all("") {
		for _, use := range c.uses(env) {
			if b := c.versions.get(use.digest); b != nil {
				q.addVersion(b)
			}
		}
	}
	for capture := range c.capturesInUse() {
		q.add(capture.SHA256, capture.Size)
	}
	if q.used > q.limit {
		return nil, dataTooLarge(largest.Path, largest.Size, q.used-largest.Size, q.limit)
	}
	return q, nil
}

// evict forgets the versions for which the limit leaves no room beside a reservation. Each environment's previous version
// has the first claim, and then the newer before the older.
func (c *change) evict(r *Reservation) error {
	q, err := c.indispensable(r.Files)
	if err != nil {
		return err
	}
	previous := map[string]*Deployment{}
	for env := range c.environments.all("") {
		if d := c.previousVersion(env); d != nil && !env.Retired {
			previous[d.Digest] = d
		}
	}
	rank := func(b *Version) int {
		switch {
		case previous[b.Digest] != nil:
			return 0
		case b.Refs > 0:
			return 1
		}
		return 2
	}
	for _, b := range slices.SortedStableFunc(c.versions.all(""), func(a, b *Version) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.StoredAt, a.StoredAt))
	}) {
		if q.addIfFits(b) {
			continue
		}
		c.forgetVersion(b.Digest)
		if d := previous[b.Digest]; d != nil {
			c.audit("data.evict", d.Environment, b.Digest, "GitOps.Limits.MaxDataBytes", "the previous version, "+d.ID+", made room for commit "+short(r.Commit)+" of "+r.Environment)
		}
	}
	c.evictCaptures(q)
	for f := range c.dataFiles.all("") {
		if f.unused() {
			c.dataFiles.drop(f.SHA256)
		}
	}
	return nil
}

// PreviousVersion returns the deployment to which a rollback without a target would go, or nil.
func (s *State) PreviousVersion(env *Environment) *Deployment {
	return newChange(s, Entry{}, nil).previousVersion(env)
}

// VersionsAtHand returns the versions that an environment serves, deploys, has waiting, or would roll back to.
func (s *State) VersionsAtHand(env *Environment) []*Version {
	c := newChange(s, Entry{}, nil)
	var versions []*Version
	for _, use := range c.uses(env) {
		versions = append(versions, tablesOf(s).versions.get(use.digest))
	}
	if d := c.previousVersion(env); d != nil {
		versions = append(versions, tablesOf(s).versions.get(d.Digest))
	}
	return slices.DeleteFunc(versions, func(b *Version) bool { return b == nil })
}

// LostPreviousVersion returns the completed deployment before the active one if its files are not retained, or else nil.
// A version whose data an operator removed is not lost.
func (s *State) LostPreviousVersion(env *Environment) *Deployment {
	if env.Active == nil {
		return nil
	}
	for a := range tablesOf(s).activations.back(env.Name+"\x00", join(env.Name, number(env.LastActivation))) {
		d := tablesOf(s).deployments.get(a.DeploymentID)
		switch {
		case d == nil || d.State != Completed || d.Imported || d.dataRemoved || d.Digest == env.Active.Digest:
		case tablesOf(s).versions.get(d.Digest) == nil:
			return d
		default:
			return nil
		}
	}
	return nil
}
