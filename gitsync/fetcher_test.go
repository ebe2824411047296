package gitsync

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

const nightlyBytes = 300 << 10

// nightly commits a data file that cannot be compressed, and returns the commit and the content.
func (s *site) nightly(night byte) (commit, content string) {
	data := make([]byte, nightlyBytes)
	_, _ = rand.NewChaCha8([32]byte{night}).Read(data)
	return s.repo.Commit(gitserver.Change{Files: sample(map[string]string{productionList: "export", "export": string(data)})}), string(data)
}

func (s *site) allowFilters() {
	gitserver.Git(s.t, s.repo.Dir, "config", "uploadpack.allowFilter", "true")
	gitserver.Git(s.t, s.repo.Dir, "config", "uploadpack.allowAnySHA1InWant", "true")
}

// eachServer runs a test with both transports and both versions of the protocol.
func eachServer(t *testing.T, test func(t *testing.T, s *site, url string, login func(*Config))) {
	t.Helper()
	for _, name := range []string{"http 2", "http 0", "ssh 2", "ssh 0"} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			ssh := gitserver.NewSSH(t)
			if strings.HasSuffix(name, "0") {
				s.http.SpeakVersion0()
				ssh.SpeakVersion0()
			}
			url := s.httpURL()
			if strings.HasPrefix(name, "ssh") {
				url = "ssh://git@" + ssh.Address + s.repo.Dir
			}
			test(t, s, url, func(c *Config) {
				c.Credentials = Credentials{SSHKeyFile: ssh.KeyFile, SSHKnownHostsFile: ssh.KnownHosts}
			})
		})
	}
}

func readsContent(t *testing.T, m *Mirror, commit, content string) {
	t.Helper()
	store := &memoryStore{}
	read(t, m, dataRequest(commit, store))
	if !store.Has(sum(content)) {
		t.Fatal("another content was read")
	}
}

func mirrorSize(m *Mirror) int64 { return (&mirrorDir{dir: m.config.MirrorDir}).size() }

// Azure DevOps serves partial clones, but announces only allow-tip-sha1-in-want.
func TestPartialCloneFromAzureDevOps(t *testing.T) {
	s := newSite(t)
	s.allowFilters()
	s.http.SpeakVersion0()
	s.http.Without([]string{"allow-reachable-sha1-in-want"}, nil)
	s.nightly(1)
	s.nightly(2)
	last, content := s.nightly(3)
	m := s.open(s.httpURL())
	readsContent(t, m, last, content)
	if mirrorSize(m) > 2*nightlyBytes {
		t.Errorf("%d bytes were fetched", mirrorSize(m))
	}
}

func TestOldContentsAreNotFetched(t *testing.T) {
	eachServer(t, func(t *testing.T, s *site, url string, login func(*Config)) {
		s.allowFilters()
		first, old := s.nightly(1)
		s.nightly(2)
		last, content := s.nightly(3)
		m := s.open(url, login)
		readsContent(t, m, last, content)
		if mirrorSize(m) > 2*nightlyBytes {
			t.Errorf("%d bytes were fetched", mirrorSize(m))
		}
		readsContent(t, m, first, old)
	})
}

// A server that is asked for large files together compares each with the others, and is silent for longer than FetchTimeout.
func TestDataFilesAreFetchedApart(t *testing.T) {
	for count, want := range map[int]int{1: 1, 3: 3, 3 * dataRequests: dataRequests} {
		s := newSite(t)
		s.allowFilters()
		requests := map[int]int{}
		for _, count := range []int{0, count} {
			files := map[string]string{productionList: "export/*"}
			for i := range count {
				files[fmt.Sprint("export/", i)] = fmt.Sprint("file ", i)
			}
			before := s.http.Requests(gitserver.Fetch)
			store := &memoryStore{}
			read(t, s.open(s.httpURL()), dataRequest(s.repo.Commit(gitserver.Change{Files: sample(files)}), store))
			requests[count] = s.http.Requests(gitserver.Fetch) - before
			if count > 0 && !store.Has(sum(fmt.Sprint("file ", count-1))) {
				t.Errorf("the last of %d files is missing", count)
			}
		}
		if got := requests[count] - requests[0]; got != want {
			t.Errorf("%d files took %d requests, want %d", count, got, want)
		}
	}
}

