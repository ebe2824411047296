package replicator

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// exportWith returns 6 KB of rows, and a given row in the middle and at the end. Its delta is a copy and a compressed segment.
func exportWith(row string) string {
	random := rand.New(rand.NewPCG(1, 2))
	var text strings.Builder
	for i := range 200 {
		fmt.Fprintf(&text, "parcel %03d,%020d\n", i, random.Uint64())
		if i%100 == 99 {
			fmt.Fprintln(&text, row)
		}
	}
	return text.String()
}

// wire is a Cluster that passes on the responses of node a at once, and records the transfers.
type wire struct {
	*lab
	// requests has "delta", "compressed" or "plain" for each request, and whether it resumed a download.
	requests []string
	bytes    int
	// before is called before the nth response is passed on, from 1. Its error breaks the connection.
	before    func(n int, response *pb.FetchBlobResponse) error
	responses int
	// old makes the holder ignore the fields that 0.11 lacks.
	old bool
}

func (w *wire) Download(_ context.Context, _ string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	kind := "plain"
	if request.GetBaseSha256() != "" {
		kind = "delta"
	} else if request.GetAcceptZstd() {
		kind = "compressed"
	}
	if request.GetOffset() > 0 {
		kind += " resumed"
	}
	w.requests = append(w.requests, kind)
	if w.old {
		request = encoding{}.request(request.GetSha256(), request.GetOffset())
	}
	return w.nodes["a"].Send(request, func(response *pb.FetchBlobResponse) error {
		w.responses++
		if w.before != nil {
			if err := w.before(w.responses, response); err != nil {
				return err
			}
		}
		w.bytes += len(response.GetData())
		return receive(response)
	})
}

// reserveVersions adds versions of one path to the reservation, one entry after the other. Only node a has them.
func (l *lab) reserveVersions(contents ...string) {
	l.full.Store(true)
	lease := l.nodes["a"].Blobs().Lease()
	defer lease.Release()
	var files []versioncodec.Reference
	for _, content := range contents {
		hash, err := lease.Put(int64(len(content)), strings.NewReader(content))
		l.must(err)
		files = append(files, versioncodec.Reference{Path: "export.csv", SHA256: hash, Size: int64(len(content))})
		l.apply(fsm.ReserveData("prod", "digest", "commit", files)[0])
	}
	l.heldBy(contents[len(contents)-1], "a")
}

// withFiles returns a third node that has some files.
func (l *lab) withFiles(cluster Cluster, contents ...string) *Replicator {
	node := l.third(func(c *Config) { c.Cluster = cluster })
	for _, content := range contents {
		_, err := node.Blobs().Put(int64(len(content)), strings.NewReader(content))
		l.must(err)
	}
	return node
}

func TestNewVersionIsRebuiltFromTheOldOne(t *testing.T) {
	inLab(t, func(l *lab) {
		old := exportWith("old")
		next := exportWith("new")
		l.reserveVersions(old, next)
		link := &wire{lab: l}
		node := l.withFiles(link)
		l.must(node.Ensure(l.t.Context(), []string{hashOf(old)}, nil))
		if !slices.Equal(link.requests, []string{"compressed"}) || 2*link.bytes > len(old) {
			l.t.Errorf("the first version: %q, %d of %d bytes", link.requests, link.bytes, len(old))
		}

		*link = wire{lab: l}
		task := node.Track("prod", 7)
		time.Sleep(progressInterval)
		l.must(node.Ensure(l.t.Context(), []string{hashOf(next)}, task))
		if !slices.Equal(link.requests, []string{"delta"}) || link.bytes > 100 {
			l.t.Errorf("the second version: %q, %d bytes", link.requests, link.bytes)
		}
		if reports := node.dueReports(); len(reports) != 1 || reports[0].GetDone() != int64(len(next)) {
			l.t.Errorf("progress does not count the %d bytes of the result: %v", len(next), reports)
		}
	})
}

// I20 and I30: one call of Ensure gets the file in spite of the trouble, and leaves no temporary file.
func TestTroubleWithADeltaDoesNotFailTheTransfer(t *testing.T) {
	old := exportWith("old")
	next := exportWith("new")
	basePath := func(r *Replicator) string { return r.Blobs().Path(hashOf(old)) }
	damage := func(r *Replicator) error { return os.WriteFile(basePath(r), []byte(strings.ToUpper(old)), 0o600) }
	type scene struct {
		*lab
		receiver *Replicator
		response *pb.FetchBlobResponse
	}
	for name, test := range map[string]struct {
		// trouble happens before the second response, which is the compressed one.
		trouble func(scene) error
		want    []string
	}{
		"damaged base": {func(s scene) error { return damage(s.receiver) }, []string{"delta", "plain resumed"}},
		"deleted base": {func(s scene) error { return os.Remove(basePath(s.receiver)) }, []string{"delta", "plain resumed"}},
		"erased base": {func(s scene) error {
			s.apply(fsm.ReserveData("prod", "digest", "commit", []versioncodec.Reference{{Path: "export.csv", SHA256: hashOf(next), Size: int64(len(next))}})[0])
			s.apply(&pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: hashOf(old), Reason: "personal"}}})
			return s.receiver.Blobs().Erase()
		}, []string{"delta", "plain resumed"}},
		"malformed frame": {func(s scene) error {
			s.response.Data = []byte("no frame")
			return nil
		}, []string{"delta", "plain resumed"}},
		"wrong content": {func(s scene) error {
			s.response.Zstd = false
			s.response.Data = make([]byte, len(next)-strings.Index(next, "new"))
			return nil
		}, []string{"delta", "plain"}},
	} {
		inLab(t, func(l *lab) {
			l.reserveVersions(old, next)
			link := &wire{lab: l}
			node := l.withFiles(link, old)
			link.before = func(n int, response *pb.FetchBlobResponse) error {
				if n == 2 {
					l.must(test.trouble(scene{l, node, response}))
				}
				return nil
			}
			err := node.Ensure(l.t.Context(), []string{hashOf(next)}, nil)
			got, _ := os.ReadFile(node.Blobs().Path(hashOf(next)))
			left, _ := filepath.Glob(node.config.Directory + "-partial/*")
			if err != nil || string(got) != next || len(left) > 0 || !slices.Equal(link.requests, test.want) {
				l.t.Errorf("%s: %v, %d bytes after %q, and %q are left", name, err, len(got), link.requests, left)
			}
		})
	}
}

