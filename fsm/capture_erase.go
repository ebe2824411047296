package fsm

import (
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Erased reports whether a retained capture was read before an erasure of its table. c may be nil, or from another state.
func (s *State) Erased(c *Capture) bool { return tablesOf(s).erased(c) }

func (t *tables) erased(c *Capture) bool {
	if c == nil || !c.Retained {
		return false
	}
	return slices.ContainsFunc(t.erasuresOf(c), func(e *Erasure) bool { return c.Taken <= e.Through })
}

// erasuresOf returns the erasures of all database tables from which the capture got its rows.
//
// The outer loop runs at most once, and only tests whether the cluster has any erasures. Most clusters have none, and
// so skip erasureKeys, which parses JSON.
func (t *tables) erasuresOf(capture *Capture) (found []*Erasure) {
	for range t.erasures.all("") {
		for _, key := range erasureKeys(capture) {
			if e := t.erasures.get(key); e != nil {
				found = append(found, e)
			}
		}
		break
	}
	return found
}

// Erasures yields the erasures, sorted by origin.
func (s *State) Erasures() iter.Seq[*Erasure] { return tablesOf(s).erasures.all("") }

// CapturesFrom returns the captures, in all environments, that were read from any of the given origins. An origin names
// a table and its database, as in "roads@<hash of the database>".
//
// If a capture's file is no longer retained, the capture's exact origin is unknown (see possibleKeys). The result
// includes such a capture if its CapturedTable was ever read from one of the given origins.
func (s *State) CapturesFrom(origins []string) []*Capture { return tablesOf(s).capturesFrom(origins) }

func (t *tables) capturesFrom(origins []string) (found []*Capture) {
	wanted := union(origins)
	for table := range t.capturedTables.all("") {
		ofTable := t.originsOf(table)
		for capture := range t.capturesOf(table.Environment, table.Name) {
			if capture.SHA256 != "" && intersect(wanted, possibleKeys(capture, ofTable)) {
				found = append(found, capture)
			}
		}
	}
	return found
}

// possibleKeys returns the origins (table and database, see CaptureOrigin) whose erasure may apply to the capture. If
// the capture's file is retained, erasureKeys gives the exact result. Otherwise the cluster has dropped Capture.Scope,
// which identifies the database. possibleKeys then uses `ofTable`, which lists every origin from which the capture's
// CapturedTable was ever read.
func possibleKeys(capture *Capture, ofTable []string) []string {
	if capture.Retained {
		return erasureKeys(capture)
	}
	keys := slices.Clone(ofTable)
	if capture.Relation != "" {
		return slices.Concat(keys, capture.BaseTables, []string{anyTableOf(capture.Relation)})
	}
	for _, origin := range ofTable {
		keys = append(keys, anyTableOf(origin))
	}
	return keys
}

// eraseCaptures removes every capture of some origins that is not served, and requests reads that replace or renew the
// others (I30). Value is the number that CapturedTable.Answered reaches afterwards.
func (c *change) eraseCaptures(command *pb.EraseCapturesCommand) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	reason := trimSpace(command.GetReason())
	switch {
	case reason == "":
		return Result{}, refuse(ClassInvalid, CodeNoReason, "an erasure needs a reason")
	case len(command.GetOrigins()) == 0:
		return Result{}, refuse(ClassInvalid, CodeNotCaptured, "an erasure needs a table")
	}
	c.recordErasure(command.GetOrigins(), math.MaxInt64)
	c.recordEvidence(command.GetEvidence())
	named := union(command.GetOrigins())
	for _, t := range c.tablesWithErasedCaptures() {
		needsRead := c.erased(c.captures.get(t.Published())) || c.erased(c.captures.get(t.Waiting))
		if needsRead && !c.environments.get(t.Environment).Retired {
			c.requestRead(&t)
		}
		if served := c.captures.get(t.Published()); c.erased(served) && intersect(named, erasureKeys(served)) {
			t.RefreshConfirmed = command.GetConfirmRefreshed()
		}
		c.dropErased(&t)
	}
	c.audit("capture.erase", env.Name, command.GetLayer(), reason, shorten(strings.Join(command.GetOrigins(), " ")))
	return Result{Environment: env.Name, Value: c.entry.Index}, nil
}

// maxErasureEvidence limits the erasures whose evidence a table keeps.
const maxErasureEvidence = 16

// EvidenceOf returns what an earlier erasure with a fingerprint saw of the table.
func (t *CapturedTable) EvidenceOf(fingerprint uint32) (ErasureEvidence, bool) {
	for _, e := range t.Evidence {
		if e.Fingerprint == fingerprint {
			return e, true
		}
	}
	return ErasureEvidence{}, false
}

