package replicator

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// lab has the replicators a and b, which run on one state. A byte takes a second from one to the other.
type lab struct {
	t     *testing.T
	store *fsm.Store
	nodes map[string]*Replicator
	mu    sync.Mutex
	// full takes the room of b, and stuck stops downloads.
	full, stuck atomic.Bool
	sent        atomic.Int64
}

const (
	parcels = "ten bytes!"
	served  = "served"
)

func hashOf(text string) string { return versioncodec.Digest([]byte(text)) }

// newLab returns a cluster without nodes.
func newLab(t *testing.T) *lab {
	l := &lab{t: t, store: fsm.NewStore(fsm.New()), nodes: map[string]*Replicator{}}
	l.apply(&pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "id", Settings: &pb.SettingsValue{
		Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: &pb.PolicyValue{}}},
	}}}})
	l.apply(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FormatVersion}}})
	return l
}

func (l *lab) register(id string) {
	l.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: id, Voter: true}}})
}

func inLab(t *testing.T, test func(l *lab)) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		for _, id := range []string{"a", "b"} {
			l.register(id)
			r, err := Open(Config{
				NodeID: id, Incarnation: id, Directory: filepath.Join(t.TempDir(), "data"), Store: l.store, Cluster: l, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
				Served: func() map[string]bool { return map[string]bool{hashOf(served): true} },
				Room: func() int64 {
					if id == "b" && l.full.Load() {
						return 0
					}
					return 1 << 30
				},
			})
			l.must(err)
			l.nodes[id] = r
		}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer wait.Done(t, running.Wait)
		defer stop()
		for _, r := range l.nodes {
			running.Go(func() { r.Run(ctx) })
		}
		test(l)
	})
}

func (l *lab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) apply(payload *pb.Payload) { l.must(l.Propose(l.t.Context(), payload)) }

func (l *lab) Propose(_ context.Context, payload *pb.Payload) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	data, err := fsm.Encode(fsm.Header{Term: 1, ProposedAt: time.Now().UnixMilli()}, payload)
	if err != nil {
		return err
	}
	result, err := l.store.Apply(fsm.Entry{Index: l.store.State().Index() + 1, Term: 1, Data: data})
	return errors.Join(err, result.Err())
}

func (l *lab) Download(ctx context.Context, node string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	var content bytes.Buffer
	err := l.nodes[node].Send(encoding{}.request(request.GetSha256(), request.GetOffset()), collect(&content))
	for err == nil && content.Len() > 0 && clock.Sleep(ctx, time.Second) {
		if !l.stuck.Load() {
			l.sent.Add(1)
			err = receive(plain(string(content.Next(1))))
		}
	}
	return err
}

func plain(text string) *pb.FetchBlobResponse { return &pb.FetchBlobResponse{Data: []byte(text)} }

// collect reads responses as the releases up to 0.11 do.
func collect(to io.Writer) func(*pb.FetchBlobResponse) error {
	return func(response *pb.FetchBlobResponse) error {
		_, err := to.Write(response.GetData())
		return err
	}
}

// commit does what a leader on node a does. Without files it ends the reservation.
func (l *lab) commit(texts ...string) {
	lease := l.nodes["a"].Blobs().Lease()
	defer lease.Release()
	var files []versioncodec.Reference
	for _, text := range texts {
		hash, err := lease.Put(int64(len(text)), strings.NewReader(text))
		l.must(err)
		files = append(files, versioncodec.Reference{Path: text, SHA256: hash, Size: int64(len(text))})
	}
	l.apply(fsm.ReserveData("prod", "digest", "commit", files)[0])
}

// heldBy waits, and checks what the state and the disks say of a file.
func (l *lab) heldBy(text string, want ...string) {
	l.t.Helper()
	time.Sleep(time.Minute)
	state := l.store.State()
	if got := slices.Sorted(slices.Values(state.Holders(state.DataFile(hashOf(text))))); !slices.Equal(got, want) {
		l.t.Errorf("the holders are %v, want %v", got, want)
	}
	for id, r := range l.nodes {
		if content, _ := os.ReadFile(r.Blobs().Path(hashOf(text))); (string(content) == text) != slices.Contains(want, id) {
			l.t.Errorf("%s has %q", id, content)
		}
	}
}