func TestInterruptedDeltaResumes(t *testing.T) {
	old := exportWith("old")
	next := exportWith("new")
	for cause, want := range map[error]string{errConnectionLost: "delta resumed", errStalled: "plain resumed"} {
		inLab(t, func(l *lab) {
			l.reserveVersions(old, next)
			link := &wire{lab: l, before: func(n int, _ *pb.FetchBlobResponse) error { return map[int]error{2: cause}[n] }}
			node := l.withFiles(link, old)
			first := node.Ensure(l.t.Context(), []string{hashOf(next)}, nil)
			l.must(node.Ensure(l.t.Context(), []string{hashOf(next)}, nil))
			if first == nil || !slices.Equal(link.requests, []string{"delta", want}) {
				l.t.Errorf("%v: %q", first, link.requests)
			}
		})
	}
}

func TestHolderWithoutTheBaseSendsTheFileAtOnce(t *testing.T) {
	old := exportWith("old")
	next := exportWith("new")
	for _, earlierRelease := range []bool{true, false} {
		inLab(t, func(l *lab) {
			l.reserveVersions(old, next)
			l.must(os.Remove(l.nodes["a"].Blobs().Path(hashOf(old))))
			link := &wire{lab: l, old: earlierRelease}
			l.must(l.withFiles(link, old).Ensure(l.t.Context(), []string{hashOf(next)}, nil))
			if len(link.requests) != 1 || (link.bytes == len(next)) != earlierRelease {
				l.t.Errorf("from an earlier release: %t; %d bytes after %q", earlierRelease, link.bytes, link.requests)
			}
		})
	}
}

// I22: a transfer holds nothing for which another one, such as that of a rollback, would wait.
func TestBlockedDeltaDelaysNoOtherTransfer(t *testing.T) {
	inLab(t, func(l *lab) {
		old := exportWith("old")
		slow := exportWith("slow")
		urgent := exportWith("urgent")
		l.reserveVersions(old, slow, urgent)
		link := &wire{lab: l}
		node := l.withFiles(link, old)
		link.before = func(n int, _ *pb.FetchBlobResponse) error {
			if n != 2 {
				return nil
			}
			return node.Fetch(l.t.Context(), []string{hashOf(urgent)}, nil) // both nodes are in the middle of the first delta
		}
		begun := time.Now()
		l.must(node.Ensure(l.t.Context(), []string{hashOf(slow)}, nil))
		if time.Since(begun) > 0 || !node.Blobs().Has(hashOf(urgent)) || !slices.Equal(link.requests, []string{"delta", "delta"}) {
			l.t.Errorf("%q after %v", link.requests, time.Since(begun))
		}
	})
}

func TestBaseIsTheServedOrElseTheNearestVersion(t *testing.T) {
	inLab(t, func(l *lab) {
		first := exportWith("1")
		second := exportWith("2")
		third := exportWith("3")
		fourth := exportWith("4")
		l.reserveVersions(first, second, third, fourth)
		state := l.store.State()
		node := l.withFiles(l, first, second)
		wanted := *state.DataFile(hashOf(fourth))
		moved := wanted
		small := wanted
		moved.Path = "moved.csv"
		small.Size = minDeltaBytes - 1
		for name, test := range map[string]struct {
			file   fsm.DataFile
			served map[string]string
			want   string
		}{
			"nearest on disk":      {wanted, nil, hashOf(second)},
			"served":               {wanted, map[string]string{"export.csv": hashOf(first)}, hashOf(first)},
			"served, but lost":     {wanted, map[string]string{"export.csv": hashOf(third)}, hashOf(second)},
			"served after a move":  {moved, map[string]string{"moved.csv": hashOf(first)}, hashOf(first)},
			"first of its path":    {moved, nil, ""},
			"too small for a base": {small, nil, ""},
		} {
			node.config.ServedPaths = func() map[string]string { return test.served }
			if got := node.newBaseFinder(state).find(&test.file); got != test.want {
				l.t.Errorf("%s: got %.7q, want %.7q", name, got, test.want)
			}
		}
	})
}
