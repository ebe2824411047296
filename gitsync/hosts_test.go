package gitsync

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/gitsync/retryafter"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// Servers have different capabilities. Some refuse clients that request one which they do not have, or that lack one
// which they require.
func TestCapabilitiesOfServers(t *testing.T) {
	for name, prepare := range map[string]func(*gitserver.Server){
		"Git before 2.28": func(s *gitserver.Server) { s.Without([]string{"object-format"}, nil) },
		"no agent":        func(s *gitserver.Server) { s.Without([]string{"agent", "object-format"}, nil) },
		"Azure DevOps":    func(s *gitserver.Server) { s.SpeakVersion0(); s.Without([]string{"agent"}, []string{"multi_ack"}) },
		"without detailed": func(s *gitserver.Server) {
			s.SpeakVersion0()
			s.Without([]string{"multi_ack_detailed"}, []string{"multi_ack"})
		},
		"AWS CodeCommit": func(s *gitserver.Server) {
			s.SpeakVersion0()
			s.Without([]string{"agent", "ofs-delta", "no-progress"}, []string{"multi_ack_detailed"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			prepare(s.http)
			m := s.open(s.httpURL())
			for i := range 3 { // a clone, then fetches that name the commits of the mirror
				want := s.repo.Commit(gitserver.Change{Files: sample(map[string]string{"n": fmt.Sprint(i)})})
				if got := head(t, m); got != want {
					t.Fatalf("Head = %s, want %s", got, want)
				}
				read(t, m, Request{Commit: want})
			}
		})
	}
}

// A rate limit is not mistaken for rejected credentials, and its Retry-After is obeyed.
func TestRateLimits(t *testing.T) {
	s := newSite(t)
	want := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	result := func(status int, header, value string) gitserver.Behaviour {
		return func(w http.ResponseWriter, _ *http.Request, _ http.Handler, _ <-chan struct{}) {
			w.Header().Set("X-RateLimit-Remaining", "0")
			w.Header().Set(header, value)
			http.Error(w, "You have exceeded a secondary rate limit", status)
		}
	}
	soon := time.Now().Add(time.Minute)
	for name, behaviour := range map[string]gitserver.Behaviour{
		"403 of GitHub":   result(http.StatusForbidden, "Retry-After", "60"),
		"limit used up":   result(http.StatusForbidden, "X-RateLimit-Reset", fmt.Sprint(soon.Unix())),
		"429":             result(http.StatusTooManyRequests, "Retry-After", "60"),
		"429 with a date": result(http.StatusTooManyRequests, "Retry-After", soon.UTC().Format(http.TimeFormat)),
		"503":             result(http.StatusServiceUnavailable, "Retry-After", "60"),
	} {
		m := s.open(s.httpURL())
		s.http.Behave(gitserver.Advertise, behaviour)
		before := s.http.Requests(gitserver.Advertise)
		for range 3 {
			if _, err := m.Head(t.Context()); !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), "secondary rate limit") ||
				!strings.Contains(err.Error(), "next attempt is at 20") {
				t.Errorf("%s: %v", name, err)
			}
		}
		if asked := s.http.Requests(gitserver.Advertise) - before; asked != 1 {
			t.Errorf("%s: asked %d times", name, asked)
		}
		s.http.Reset()
		m.retryAfter = retryafter.Tracker{}
		m.retryAfter.Extend(retryafter.Pause{Until: time.Now()})
		if got := head(t, m); got != want {
			t.Errorf("%s, afterwards: %s", name, got)
		}
	}
	// After the server refused a fetch for a minute, it is not polled either.
	m := s.open(s.httpURL(), inChild(t))
	s.http.Behave(gitserver.Fetch, result(http.StatusTooManyRequests, "Retry-After", "60"))
	if _, err := m.Read(t.Context(), Request{Commit: want, Environment: "production"}); !errors.Is(err, ErrUnavailable) {
		t.Error(err)
	}
	if _, err := m.Head(t.Context()); !errors.Is(err, ErrUnavailable) {
		t.Error(err)
	}
	s.http.Behave(gitserver.Advertise, gitserver.Status(http.StatusForbidden))
	if _, err := s.open(s.httpURL()).Head(t.Context()); !errors.Is(err, ErrAuth) {
		t.Errorf("a refusal without a time: %v", err)
	}
}

// Like git, this program uses the user in the address, whether the password is beside it or in the credentials.
func TestUserIsTakenFromTheURL(t *testing.T) {
	s := newSite(t)
	want := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	s.http.RequireLogin("alice", "s3cret")
	address := strings.Replace(s.httpURL(), "http://", "http://alice@", 1)
	m := s.open(address, func(c *Config) { c.Credentials = Credentials{Password: "s3cret"} })
	if got := head(t, m); got != want {
		t.Errorf("Head = %s", got)
	}
	read(t, m, Request{Commit: want})
	m = s.open(s.httpURL(), func(c *Config) { c.Credentials = Credentials{Password: "s3cret"} })
	if _, err := m.Head(t.Context()); !errors.Is(err, ErrAuth) || !strings.Contains(err.Error(), `"git"`) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a user that nobody chose: %v", err)
	}
}

