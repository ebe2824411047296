package fsm

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/google/btree"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// numberClass says what a restore has to do with a number in the state.
type numberClass int

const (
	// independent numbers do not come from the log: counts, sequences, ordinals and activation indexes.
	independent numberClass = iota
	// history is a log index that only says where something happened. It stays as it is.
	history
	// rebased is a log index or a term that a restore moves into the present log.
	rebased
	// dropped is a log index or a term in a record that a restore does not take from the backup.
	dropped
)

// numberClasses has every uint64 field of the state.
func numberClasses() map[string]numberClass {
	classes := map[string]numberClass{}
	for class, fields := range map[numberClass][]string{
		history: {"Activation.RaftIndex", "AuditRecord.Index"},
		rebased: {
			"Meta.Index", "Meta.Term", "Environment.Changed", "Environment.LastOutcome.Operation", "Version.StoredAt", "Version.Term",
			"DataFile.Since", "DataFile.Term", "DataFile.RemovedIndex", "Request.Result.Index", "Request.Result.Value",
			"Meta.LastWithdrawal", "Erasure.Index", "CapturedTable.Sequence", "CapturedTable.Requested", "CapturedTable.Answered",
		},
		dropped: {"Environment.Operation.ID", "Upload.Term", "rollbackRecord.Outcome.Operation", "removedNode.Index"},
		independent: {
			"Activation.Epoch", "Activation.Index", "AuditRecord.Sequence", "Capture.Comparison.Removed", "Capture.Ordinal",
			"Capture.Rows", "Delivery.Again.Count", "Delivery.Again.Number", "Delivery.Claim.First", "Delivery.Claim.Last",
			"Delivery.Delivered", "Delivery.Done", "Delivery.Dropped", "Delivery.Recent", "Delivery.Refused",
			"Delivery.Retries", "Delivery.SetAside.Event.Count", "Delivery.SetAside.Event.Number", "Delivery.Skipped",
			"Deployment.Activation", "Deployment.Base.Activation", "Deployment.Ordinal", "Environment.Active.Epoch",
			"Environment.Active.Index", "Environment.AwaitedPoll", "Environment.Counters.ApprovalTimeouts",
			"Environment.Counters.Failed.Buckets", "Environment.Counters.Failed.SumMs", "Environment.Counters.Failure",
			"Environment.Counters.Rollbacks", "Environment.Counters.Succeeded.Buckets", "Environment.Counters.Succeeded.SumMs",
			"Environment.Counters.Success", "Environment.Counters.Total", "Environment.LastActivation",
			"Environment.Operation.ActivationIndex", "Environment.PollDone", "Environment.PollRequested",
			"Environment.Sequence", "Environment.TrialIndex", "Erasure.Ordinal", "Event.Count", "Event.Number",
			"Meta.AuditSequence", "Meta.Epoch", "Meta.Events", "Meta.Ordinal", "Meta.PollGeneration", "Meta.SettingsRevision",
			"Node.Serves.Epoch", "Node.Serves.Index", "Request.Ordinal", "Request.Result.Sequence",
			"layerTimes.Layers.Fingerprint", "Deployment.Base.Holds", "Environment.HoldsRevision", "Environment.LayerHolds.Ordinal",
			"Environment.LayerHolds.Revision", "Trial.Periods.From", "Trial.Periods.To", "TestResult.Number", "TestResult.Activation",
			"TestResult.Through",
		},
	} {
		for _, field := range fields {
			classes[field] = class
		}
	}
	return classes
}

// farAhead fills every number with a value that no log of a test reaches.
type farAhead struct{ counted }

func (f *farAhead) number(limit uint64) uint64 {
	const ahead = 1 << 40
	if limit > ahead {
		return ahead + f.counted.number(ahead)
	}
	return f.counted.number(limit)
}

// numbersIn returns the largest value of each uint64 field in a state, by its path from the record.
func numbersIn(s *State) map[string]uint64 {
	largest := map[string]uint64{}
	eachField(s, reflect.Uint64, func(path string, v reflect.Value) { largest[path] = max(largest[path], v.Uint()) })
	return largest
}

