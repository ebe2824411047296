package blobstore

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func hashOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, config Config) *Store {
	t.Helper()
	if config.Directory == "" {
		config.Directory = filepath.Join(t.TempDir(), "data")
	}
	s, err := Open(config)
	must(t, err)
	return s
}

func put(t *testing.T, s *Store, text string) string {
	t.Helper()
	hash, err := s.Put(int64(len(text)), strings.NewReader(text+"and what follows in the pipe"))
	if err != nil || hash != hashOf(text) {
		t.Fatalf("%q is stored as %s: %v", text, hash, err)
	}
	return hash
}

// onDisk fails unless both directories together have exactly these contents.
func onDisk(t *testing.T, s *Store, want ...string) {
	t.Helper()
	paths, err := filepath.Glob(s.config.Directory + "*/*")
	must(t, err)
	var got []string
	for _, path := range paths {
		content, err := os.ReadFile(path)
		must(t, err)
		got = append(got, string(content))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the disk has %q, want %q", got, want)
	}
}

// receive asks for a text, and is sent another one. It returns the offsets that were asked for.
func receive(s *Store, want, sent string) (offsets []int64, err error) {
	err = s.Receive(hashOf(want), int64(len(want)), func(w io.Writer, offset int64) error {
		offsets = append(offsets, offset)
		_, err := io.WriteString(w, sent[offset:])
		return err
	})
	return offsets, err
}

func TestDownloadContinuesInAnotherProcess(t *testing.T) {
	for first, want := range map[string][]int64{"parc": {4}, "pa\x00\x00": {4, 0}} {
		s := open(t, Config{})
		if _, err := receive(s, "parcels", first); !errors.Is(err, io.ErrUnexpectedEOF) || s.Has(hashOf("parcels")) {
			t.Fatalf("half a file: %v", err)
		}
		s = open(t, s.config)
		if offsets, err := receive(s, "parcels", "parcels"); err != nil || !slices.Equal(offsets, want) {
			t.Errorf("after %q it asks from %v: %v", first, offsets, err)
		}
		must(t, s.Verify(hashOf("parcels")))
		onDisk(t, s, "parcels")
	}
}

func TestWrongContentIsNotKept(t *testing.T) {
	s := open(t, Config{})
	for _, sent := range []string{"parcelz", "parcels and more"} {
		if _, err := receive(s, "parcels", sent); !errors.Is(err, ErrDamaged) {
			t.Errorf("%q: %v", sent, err)
		}
	}
	if _, err := s.Put(8, strings.NewReader("parcels")); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a short file: %v", err)
	}
	onDisk(t, s)
}

func TestDamageIsFoundAlsoBeforeTheOffset(t *testing.T) {
	s := open(t, Config{})
	good := put(t, s, "roads")
	bad := put(t, s, "wells")
	must(t, os.WriteFile(s.Path(bad), []byte("bells"), 0o600))
	var rest strings.Builder
	if err := s.Copy(&rest, good, 2); err != nil || rest.String() != "ads" {
		t.Errorf("%q, %v", &rest, err)
	}
	reader, closed := io.Pipe()
	must(t, reader.Close())
	if err := s.Copy(closed, good, 0); !errors.Is(err, io.ErrClosedPipe) || errors.Is(err, ErrDamaged) {
		t.Errorf("a writer that fails: %v", err)
	}
	if err := s.Copy(io.Discard, bad, 2); !errors.Is(err, ErrDamaged) || s.Has(bad) {
		t.Errorf("a damaged file: %v", err)
	}
	onDisk(t, s, "roads")
	must(t, os.WriteFile(s.Path(good), []byte("toads"), 0o600))
	if open(t, s.config).Lease().Has(good) {
		t.Error("the next process trusts a file that it has not read")
	}
}

func TestWritesShareTheRoom(t *testing.T) {
	s := open(t, Config{Room: func() int64 { return 9 }})
	must(t, s.Receive(hashOf("roads"), 5, func(w io.Writer, _ int64) error {
		if _, err := receive(s, "roads", "roads"); !errors.Is(err, ErrBusy) {
			t.Errorf("the same file: %v", err)
		}
		if _, err := receive(s, "wells", "wells"); !errors.Is(err, ErrNoRoom) {
			t.Errorf("one byte too much: %v", err)
		}
		put(t, s, "dams")
		_, err := io.WriteString(w, "roads")
		return err
	}))
	put(t, s, "railways!")
	onDisk(t, s, "dams", "railways!", "roads")
}

func TestPruneAndErase(t *testing.T) {
	banned := map[string]bool{}
	s := open(t, Config{Banned: func(hash string) bool { return banned[hash] }})
	wanted := put(t, s, "wanted")
	one := s.Lease()
	two := s.Lease()
	put(t, s, "old")
	one.Add(put(t, s, "leased"))
	two.Add(hashOf("leased"))
	two.Add(put(t, s, "people"))
	_, _ = receive(s, "patients", "pat")
	banned[hashOf("people")] = true
	banned[hashOf("patients")] = true
	if _, err := s.Open(hashOf("people")); !errors.Is(err, ErrBanned) {
		t.Errorf("a banned file is opened: %v", err)
	}
	must(t, s.Erase())
	put(t, s, "people")
	if _, err := receive(s, "patients", "pat"); !errors.Is(err, ErrBanned) {
		t.Errorf("a banned file is received: %v", err)
	}
	onDisk(t, s, "leased", "old", "wanted")
	one.Release()
	must(t, s.Prune(func(hash string) bool { return hash == wanted }))
	onDisk(t, s, "leased", "wanted")
	two.Release()
	must(t, s.Prune(func(hash string) bool { return hash == wanted }))
	onDisk(t, s, "wanted")
}

// Registry.DataDirectory may be the same folder.
func TestOtherFilesAreNeitherDeletedNorHandedOut(t *testing.T) {
	s := open(t, Config{})
	must(t, os.WriteFile(s.Path("cities.geojson.new"), []byte("cities"), 0o600))
	must(t, os.WriteFile(s.partialPath(".put.123.new"), []byte("left by a crash"), 0o600))
	s = open(t, s.config)
	must(t, s.Prune(func(string) bool { return false }))
	if _, err := s.Open("cities.geojson.new"); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	onDisk(t, s, "cities")
}

func TestUnreadableFileStaysUntilNobodyWantsIt(t *testing.T) {
	s := open(t, Config{})
	hash := hashOf("roads")
	must(t, os.Mkdir(s.Path(hash), 0o700)) // it can be opened, and not read
	if err := s.Verify(hash); !errors.Is(err, ErrDamaged) || s.Has(hash) {
		t.Error(err)
	}
	for _, wanted := range []bool{true, false} {
		must(t, s.Prune(func(string) bool { return wanted }))
		if _, err := os.Stat(s.Path(hash)); (err == nil) != wanted {
			t.Errorf("wanted %t: %v", wanted, err)
		}
	}
}