// If an SSH server has only a key of another type than the known one, the error says that the key has changed, and not
// that the network has a problem.
func TestHostKeyOfAnotherType(t *testing.T) {
	s := newSite(t)
	s.repo.Commit(gitserver.Change{Files: sample(nil)})
	server := gitserver.NewSSH(t)
	m := openSSH(t, s, server)
	head(t, m)
	server.ChangeHostKey(t)
	if _, err := m.Head(t.Context()); !errors.Is(err, ErrHostKey) || !strings.Contains(err.Error(), "ecdsa-sha2-nistp256 SHA256:") {
		t.Error(err)
	}
}

// A private certificate authority is trusted if a file names it, by the fetch process too. The file is read each time.
func TestPrivateCAIsTrusted(t *testing.T) {
	s := newSite(t)
	want := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	secured := httptest.NewTLSServer(s.http)
	defer secured.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(file, []byte("x"), 0o600))
	m := s.open(secured.URL+"/config.git", inChild(t), func(c *Config) { c.Credentials.CAFile = file })
	if _, err := m.Head(t.Context()); !errors.Is(err, ErrConfig) {
		t.Errorf("no certificate in it: %v", err)
	}
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secured.Certificate().Raw})
	must(t, os.WriteFile(file, authority, 0o600))
	if got := head(t, m); got != want {
		t.Errorf("Head = %s", got)
	}
	read(t, m, Request{Commit: want})
	if _, err := s.open(secured.URL + "/config.git").Head(t.Context()); !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), "CaFile") {
		t.Errorf("without it: %v", err)
	}
}

// The fetch process uses the proxy that the environment variables name.
func TestProxy(t *testing.T) {
	s := newSite(t)
	want := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	t.Setenv("HTTP_PROXY", s.http.URL) // a proxy gets whole addresses
	read(t, s.open("http://git.invalid/config.git", inChild(t)), Request{Commit: want})
	if s.http.Requests(gitserver.Fetch) != 1 {
		t.Error("the proxy was not asked")
	}
}

// Some servers send deltas whose bases are only in the mirror, although a complete pack was requested. The mirror is then
// cloned again, and every commit can be read.
func TestIncompletePack(t *testing.T) {
	s := newSite(t)
	text := strings.Repeat("a line of a file that is changed a little\n", 200)
	m := s.open(s.httpURL())
	read(t, m, Request{Commit: s.repo.Commit(gitserver.Change{Files: sample(map[string]string{"environments/production/text": text})})})
	before := currentMirror(t, m)
	s.http.Behave(gitserver.Fetch, func(w http.ResponseWriter, r *http.Request, normal http.Handler, _ <-chan struct{}) {
		request, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		request = bytes.Replace(request, []byte("000eofs-delta\n"), []byte("000eofs-delta\n000ethin-pack\n"), 1)
		r.Body = io.NopCloser(bytes.NewReader(request))
		r.ContentLength = int64(len(request))
		normal.ServeHTTP(w, r)
	})
	read(t, m, Request{Commit: s.repo.Commit(gitserver.Change{Files: sample(map[string]string{"environments/production/text": text + "more"})})})
	if currentMirror(t, m) == before {
		t.Error("the pack was complete, or was taken for it")
	}
}

func TestMirrorsShareOneRetryAfter(t *testing.T) {
	s := newSite(t)
	fetched := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	m := s.open(s.httpURL(), inChild(t))
	read(t, m, Request{Commit: fetched})
	next := Request{Commit: s.repo.Commit(gitserver.Change{Files: sample(nil), Message: "Next"}), Environment: "production"}
	s.http.Behave(gitserver.Fetch, func(w http.ResponseWriter, _ *http.Request, _ http.Handler, _ <-chan struct{}) {
		w.Header().Set("Retry-After", "600")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	ctx := retryafter.NewContext(t.Context(), &retryafter.Tracker{})
	if _, err := m.Read(ctx, next); !errors.Is(err, ErrUnavailable) {
		t.Fatal(err)
	}
	requests := func() int {
		return s.http.Requests(gitserver.Advertise) + s.http.Requests(gitserver.List) + s.http.Requests(gitserver.Fetch)
	}
	before := requests()
	for _, mirror := range []*Mirror{m, s.open(s.httpURL())} {
		_, headErr := mirror.Head(ctx)
		_, tagErr := mirror.TaggedCommits(ctx, []string{"v1"})
		_, readErr := mirror.Read(ctx, next)
		for _, err := range []error{headErr, tagErr, readErr} {
			if !errors.Is(err, ErrUnavailable) {
				t.Errorf("during the pause: %v", err)
			}
		}
	}
	if _, err := m.Read(ctx, Request{Commit: fetched, Environment: "production"}); err != nil {
		t.Errorf("a commit that needs no request: %v", err)
	}
	if sent := requests() - before; sent != 0 {
		t.Errorf("%d requests during the pause", sent)
	}
}
