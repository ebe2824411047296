package console

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/api/admin"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// openingBuilder lets a test open the data sources of deployments.
type openingBuilder struct {
	*builder
	opened map[string][]string
}

func (b openingBuilder) OpenedSources(deployment string) []string { return b.opened[deployment] }

// A preview is reused until a data source is opened for it, it is the least recently used of too many, or nobody asks for it.
func TestPreviewCacheAgainstModel(t *testing.T) {
	type cached struct {
		*preview
		askedAt time.Time
	}
	seed.Run(t, 5, func(t *testing.T, random *rand.Rand) {
		synctest.Test(t, func(t *testing.T) {
			b := openingBuilder{newBuilder(t), map[string][]string{}}
			h := &Handler{config: Config{Preview: b, Logger: slog.New(slog.DiscardHandler)}}
			defer h.Close()
			var model []cached // the least recently used first
			var built []*preview
			for step := range 40 {
				synctest.Sleep(seed.Pick(random, 0, 0, previewAge/2, previewAge/2-1))
				model = slices.DeleteFunc(model, func(c cached) bool { return time.Since(c.askedAt) >= previewAge })
				id := fmt.Sprint("production-", random.IntN(previews+1))
				outdated := random.IntN(6) == 0
				if outdated {
					b.opened[id] = []string{fmt.Sprint("source", step)}
				}
				got, err := h.open(t.Context(), id, "")
				if err != nil {
					t.Fatal(err)
				}
				isAsked := func(c cached) bool { return c.deployment == id }
				if reused := slices.Contains(built, got); got.deployment != id || reused != (!outdated && slices.ContainsFunc(model, isAsked)) {
					t.Fatalf("step %d: the preview of %s is that of %s, reused: %t", step, id, got.deployment, reused)
				}
				built = append(built, got)
				model = append(slices.DeleteFunc(model, isAsked), cached{got, time.Now()})
				model = model[max(0, len(model)-previews):]
				for _, p := range built {
					_, release, live := p.Current("")
					if live {
						release()
					}
					if live != slices.ContainsFunc(model, func(c cached) bool { return c.preview == p }) {
						t.Fatalf("step %d: exactly the most recently used previews stay: %s stays: %t", step, p.deployment, live)
					}
				}
			}
		})
	})
}

// countingConn answers GetStatus with the number of the call as the id of a server.
type countingConn struct {
	grpc.ClientConnInterface
	calls int
	err   error
}

func (c *countingConn) Invoke(_ context.Context, _ string, _, reply any, _ ...grpc.CallOption) error {
	c.calls++
	reply.(*pb.GetStatusResponse).Servers = []*pb.Server{{Id: fmt.Sprint("call-", c.calls)}}
	return c.err
}

// What a status shows depends on the roles of the caller, so only people with the same roles share one.
func TestStatusCacheIsByRolesAndExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := &countingConn{}
		h := &Handler{config: Config{Conn: conn, Logger: slog.New(slog.DiscardHandler)}}
		expect := func(what, environment string, role admin.Role, call int) {
			t.Helper()
			got := h.status(t.Context(), admin.Identity{Name: what, Roles: map[string]admin.Role{environment: role}})
			if !strings.Contains(string(got), fmt.Sprintf(`"call-%d"`, call)) {
				t.Errorf("%s: %s, want call %d", what, got, call)
			}
		}
		expect("the first person", "production", admin.Viewer, 1)
		expect("another role", "production", admin.Approver, 2)
		expect("another environment", "staging", admin.Viewer, 3)
		time.Sleep(statusAge - 1)
		expect("the same roles", "production", admin.Viewer, 1)
		time.Sleep(time.Nanosecond)
		conn.err = context.DeadlineExceeded
		expect("a failure shows the last status", "production", admin.Viewer, 1)
		conn.err = nil
		expect("a failure is not cached", "production", admin.Viewer, 5)
	})
}
