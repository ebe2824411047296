package gitsync

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// listSelector takes the patterns of data files from the environment's file "list".
type listSelector struct{}

const productionList = "environments/production/list"

func (listSelector) Select(environment string, files []File) Selection {
	s := Selection{Configuration: []string{"environments/" + environment + "/list"}}
	for _, file := range files {
		s.Data = strings.Fields(string(file.Content))
	}
	return s
}

type memoryStore struct {
	puts []string
	// links counts those of the puts that were not copied.
	links int
	err   error
}

func (s *memoryStore) Link(_, path string) {
	content, _ := os.ReadFile(path) // if that fails, the hash is missing
	s.puts = append(s.puts, string(content))
	s.links++
}

func sum(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

func (s *memoryStore) Has(hash string) bool {
	return slices.ContainsFunc(s.puts, func(content string) bool { return sum(content) == hash })
}

func (s *memoryStore) Put(_ int64, from io.Reader) (string, error) {
	if s.err != nil {
		return "", s.err
	}
	content, err := io.ReadAll(from)
	if err == nil {
		s.puts = append(s.puts, string(content))
	}
	return sum(string(content)), err
}

func dataRequest(commit string, store DataStore) Request {
	return Request{Commit: commit, Environment: "production", Selector: listSelector{}, Store: store}
}

func TestOnlyNamedDataFilesAreRead(t *testing.T) {
	large := strings.Repeat("x", 3*chunkBytes)
	named := map[string]string{
		"top.csv": large, "trails/a/b/aux: 1.csv": "1", "environments/production/own.csv": large + "2", "environments/common/data/c.csv": "", "star/*.shp": "3",
	}
	texts := map[string]string{
		productionList: "**/*.csv star/*.shp environments/staging/secret.csv", "environments/staging/secret.csv": "secret", "star/other.shp": "4",
		"environments/common/data/unnamed.json": large + large, "trails/readme": lfsPointer, "trails/._a.csv": "5",
	}
	want := []File{{Path: productionList, Content: []byte(texts[productionList])}}
	for path, content := range named {
		texts[path] = content
		want = append(want, File{Path: path, SHA256: sum(content), Size: int64(len(content))})
	}
	slices.SortFunc(want, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	s := newSite(t)
	work := t.TempDir()
	commit := s.repo.Commit(gitserver.Change{Files: below("gis/maps/", texts)})
	gitserver.Git(t, work, "clone", "-q", s.repo.Dir, ".")
	limits := Limits{MaxFileBytes: 100, MaxBundleBytes: 100, MaxDataFileBytes: int64(len(large) + 1)}
	configure := func(c *Config) {
		c.Limits = limits
		c.Directory = "gis/maps"
	}
	for name, read := range map[string]func(DataStore) (*Result, error){
		"here": func(d DataStore) (*Result, error) {
			return s.open(s.fileURL(), configure).Read(t.Context(), dataRequest(commit, d))
		},
		"child": func(d DataStore) (*Result, error) {
			return s.open(s.httpURL(), configure, inChild(t)).Read(t.Context(), dataRequest(commit, d))
		},
		"revision": func(d DataStore) (*Result, error) {
			return readLocal(t.Context(), work+"/gis/maps", dataRequest("HEAD", d), limits)
		},
		"disk": func(d DataStore) (*Result, error) {
			return readLocal(t.Context(), work+"/gis/maps", dataRequest("", d), limits)
		},
	} {
		store := &memoryStore{}
		got, err := read(store)
		must(t, err)
		if diff := cmp.Diff(want, got.Files); diff != "" || len(store.puts) != len(named) || !slices.Contains(got.Unread, "trails/readme") {
			t.Errorf("%s: %d files stored, unread %v\n%s", name, len(store.puts), got.Unread, diff)
		}
	}
}

func below(folder string, texts map[string]string) map[string]gitserver.File {
	files := map[string]gitserver.File{}
	for path, content := range texts {
		files[folder+path] = gitserver.File{Content: content}
	}
	return files
}

func TestRefusedDataFiles(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		path   string
		file   gitserver.File
		limits Limits
		want   string
	}{
		{"a/x", gitserver.File{Content: "12345"}, Limits{MaxDataFileBytes: 4}, "4 B (GitOps.Limits.MaxDataFileBytes)"},
		{"a/x", gitserver.File{Content: "12345"}, Limits{MaxFileBytes: 4}, "4 B (GitOps.Limits.MaxDataFileBytes)"},
		{"a/x", gitserver.File{Content: "12345"}, Limits{MaxHistoryBytes: 4}, "MaxHistoryBytes"},
		{"a/x", gitserver.File{}, Limits{MaxFiles: 1}, "MaxFiles"},
		{"a/x", gitserver.File{Content: lfsPointer + "v1"}, Limits{}, "git lfs untrack"},
		{"a/x", gitserver.File{Mode: "120000", Content: "y"}, Limits{}, "symbolic link"},
		{"a", gitserver.File{Mode: "160000", SHA: shaA}, Limits{}, "submodule"},
		{"a/x\u202e", gitserver.File{}, Limits{}, "invisible character"},
	} {
		commit := s.repo.Commit(gitserver.Change{Files: map[string]gitserver.File{productionList: {Content: "a/*"}, c.path: c.file}})
		_, err := s.open(s.fileURL(), func(config *Config) { config.Limits = c.limits }).Read(t.Context(), dataRequest(commit, &memoryStore{}))
		if !errors.Is(err, ErrRejectedTree) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
	}
}

// A file is read once while the store has it. Damage never reaches the store, and a full store spoils no other result.
func TestDataFilesOnTheirWayToTheStore(t *testing.T) {
	for _, where := range []func(*Config){func(*Config) {}, inChild(t)} {
		s := newSite(t)
		store := &memoryStore{}
		commit := func(b string) string {
			return s.repo.Commit(gitserver.Change{Files: sample(map[string]string{productionList: "a b", "a": "same", "b": b})})
		}
		m := s.open(s.fileURL(), where)
		first := commit("one")
		m.ReadEach(t.Context(), []Request{dataRequest(first, &memoryStore{err: syscall.ENOSPC}), dataRequest(first, store)}, func(i int, _ *Result, err error) {
			if want := []error{ErrStorage, nil}[i]; !errors.Is(err, want) {
				t.Errorf("request %d: %v", i, err)
			}
		})
		second := commit("two")
		read(t, m, dataRequest(second, store))
		if !slices.Equal(store.puts, []string{"same", "one", "two"}) {
			t.Errorf("stored: %v", store.puts)
		}
		loose := func(content string) string {
			name := gitserver.Name("blob", int64(len(content)), strings.NewReader(content))
			return filepath.Join(s.repo.Dir, "objects", name[:2], name[2:])
		}
		must(t, os.Rename(loose("one"), loose("two")))
		store.puts = nil
		if _, err := m.Read(t.Context(), dataRequest(second, store)); !errors.Is(err, ErrDamaged) || !slices.Equal(store.puts, []string{"same"}) {
			t.Errorf("%v, stored: %v", err, store.puts)
		}
	}
}

// I17: a configuration that is missing in its folder does not look empty, and the one at the root does not stand in.
func TestMissingDirectory(t *testing.T) {
	s := newSite(t)
	commit := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	_, err := s.open(s.fileURL(), func(c *Config) { c.Directory = "gis" }).Read(t.Context(), dataRequest(commit, nil))
	if !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), `no folder "gis"`) {
		t.Error(err)
	}
}