func TestMirrorDoesNotGrowWithEachVersion(t *testing.T) {
	for _, filters := range []bool{false, true} {
		s := newSite(t)
		if filters {
			s.allowFilters()
		}
		m := s.open(s.httpURL())
		first, old := s.nightly(0)
		readsContent(t, m, first, old)
		clone := currentMirror(t, m)
		for night := range byte(4) {
			commit, content := s.nightly(night + 1)
			readsContent(t, m, commit, content)
			if mirrorSize(m) > 2*nightlyBytes || currentMirror(t, m) != clone {
				t.Fatalf("filters %v, night %d: %d bytes in %s, first in %s", filters, night, mirrorSize(m), currentMirror(t, m), clone)
			}
		}
		readsContent(t, m, first, old) // a pruned file is fetched again
	}
}

func TestServerThatOnlyClaimsFilters(t *testing.T) {
	for _, refuse := range []func(s *site){
		func(s *site) { gitserver.Git(t, s.repo.Dir, "config", "uploadpackfilter.blob:none.allow", "false") },
		func(s *site) {
			commit := s.repo.Head("main")
			s.http.Behave(gitserver.Fetch, func(w http.ResponseWriter, r *http.Request, normal http.Handler, closing <-chan struct{}) {
				body, _ := io.ReadAll(r.Body)
				r.Body = io.NopCloser(bytes.NewReader(body))
				if bytes.Contains(body, []byte(commit)) {
					normal.ServeHTTP(w, r)
					return
				}
				gitserver.Body(gitserver.Line("ERR upload-pack: not our ref"))(w, r, normal, closing)
			})
		},
	} {
		s := newSite(t)
		s.allowFilters()
		commit, content := s.nightly(1)
		refuse(s)
		readsContent(t, s.open(s.httpURL()), commit, content)
	}
}

func TestLimitsOfAFetchNameTheirSettings(t *testing.T) {
	s := newSite(t)
	s.repo.Commit(gitserver.Change{Files: map[string]gitserver.File{"zeros": {SHA: s.repo.Zeros(4 * mib)}}})
	commit, _ := s.nightly(1)
	for setting, limits := range map[string]Limits{"MaxMirrorBytes": {MaxMirrorBytes: nightlyBytes}, "MaxHistoryBytes": {MaxHistoryBytes: mib}} {
		m := s.open(s.httpURL(), func(c *Config) { c.Limits = limits })
		if _, err := m.Read(t.Context(), dataRequest(commit, nil)); !errors.Is(err, ErrTransferSize) || !strings.Contains(err.Error(), setting) || mirrorSize(m) != 0 {
			t.Errorf("%s: %v, %d bytes are left", setting, err, mirrorSize(m))
		}
	}
}

// A full mirror makes room for a clone that fits alone.
func TestFullMirrorIsReplaced(t *testing.T) {
	s := newSite(t)
	m := s.open(s.httpURL(), func(c *Config) { c.Limits.MaxMirrorBytes = nightlyBytes * 3 / 2 })
	for night := range byte(2) {
		commit, content := s.nightly(night)
		readsContent(t, m, commit, content)
		s.repo.DeleteBranch("main")
	}
}

// progressCounter counts how often a job says that it gets on.
type progressCounter struct {
	caller
	count int
}

func (p *progressCounter) progress(int64) { p.count++ }

func TestUnpackingIsProgress(t *testing.T) {
	s := newSite(t)
	s.repo.Commit(gitserver.Change{Files: map[string]gitserver.File{"zeros": {SHA: s.repo.Zeros(4*mib + mib/2)}}})
	requests := []Request{{Commit: s.repo.Commit(gitserver.Change{Files: sample(nil)}), Environment: "production"}}
	m := s.open(s.httpURL())
	login, err := m.login()
	must(t, err)
	to := &progressCounter{requests: requests, results: func(_ int, _ *Result, err error) { must(t, err) }}
	must(t, newJob(m.config, login, requests).run(t.Context(), to, func(mirrorEvent) {}))
	if to.count != 4 {
		t.Errorf("progress was reported %d times", to.count)
	}
}