func TestDamagedFilesAreReplacedUnasked(t *testing.T) {
	inLab(t, func(l *lab) {
		path := func(id string) string { return l.nodes[id].Blobs().Path(hashOf(parcels)) }
		l.commit(parcels)
		l.heldBy(parcels, "a", "b")
		l.must(os.WriteFile(path("a"), []byte("ten bites!"), 0o600))
		l.heldBy(parcels, "a", "b")
		l.must(errors.Join(os.Remove(path("a")), os.Truncate(path("b"), 3)))
		l.heldBy(parcels)
		synctest.Wait()
		l.must(os.WriteFile(path("b"), []byte(parcels), 0o600)) // by an operator
		l.heldBy(parcels, "a", "b")
	})
}

func TestNodeWithoutRoomSaysSoAndStillBacksUp(t *testing.T) {
	inLab(t, func(l *lab) {
		l.full.Store(true)
		l.commit(parcels)
		l.heldBy(parcels, "a")
		b := l.nodes["b"]
		state := l.store.State()
		file := state.DataFile(hashOf(parcels))
		if said := b.Warnings(); len(said) != 1 || !strings.Contains(said[0], "no room on the disk") || !slices.Equal(state.WithoutRoom(file), []string{"b"}) {
			l.t.Errorf("it says %q, and the state %v", said, file.Copies)
		}
		var copied strings.Builder
		if err := b.Copy(l.t.Context(), &copied, file); err != nil || copied.String() != parcels {
			l.t.Errorf("it passes on %q, %v", &copied, err)
		}
		l.full.Store(false)
		l.heldBy(parcels, "a", "b")
		if len(b.Warnings()) > 0 {
			l.t.Error(b.Warnings())
		}
	})
}

func TestOnlyProgressIsReported(t *testing.T) {
	inLab(t, func(l *lab) {
		l.commit(parcels)
		time.Sleep(4500 * time.Millisecond)
		l.stuck.Store(true)
		time.Sleep(3 * time.Second)
		state := l.store.State()
		if p := state.Reservation("prod").Progress; len(p) != 1 || p[0].NodeID != "b" || p[0].Done != 4 || p[0].Total != 10 {
			l.t.Errorf("%+v", p)
		}
		time.Sleep(time.Minute)
		if l.store.State() != state {
			l.t.Error("a node that is stuck reports")
		}
	})
}

// A download continues under the next reservation. Without one, only served files stay.
func TestFilesOutlastTheirReservationForAWhile(t *testing.T) {
	inLab(t, func(l *lab) {
		l.commit(served, parcels)
		time.Sleep(10 * time.Second)
		l.commit()
		time.Sleep(time.Minute)
		l.commit(served, parcels)
		l.heldBy(parcels, "a", "b")
		if l.sent.Load() != int64(len(served+parcels)) {
			l.t.Errorf("%d bytes were sent", l.sent.Load())
		}
		l.commit()
		time.Sleep(6 * time.Minute)
		if got := l.nodes["b"].Blobs().Hashes(); !slices.Equal(got, []string{hashOf(served)}) {
			l.t.Errorf("it keeps %v", got)
		}
	})
}

func TestRemovalReachesDownloadsAndServedFiles(t *testing.T) {
	inLab(t, func(l *lab) {
		l.commit(served)
		time.Sleep(3 * time.Second)
		l.apply(&pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: hashOf(served), Reason: "personal"}}})
		time.Sleep(2 * time.Second)
		for id, r := range l.nodes {
			if left, err := filepath.Glob(r.config.Directory + "*/*"); err != nil || len(left) > 0 {
				l.t.Errorf("%s has %v, %v", id, left, err)
			}
		}
	})
}

