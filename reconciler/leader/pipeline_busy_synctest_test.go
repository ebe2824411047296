package leader

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// slowFeed is a repository whose commits are numbers. Each has one data file, which needs a download.
type slowFeed struct {
	*fakes
	// size is what a download reports. dropped is a commit that the next one replaces.
	size    int64
	dropped string
	fetched sync.Map
}

const (
	gitLatency   = 700 * time.Millisecond
	downloadTime = 1500 * time.Millisecond
)

func (s *slowFeed) Resolve(ctx context.Context) (commit, tag string, err error) {
	commit, tag, err = s.fakes.Resolve(ctx)
	time.Sleep(gitLatency)
	return commit, tag, err
}

func (s *slowFeed) ReadEach(_ context.Context, requests []gitsync.Request, each func(int, *gitsync.Result, error)) {
	for i, request := range requests {
		if _, known := s.fetched.LoadOrStore(request.Commit, true); !known {
			time.Sleep(gitLatency)
		}
		number, _ := strconv.Atoi(request.Commit) // the first commit counts as 0
		fetched := fetchedWith(emptyCatalog+strings.Repeat(" ", number), "")
		fetched.Commit.SHA = request.Commit
		if request.Deployed != "" && request.Deployed == s.dropped {
			fetched.Relation = gitsync.Rewritten
		}
		file := "file" + request.Commit
		if request.Fetch != "" {
			request.Progress.Fetched(0, s.size)
			time.Sleep(downloadTime)
			s.fetched.Store(file, true)
		}
		if _, stored := s.fetched.Load(file); !stored {
			fetched.Deferred = []string{file}
		}
		each(i, fetched, nil)
	}
}

// A commit arrives every two seconds, each before the file of the one before it.
func TestBusyFeedIsDeployed(t *testing.T) {
	for name, test := range map[string]struct {
		feed    *slowFeed
		commits int
		want    string
	}{
		"only the first commit is lost":         {&slowFeed{}, 8, "2 3 4 5 6 7 8"},
		"a single correction replaces":          {&slowFeed{}, 2, "2"},
		"I21 a withdrawn commit never starts":   {&slowFeed{dropped: "5"}, 8, "2 3 4 6 7 8"},
		"I22 no poll waits for a bulk transfer": {&slowFeed{size: 400 << 20}, 3, "3"},
	} {
		t.Run(name, func(t *testing.T) {
			leading(t, func(f *fakes) {
				test.feed.fakes = f
				f.repository = test.feed
			}, func(t *testing.T, f *fakes) {
				synctest.Sleep(10 * time.Second)
				for i := 1; i <= test.commits; i++ {
					f.push(fmt.Sprint(i), "", nil)
					if _, err := f.Propose(t.Context(), 1, &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{}}}); err != nil {
						t.Error(err)
					}
					synctest.Sleep(2 * time.Second)
				}
				synctest.Sleep(10 * time.Second)
				got := ""
				for a := range f.rig.store.State().Activations("prod") {
					got = a.Commit + " " + got
				}
				if want := "c1 " + test.want + " "; got != want {
					t.Errorf("activated %q, want %q", got, want)
				}
			})
		})
	}
}