// eachField visits the values of one kind in all records of a state.
func eachField(s *State, kind reflect.Kind, visit func(path string, v reflect.Value)) {
	var walk func(path string, v reflect.Value)
	walk = func(path string, v reflect.Value) {
		switch v.Kind() {
		case kind:
			visit(path, v)
		case reflect.Pointer:
			walk(path, v.Elem())
		case reflect.Struct:
			for field, value := range v.Fields() {
				walk(path+"."+field.Name, value)
			}
		case reflect.Slice, reflect.Array, reflect.Map:
			for _, element := range v.Seq2() {
				walk(path, element)
			}
		default:
		}
	}
	walk("Meta", reflect.ValueOf(s.meta))
	for _, d := range declarations {
		d.of(tablesOf(s)).(interface {
			ascend(btree.ItemIteratorG[row])
		}).ascend(func(r row) bool {
			record := reflect.ValueOf(r.value).Elem()
			walk(record.Type().Name(), record)
			return true
		})
	}
}

func (t *table[T]) ascend(visit btree.ItemIteratorG[row]) { t.rows.Ascend(visit) }

// backupOfLongLog returns a state whose numbers all exceed the indexes of a new cluster. Its records are linked, so that a
// restore keeps them.
func backupOfLongLog() *State {
	from := &farAhead{}
	c := newChange(populatedFrom(from, 1), Entry{}, nil)
	table := filled[CapturedTable](from)
	table.Environment = c.environments.first().Name
	c.capturedTables.put(table)
	env := *c.environments.first()
	env.Removed = false
	c.environments.put(&env)
	request := *c.requests.first()
	request.Result.Value = request.Result.Index // as for a request for a capture
	c.requests.put(&request)
	stored := filled[DataFile](from)
	stored.RemovedAtMs = 0
	stored.RemovedIndex = 0
	c.dataFiles.put(stored)
	return c.commit()
}

func restoreIntoNewCluster(t *testing.T, saved *State) *State {
	t.Helper()
	file := written(t, saved)
	c := newChange(New(), Entry{}, nil)
	c.meta.Format = format.Newest
	c.meta.Settings = &Settings{}
	c.meta.Term = 2
	c.uploads.put(&Upload{ID: backupUpload("id"), Digest: versioncodec.Digest(file), Total: 1, Chunks: [][]byte{file}})
	c = begin(c.commit(), Entry{Index: 20, Term: 2}, &pb.Envelope{})
	if _, err := c.restoreBackup(&pb.RestoreBackup{UploadId: "id", Digest: versioncodec.Digest(file), Reason: "a disaster", Force: true}); err != nil {
		t.Fatal(err)
	}
	return c.commit()
}

// A backup may come from a longer log than that of the cluster which restores it.
func TestRestoreHandlesEveryLogIndex(t *testing.T) {
	saved := backupOfLongLog()
	for _, d := range declarations {
		if d.of(tablesOf(saved)).sum() == (setHash{}) {
			t.Errorf("the backup has no record of kind %s: add one in populatedFrom", d.kind)
		}
	}
	restored := restoreIntoNewCluster(t, saved)
	after := numbersIn(restored)
	classes := numberClasses()
	for _, field := range slices.Sorted(maps.Keys(numbersIn(saved))) {
		class, classified := classes[field]
		delete(classes, field)
		value, kept := after[field]
		switch {
		case !classified:
			t.Errorf("classify %s in numberClasses; a log index or a term also needs a line in rebaseIndexes", field)
		case class == rebased && (!kept || value > restored.Index()):
			t.Errorf("%s is %d (kept: %t) after a restore at index %d", field, value, kept, restored.Index())
		case class == dropped && value > restored.Index():
			t.Errorf("the restore has taken %s from the backup", field)
		}
	}
	for field := range classes {
		t.Errorf("the state has no field %s", field)
	}
}

func TestRestoreKeepsTheOrderOfVersions(t *testing.T) {
	c := newChange(backupOfLongLog(), Entry{}, nil)
	c.versions.clear()
	for digest, storedAt := range map[string]uint64{"a": 9000, "b": 7, "c": 800} {
		c.versions.put(&Version{Digest: digest, StoredAt: storedAt, Refs: 1})
	}
	versions := tablesOf(restoreIntoNewCluster(t, c.commit())).versions
	got := []uint64{versions.get("b").StoredAt, versions.get("c").StoredAt, versions.get("a").StoredAt}
	if !slices.Equal(got, []uint64{1, 2, 3}) {
		t.Errorf("the bundles were stored at %v", got)
	}
}