func TestOperatorMayCopyALostFileSlowly(t *testing.T) {
	inLab(t, func(l *lab) {
		l.apply(fsm.ReserveData("prod", "digest", "commit", []versioncodec.Reference{{Path: parcels, SHA256: hashOf(parcels), Size: int64(len(parcels))}})[0])
		file, err := os.Create(l.nodes["b"].Blobs().Path(hashOf(parcels)))
		l.must(err)
		for _, part := range []string{parcels[:4], parcels[4:]} {
			l.heldBy(parcels)
			_, err = file.WriteString(part)
			l.must(err)
		}
		l.must(file.Close())
		l.heldBy(parcels, "a", "b")
	})
}

func TestConfigNeedsItsParts(t *testing.T) {
	for name, spoil := range map[string]func(*Config){
		"NodeID": func(c *Config) { c.NodeID = "" }, "Incarnation": func(c *Config) { c.Incarnation = "" }, "Directory": func(c *Config) { c.Directory = "" },
		"Store": func(c *Config) { c.Store = nil }, "Served": func(c *Config) { c.Served = nil }, "Now": func(c *Config) { c.Now = nil }, "Logger": func(c *Config) { c.Logger = nil },
	} {
		c := Config{NodeID: "a", Incarnation: "a", Directory: t.TempDir(), Store: &fsm.Store{}, Served: func() map[string]bool { return nil }, Now: time.Now, Logger: slog.Default()}
		spoil(&c)
		if _, err := Open(c); !errors.Is(err, errConfig) {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

// third opens a replicator that does not run, on a disk of its own.
func (l *lab) third(alter func(*Config)) *Replicator {
	l.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "c", Incarnation: "c"}}})
	config := l.nodes["a"].config
	config.NodeID = "c"
	config.Incarnation = "c"
	config.Directory = filepath.Join(l.t.TempDir(), "data")
	alter(&config)
	r, err := Open(config)
	l.must(err)
	return r
}

func TestOnlyTheAdmittedDiskReports(t *testing.T) {
	for name, alter := range map[string]func(*Config){
		"admitted": func(*Config) {}, "another disk": func(c *Config) { c.Incarnation = "old" }, "unknown": func(c *Config) { c.NodeID = "d" }, "aside": func(c *Config) { c.Cluster = nil },
	} {
		inLab(t, func(l *lab) {
			l.commit(parcels)
			l.heldBy(parcels, "a", "b")
			c := l.third(alter)
			_, err := c.Blobs().Put(int64(len(parcels)), strings.NewReader(parcels))
			l.must(errors.Join(err, c.Report(l.t.Context())))
			state := l.store.State()
			if holders := state.Holders(state.DataFile(hashOf(parcels))); slices.Contains(holders, "c") != (name == "admitted") {
				t.Errorf("%s: %q", name, holders)
			}
			l.must(c.Report(l.t.Context()))
			if l.store.State() != state {
				t.Errorf("%s: it reports the same again", name)
			}
		})
	}
}

// flaky is a cluster whose first download breaks off after four bytes. If lies is set, it sends wrong content.
type flaky struct {
	Cluster
	asked []string
	lies  bool
}

func (f *flaky) Download(_ context.Context, node string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	offset := request.GetOffset()
	text := parcels
	if f.lies {
		text = strings.ToUpper(text)
	}
	f.asked = append(f.asked, fmt.Sprint(node, offset))
	if len(f.asked) == 1 {
		_ = receive(plain(text[:4]))
		return io.ErrUnexpectedEOF
	}
	return receive(plain(text[offset:]))
}