// recordEvidence adds the evidence of an erasure to its tables, unless they have that of an earlier attempt.
func (c *change) recordEvidence(values []*pb.ErasureEvidenceValue) {
	if c.meta.Format < format.ErasureEvidence {
		return
	}
	for _, value := range values {
		known := c.capturedTables.get(join(value.GetEnvironment(), value.GetTable()))
		if known == nil {
			continue
		}
		if _, recorded := known.EvidenceOf(value.GetFingerprint()); recorded {
			continue
		}
		t := *known
		all := append(slices.Clip(t.Evidence), ErasureEvidence{Fingerprint: value.GetFingerprint(), Rows: value.GetRows()})
		t.Evidence = all[max(0, len(all)-maxErasureEvidence):]
		c.capturedTables.put(&t)
	}
}

// eraseThroughFile erases the tables that had a data file, up to the time of its capture.
func (c *change) eraseThroughFile(hash string) {
	for _, capture := range slices.Collect(c.captures.all("")) {
		if capture.SHA256 == hash {
			t := c.capturedTables.get(join(capture.Environment, capture.Table))
			c.recordErasure(union(c.originsOf(t), t.Relations), capture.Taken)
		}
	}
	for _, t := range c.tablesWithErasedCaptures() {
		c.dropErased(&t)
	}
}

// recordErasure covers the captures of some origins that were taken up to a time, and all reads that are under way.
func (c *change) recordErasure(origins []string, limit int64) {
	through := min(limit, c.now())
	var files []string
	for _, capture := range c.capturesFrom(origins) {
		if capture.Taken <= limit {
			through = max(through, capture.Taken) // the clock of its leader may have been ahead
			files = append(files, capture.SHA256)
		}
	}
	ordinal := c.ordinal()
	for _, origin := range origins {
		c.mergeErasure(Erasure{Origin: origin, Through: through, Ordinal: ordinal, Files: union(files)})
	}
	c.dropBackups() // one may have the files
}

// mergeErasure stores an erasure, which never covers less than the one that it replaces.
func (c *change) mergeErasure(e Erasure) {
	if known := c.erasures.get(e.Origin); known != nil {
		e.Through = max(e.Through, known.Through)
		e.Ordinal = max(e.Ordinal, known.Ordinal)
	}
	e.Index = c.entry.Index
	c.erasures.put(&e)
	c.noteWithdrawal()
}

// tablesWithErasedCaptures returns copies of the tables that retain a capture from before an erasure.
func (c *change) tablesWithErasedCaptures() (found []CapturedTable) {
	for t := range c.capturedTables.all("") {
		if slices.ContainsFunc(slices.Collect(c.capturesOf(t.Environment, t.Name)), c.erased) {
			found = append(found, *t)
		}
	}
	return found
}

// dropErased stores a table without its erased captures, except for the one that is served.
func (c *change) dropErased(t *CapturedTable) {
	if c.erased(c.captures.get(t.Waiting)) {
		c.endCapture(t, CaptureSuperseded, "its rows were read before an erasure")
	}
	c.decideTable(t)
}

// readTime returns the time to store in Capture.Taken for a new read of the database table from which `source` was
// captured. It returns an error if the read began before an erasure of that table, because the read may have seen the
// erased rows.
//
// Clocks can be wrong, so the counter Meta.Ordinal decides whether the read or the erasure came first. Each erasure
// increments the counter, and `ordinal` is the value that the leader saw when it began the read.
//
// `taken` is the time of the read by the leader's clock. readTime returns `taken`, or a later time if necessary: the
// result must be after Erasure.Through, or the new read would count as erased.
func (c *change) readTime(source *Capture, taken int64, ordinal uint64) (int64, error) {
	for _, e := range c.erasuresOf(source) {
		if ordinal < e.Ordinal {
			return 0, refuse(ClassPrecondition, CodeErased, "the read of table %s began before an erasure", source.Table)
		}
		taken = max(taken, e.Through+1)
	}
	return taken, nil
}

// renewCapture lets the published capture outlast an erasure, because a later read has found the same rows.
func (c *change) renewCapture(t *CapturedTable, command *pb.RecordRead) {
	known := c.captures.get(t.Published())
	if !c.erased(known) {
		return
	}
	taken, err := c.readTime(known, command.GetTakenMs(), command.GetOrdinal())
	if err != nil {
		return // the requested read follows
	}
	if len(command.GetUnrefreshed()) > 0 { // the same rows prove nothing: deleting a row changes no materialized view
		t.Unrefreshed = command.GetUnrefreshed()
		return
	}
	t.endRefreshWait()
	c.cleanDisksIfErased(known)
	renewed := *known
	renewed.Taken = taken
	c.captures.put(&renewed)
}

func (t *CapturedTable) endRefreshWait() {
	t.Unrefreshed = nil
	t.RefreshConfirmed = false
}

// cleanDisksIfErased makes the nodes clean their disks again when an erased capture is released or renewed.
func (c *change) cleanDisksIfErased(capture *Capture) {
	if !c.erased(capture) {
		return
	}
	for _, e := range c.erasuresOf(capture) {
		c.mergeErasure(*e)
	}
}

// keepErasures gives a restored state the erasures of the backup and the present ones. The files of the backup are on the
// nodes now, so these clean their disks again.
func (c *change) keepErasures(before *State) {
	for _, state := range []*State{c.base, before} {
		for e := range state.Erasures() {
			c.mergeErasure(*e)
		}
	}
}
