package fsm

import (
	"bytes"
	"encoding/hex"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

var update = flag.Bool("update", false, "write the newest golden files")

// newestGolden is the snapshot of the populated state that this build writes.
// v1.snap never changes, because clusters have such files. The same is true for
// this one once a release has written it. Until then, write it again (-update)
// when records get a new field.
const newestGolden = "v14.snap"

// newestReleasedFormat is the newest format whose golden snapshot -update must leave alone.
const newestReleasedFormat = 13

// populated returns a state in which every field of every record is set.
func populated(records int) *State { return populatedFrom(&counted{}, records) }

func populatedFrom(from source, records int) *State {
	c := newChange(New(), Entry{}, nil)
	c.meta = *filled[Meta](from)
	c.meta.Format = format.Newest
	for range records {
		c.environments.put(filled[Environment](from))
		c.deployments.put(filled[Deployment](from))
		c.activations.put(filled[Activation](from))
		c.versions.put(filled[Version](from))
		c.uploads.put(filled[Upload](from))
		c.nodes.put(filled[Node](from))
		c.holds.put(filled[Hold](from))
		c.requests.put(filled[Request](from))
		c.audits.put(filled[AuditRecord](from))
		c.tokens.put(filled[Token](from))
		c.restrictions.put(filled[Restrictions](from))
		c.manifests.put(filled[Manifest](from))
		c.trials.put(filled[Trial](from))
		c.reservations.put(filled[Reservation](from))
		c.outages.put(filled[outage](from))
		c.capturedTables.put(filled[CapturedTable](from))
		c.captures.put(filled[Capture](from))
		c.erasures.put(filled[Erasure](from))
		c.settingsFiles.put(filled[SettingsFile](from))
		c.sessions.put(filled[sessionRecord](from))
		c.events.put(filled[Event](from))
		c.deliveries.put(filled[Delivery](from))
		c.dataFiles.put(filled[DataFile](from))
		c.layerRows.put(filled[LayerRows](from))
		c.layerTimes.put(filled[layerTimes](from))
		c.rollbacks.put(filled[rollbackRecord](from))
		c.removedNodes.put(filled[removedNode](from))
		c.commitGraphs.put(filled[CommitGraph](from))
		c.refusals.put(filled[RefusedVersion](from))
		c.testResults.put(filled[TestResult](from))
	}
	return c.commit()
}

func written(t testing.TB, s *State) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := WriteSnapshot(&b, s); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// The state that is read is the one that was written, with its hash (I11) and
// its indexes.
func TestSnapshotSurvives(t *testing.T) {
	for name, s := range map[string]*State{"nothing": New(), "everything": populated(3)} {
		t.Run(name, func(t *testing.T) {
			data := written(t, s)
			got, err := ReadSnapshot(iotest.OneByteReader(bytes.NewReader(data)))
			if err != nil {
				t.Fatal(err)
			}
			checkSameState(t, s, got)
			if !bytes.Equal(written(t, got), data) {
				t.Error("an equal state is written otherwise")
			}
		})
	}
}

func checkSameState(t *testing.T, want, got *State) {
	t.Helper()
	if got.Hash() != want.Hash() {
		t.Error("the hashes differ")
	}
	if diff := cmp.Diff(want.meta, got.meta, allFields); diff != "" {
		t.Error(diff)
	}
	checkSameTable(t, tablesOf(want).environments.view, tablesOf(got).environments.view)
	checkSameTable(t, tablesOf(want).deployments.view, tablesOf(got).deployments.view)
	checkSameTable(t, tablesOf(want).deployments.by(byAge), tablesOf(got).deployments.by(byAge))
	checkSameTable(t, tablesOf(want).deployments.by(byVersion), tablesOf(got).deployments.by(byVersion))
	checkSameTable(t, tablesOf(want).activations.view, tablesOf(got).activations.view)
	checkSameTable(t, tablesOf(want).versions.view, tablesOf(got).versions.view)
	checkSameTable(t, tablesOf(want).uploads.view, tablesOf(got).uploads.view)
	checkSameTable(t, tablesOf(want).nodes.view, tablesOf(got).nodes.view)
	checkSameTable(t, tablesOf(want).holds.view, tablesOf(got).holds.view)
	checkSameTable(t, tablesOf(want).requests.view, tablesOf(got).requests.view)
	checkSameTable(t, tablesOf(want).requests.by(byAge), tablesOf(got).requests.by(byAge))
	checkSameTable(t, tablesOf(want).audits.view, tablesOf(got).audits.view)
	checkSameTable(t, tablesOf(want).tokens.view, tablesOf(got).tokens.view)
	checkSameTable(t, tablesOf(want).sessions.view, tablesOf(got).sessions.view)
	checkSameTable(t, tablesOf(want).events.view, tablesOf(got).events.view)
	checkSameTable(t, tablesOf(want).deliveries.view, tablesOf(got).deliveries.view)
	checkSameTable(t, tablesOf(want).dataFiles.view, tablesOf(got).dataFiles.view)
	checkSameTable(t, tablesOf(want).capturedTables.view, tablesOf(got).capturedTables.view)
	checkSameTable(t, tablesOf(want).captures.by(byAge), tablesOf(got).captures.by(byAge))
}

func checkSameTable[T any](t *testing.T, want, got view[T]) {
	t.Helper()
	if diff := cmp.Diff(records(want), records(got), cmpopts.EquateEmpty(), allFields); diff != "" {
		t.Error(diff)
	}
}

func records[T any](of view[T]) []*T { return slices.Collect(of.all("")) }

// Records of an index are those of its table, not copies: a change of one
// would otherwise not be seen in the other, and both would take memory.
func TestSnapshotSharesRecords(t *testing.T) {
	c := newChange(New(), Entry{}, nil)
	policy := filled[Policy](&counted{})
	for _, id := range []string{"a", "b"} {
		c.deployments.put(&Deployment{ID: id, Environment: "production", Commit: id, Ordinal: c.ordinal(), Policy: policy})
	}
	s, err := ReadSnapshot(bytes.NewReader(written(t, c.commit())))
	if err != nil {
		t.Fatal(err)
	}
	a := s.Deployment("a")
	b := s.Deployment("b")
	if a.Policy != b.Policy {
		t.Error("one policy became two")
	}
	if s.DeploymentByDigest("production", "a", "") != a {
		t.Error("the index by content holds another record")
	}
	if newest := slices.Collect(s.Deployments("production")); newest[0] != b || newest[1] != a {
		t.Error("the index by age holds other records, or in another order")
	}
}

// Every later build can read the files of a release. They have the same hash
// and the same meaning as then.
func TestGoldenSnapshots(t *testing.T) {
	folder := filepath.Join("testdata", "snapshot")
	if *update && format.Newest > newestReleasedFormat {
		if err := os.WriteFile(filepath.Join(folder, newestGolden), written(t, populated(2)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob(filepath.Join(folder, "*.snap"))
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no golden files: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			s, err := ReadSnapshot(bytes.NewReader(data))
			if err != nil {
				t.Fatal(err)
			}
			if hash := s.Hash(); hex.EncodeToString(hash[:]) != goldenHashes[filepath.Base(file)] {
				t.Errorf("the state's hash is %x, it was %s", hash, goldenHashes[filepath.Base(file)])
			}
			if filepath.Base(file) == newestGolden {
				checkSameState(t, populated(2), s)
			}
		})
	}
}

// goldenHashes are the state hashes that were computed by the builds which
// wrote the files. If one changes, nodes with different builds have different
// hashes.
var goldenHashes = map[string]string{
	"v1.snap":  "37394a2bc354138c789852ab8f7c4b619dfd9d4e39f095ff016206f60715937b",
	"v2.snap":  "687652c5a83f65127a3b8ead219084f5881e61a11c78acd969d998c3bdc8f7dc",
	"v3.snap":  "e08884230749ccb98731dd4a86d0b7ac3626ad736201c158ff3490469a5c6e2c",
	"v4.snap":  "3f530dc89f617485cc72521115d0a87fefe0329c583db3ff04700d64f4acbf2d",
	"v5.snap":  "24bc5cf31715439d0468551d1d48b002a337b82e8cd7c0bff754433abe8b3396",
	"v6.snap":  "f4aeb4ed0495479a7d10a8bff2e475f6c2210d1579a0b46581c1f63f6af3ddb2",
	"v7.snap":  "fbd07abe70ecd917cb884e38164378eb70923346dcb42ed30939bae6174649cc",
	"v8.snap":  "ad05575ad03bd5d43c9f4e8c37050006f828b8d598613c79f2f61cee0e740f9b",
	"v9.snap":  "150b6866d1bc0f37d646fa2b44359842dcc3dcf32e501a92c56efa8d595faa5e",
	"v10.snap": "2c80e07b54fc599840dff4f3adfe07ac2e206886822cb678b04a4b8b1c2d8af7",
	"v11.snap": "57217f10e3e5dfff062fd3b095bb99bc6749e81e317da021e282c4cd4d76059e",
	"v12.snap": "cca7f485970b7206e139944c809674c4d9c2efbe3d16265b98473b46baf7380e",
	"v13.snap": "1ce7b8f2084580213cf5e17a0f2d724632cbe74f38111d6e6dace337064a0094",
	"v14.snap": "affc34dfb0d44301b3b31ddc84186ab377380f1208f6f1c68552f54544f10f06",
}

func TestSnapshotInfo(t *testing.T) {
	s := populated(2)
	data := written(t, s)
	got, err := ReadSnapshotInfo(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	m := s.Meta()
	want := SnapshotInfo{
		Format: 1, StateFormat: m.Format, ClusterID: m.ClusterID, ClusterName: m.ClusterName,
		Index: m.Index, Term: m.Term, Epoch: m.Epoch, Time: m.Now,
		Records: map[string]uint64{
			"meta": 1, "environment": 2, "deployment": 2, "activation": 2, "bundle": 2,
			"upload": 2, "node": 2, "hold": 2, "request": 2, "audit": 2, "token": 2, "session": 2,
			"reservation": 2, "outage": 2, "event": 2, "delivery": 2, "data_file": 2, "manifest": 2, "trial": 2, "restrictions": 2,
			"layer_times": 2, "layer_rows": 2, "rollback": 2, "removed_node": 2, "captured_table": 2, "capture": 2,
			"settings_file": 2, "erasure": 2, "commit_graph": 2, "refusal": 2, "test_result": 2,
		},
		StateHash: s.Hash(), Size: int64(len(data)),
	}
	for f := range s.DataFiles() { // a snapshot carries none
		if f.Detached {
			want.MissingData = append(want.MissingData, versioncodec.Reference{Path: f.Path, SHA256: f.SHA256, Size: f.Size})
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// A snapshot of an older format is converted to the newest one, record by
// record.
func TestMigrations(t *testing.T) {
	s := populated(1)
	rename := func(kind pb.SnapshotKind, body []byte) ([]byte, error) {
		if kind != pb.SnapshotKind_SNAPSHOT_KIND_HOLD {
			return body, nil
		}
		hold, err := holdCodec.decode(body)
		if err != nil {
			return nil, err
		}
		hold.Reason += ", migrated"
		return holdCodec.encode(hold), nil
	}
	refusing := func(pb.SnapshotKind, []byte) ([]byte, error) {
		return nil, corruptSnapshotError("not a record of that format")
	}
	next := snapshotFormats{newest: 3, migrations: map[uint32]migration{1: rename, 2: rename}}
	var reasons []string
	_, err := newFrameReader(bytes.NewReader(written(t, s))).scan(next, func(kind pb.SnapshotKind, body []byte) error {
		if kind == pb.SnapshotKind_SNAPSHOT_KIND_HOLD {
			hold, err := holdCodec.decode(body)
			reasons = append(reasons, hold.Reason)
			return err
		}
		return nil
	})
	if err != nil || len(reasons) != 1 || reasons[0] != records(tablesOf(s).holds.view)[0].Reason+", migrated, migrated" {
		t.Errorf("the reasons are %q, the error %v", reasons, err)
	}
	for name, test := range map[string]struct {
		formats snapshotFormats
		want    error
	}{
		"a migration that is gone":  {snapshotFormats{newest: 3, migrations: map[uint32]migration{2: rename}}, ErrSnapshotFormat},
		"a migration that refuses":  {snapshotFormats{newest: 2, migrations: map[uint32]migration{1: refusing}}, ErrSnapshotDamaged},
		"a build that is too old":   {snapshotFormats{newest: 0}, ErrSnapshotFormat},
		"a changed state, old hash": {snapshotFormats{newest: 2, migrations: map[uint32]migration{1: rename}}, ErrSnapshotDamaged},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := readSnapshot(bytes.NewReader(written(t, s)), test.formats); !errors.Is(err, test.want) {
				t.Errorf("the error is %v, want %v", err, test.want)
			}
		})
	}
}

// An error of the reader or the writer is returned, and is not taken for
// damage.
func TestSnapshotReportsErrors(t *testing.T) {
	broken := errors.New("the disk is gone")
	data := written(t, populated(1))
	for _, at := range []int{0, 5, 20, len(data) / 2, len(data) - 1} {
		r := io.MultiReader(bytes.NewReader(data[:at]), iotest.ErrReader(broken))
		if _, err := ReadSnapshot(r); !errors.Is(err, broken) || errors.Is(err, ErrSnapshotDamaged) {
			t.Errorf("after %d bytes the error is %v", at, err)
		}
	}
	if _, err := ReadSnapshot(io.MultiReader(bytes.NewReader(data), iotest.ErrReader(broken))); !errors.Is(err, broken) {
		t.Errorf("after the end the error is %v", err)
	}
	for _, room := range []int{0, 100, len(data) - 1} {
		w := &fullWriter{room: room, err: broken}
		if err := WriteSnapshot(w, populated(1)); !errors.Is(err, broken) {
			t.Errorf("with room for %d bytes the error is %v", room, err)
		}
	}
}

// fullWriter accepts room bytes, and then fails.
type fullWriter struct {
	room int
	err  error
}

func (w *fullWriter) Write(b []byte) (int, error) {
	if n := w.room; len(b) > n {
		w.room = 0
		return n, w.err
	}
	w.room -= len(b)
	return len(b), nil
}