func TestAnotherHolderContinuesABrokenTransfer(t *testing.T) {
	for _, room := range []int64{1 << 20, 0} { // without room, the file is only passed on
		for _, lies := range []bool{false, true} {
			inLab(t, func(l *lab) {
				l.commit(parcels)
				l.heldBy(parcels, "a", "b")
				l.apply(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "a", Incarnation: "a"}}})
				cluster := &flaky{Cluster: l, lies: lies}
				c := l.third(func(c *Config) {
					c.Cluster = cluster
					c.Room = func() int64 { return room }
				})
				var got strings.Builder
				err := c.Copy(l.t.Context(), &got, l.store.State().DataFile(hashOf(parcels)))
				if lies != errors.Is(err, blobstore.ErrDamaged) || (!lies && (got.String() != parcels || !slices.Equal(cluster.asked, []string{"b0", "a4"}))) {
					t.Errorf("room %d, lies %t: %q from %q, %v", room, lies, &got, cluster.asked, err)
				}
				if said := strings.Join(c.Warnings(), ""); (room == 0 && !strings.Contains(said, "free space")) || (room > 0 && lies && !strings.Contains(said, "from node a")) {
					t.Error(said)
				}
			})
		}
	}
}

func TestEnsureFetchesWhatItCan(t *testing.T) {
	inLab(t, func(l *lab) {
		l.commit(served, parcels)
		l.heldBy(parcels, "a", "b")
		c := l.third(func(*Config) {})
		task := c.Track("prod", 7)
		err := c.Ensure(l.t.Context(), []string{hashOf("unknown"), hashOf(served), hashOf(parcels)}, task)
		if !errors.Is(err, ErrNoHolder) || len(c.Blobs().Hashes()) != 2 || len(c.Warnings()) > 0 {
			t.Errorf("%v; it has %q, and says %q", err, c.Blobs().Hashes(), c.Warnings())
		}
		c.Track("just begun", 8).Advance(fsm.StepImport, 1, 2)
		if reports := c.dueReports(); len(reports) != 1 {
			t.Fatal(reports)
		} else {
			prototest.Equal(t, reports[0], `node_id: "c" incarnation: "c" environment: "prod" operation: 7 step: "transfer" done: 16 total: 16`)
		}
		for _, step := range []struct {
			name string
			done int64
			news bool
		}{{fsm.StepTransfer, 16, false}, {fsm.StepImport, 16, true}, {fsm.StepImport, 17, true}} {
			task.Advance(step.name, step.done, 20)
			if (len(c.dueReports()) > 0) != step.news {
				t.Errorf("%+v", step)
			}
		}
		task.Advance(fsm.StepImport, 20, 20)
		task.End()
		if len(c.dueReports()) > 0 {
			t.Error("a task that ended is reported")
		}
		if c.File(l.t.Context(), hashOf("unknown")) != nil || c.File(l.t.Context(), hashOf(parcels)) == nil {
			t.Error("it hands out a file that nobody has, or not one that it has")
		}
		l.apply(&pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: hashOf(parcels), Reason: "personal"}}})
		if _, err := l.download(c, hashOf(parcels), 0); status.Code(err) != codes.NotFound || c.File(l.t.Context(), hashOf(parcels)) != nil || c.Check(l.t.Context(), []string{hashOf(parcels)}) {
			t.Errorf("a removed file is handed out, or counts as damaged: %v", err)
		}
		l.must(os.WriteFile(c.Blobs().Path(hashOf(served)), []byte("SERVED"), 0o600))
		if _, err := l.download(c, hashOf(served), 0); status.Code(err) != codes.NotFound || !c.Check(l.t.Context(), []string{hashOf(served)}) {
			t.Errorf("a damaged file: %v", err)
		}
	})
}

func TestRetainedFilesAreFetchedApartFromReservedOnes(t *testing.T) {
	inLab(t, func(l *lab) {
		l.commit(parcels)
		l.heldBy(parcels, "a", "b")
		c := l.third(func(*Config) {})
		l.must(c.FetchRetained(l.t.Context()))
		if c.Blobs().Has(hashOf(parcels)) {
			t.Error("it is only reserved")
		}
		encoded, err := versioncodec.Encode([]versioncodec.File{versioncodec.Reference{Path: parcels, SHA256: hashOf(parcels), Size: int64(len(parcels))}.File()})
		l.must(err)
		l.apply(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{UploadId: "u", Digest: versioncodec.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}}})
		l.commit()
		l.must(errors.Join(c.FetchRetained(l.t.Context()), c.prune(0)))
		if !c.Blobs().Has(hashOf(parcels)) {
			t.Error("a retained file is missing")
		}
	})
}

func TestSkippedBytesSpanWrites(t *testing.T) {
	var got strings.Builder
	w := &skipWriter{to: &got, skip: 3}
	for _, part := range []string{"ab", "cd", "ef"} {
		_, _ = io.WriteString(w, part)
	}
	if got.String() != "def" {
		t.Error(got.String())
	}
}

// stalledDownload is a Cluster whose downloads wait until resume is closed, and then deliver content.
type stalledDownload struct {
	Cluster
	content string
	resume  chan struct{}
}

func (s stalledDownload) Download(_ context.Context, _ string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	<-s.resume
	return receive(plain(s.content[request.GetOffset():]))
}

func TestBackupKeepsFilesThatTheStateDropsMeanwhile(t *testing.T) {
	inLab(t, func(l *lab) {
		// A backup has its files in the order of their hashes. The node has only the second, and waits for the first.
		texts := []string{parcels, "roads"}
		slices.SortFunc(texts, func(a, b string) int { return strings.Compare(hashOf(a), hashOf(b)) })
		for _, text := range texts {
			l.commit(text)
			l.heldBy(text, "a", "b")
			l.retain(text)
		}
		holder := stalledDownload{Cluster: l, content: texts[0], resume: make(chan struct{})}
		node := l.third(func(c *Config) {
			c.Cluster = holder
			c.Store = fsm.NewStore(l.store.State())
		})
		second, err := node.Blobs().Put(int64(len(texts[1])), strings.NewReader(texts[1]))
		l.must(err)
		finished := make(chan error)
		go func() { finished <- node.WriteBackup(l.t.Context(), io.Discard, l.store.State()) }()
		synctest.Wait()

		withoutFiles := newLab(l.t).store.State()
		node.config.Store.Replace(withoutFiles)
		l.must(node.Prune())
		if !node.Blobs().Has(second) {
			l.t.Error("a file was deleted before the backup had written it")
		}

		node.config.Store.Replace(l.store.State()) // a download needs a holder
		close(holder.resume)
		l.must(wait.Receive(l.t, finished))
		node.config.Store.Replace(withoutFiles)
		l.must(node.Prune())
		if node.Blobs().Has(second) {
			l.t.Error("the file is not deleted after the backup")
		}
	})
}

// I20: no step waits for a timer after a change that concerns it.
func TestOnlyRelevantEntriesCauseAStep(t *testing.T) {
	inLab(t, func(l *lab) {
		r := l.nodes["a"]
		lease := r.Blobs().Lease()
		defer lease.Release()
		upgrade := func(id string) {
			status := &pb.ObserveNode{NodeId: id, Incarnation: id, Available: true, Format: fsm.FormatVersion}
			l.apply(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: status}})
		}
		for _, test := range []struct {
			name   string
			change func()
			want   bool
		}{
			{"no entry", func() {}, false},
			{"another node", func() { upgrade("b") }, false},
			{"a new file on disk", func() {
				_, err := lease.Put(int64(len(served)), strings.NewReader(served))
				l.must(err)
				upgrade("b")
			}, true},
			{"a reservation", func() {
				l.apply(fsm.ReserveData("prod", "digest", "commit", []versioncodec.Reference{{Path: "p", SHA256: hashOf(parcels), Size: 10}})[0])
			}, true},
			{"this node", func() { upgrade("a") }, true},
		} {
			synctest.Wait()
			before := r.observe()
			test.change()
			if got := r.differs(before, r.observe()); got != test.want {
				l.t.Errorf("%s causes a step: %t", test.name, got)
			}
		}
	})
}
