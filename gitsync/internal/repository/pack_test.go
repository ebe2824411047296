package repository

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// packsOfGit returns packs that git made, with their indexes. They have chains of deltas that name their bases by
// offset and by hash.
func packsOfGit(t testing.TB) map[string]string {
	t.Helper()
	dir := t.TempDir()
	gitserver.Git(t, dir, "init", "-q", "-b", "main")
	random := rand.New(rand.NewPCG(1, 2))
	var text []byte
	for range 40_000 {
		text = append(text, byte(random.IntN(256)))
	}
	for i := range 25 {
		copy(text[random.IntN(30_000):], fmt.Sprintf("change %d", i))
		text = append(text, byte(i))
		must(t, os.WriteFile(filepath.Join(dir, "data"), text, 0o600))
		must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint("file", i)), []byte(strings.Repeat("line\n", i)), 0o600))
		gitserver.Git(t, dir, "add", "-A")
		gitserver.Git(t, dir, "commit", "-q", "-m", fmt.Sprint("commit ", i))
	}
	found := map[string]string{}
	for name, options := range map[string][]string{
		"by place": {"--delta-base-offset", "--depth=50"}, "by name": {"--depth=50"}, "whole": {"--depth=0"},
	} {
		out := filepath.Join(t.TempDir(), "pack")
		gitserver.Git(t, dir, append(append([]string{"pack-objects", "-q", "--all", "--no-reuse-delta", "--window=30"}, options...), out)...)
		packs, err := filepath.Glob(out + "-*.pack")
		if err != nil || len(packs) != 1 {
			t.Fatal(packs, err)
		}
		found[name] = strings.TrimSuffix(packs[0], ".pack")
	}
	return found
}

// The index of a pack is byte for byte the one that git makes.
func TestIndexIsThatOfGit(t *testing.T) {
	for name, stem := range packsOfGit(t) {
		pack, err := os.ReadFile(stem + ".pack")
		must(t, err)
		want, err := os.ReadFile(stem + ".idx")
		must(t, err)
		dir := t.TempDir()
		must(t, writePack(t.Context(), dir, bytes.NewReader(pack), withMemory(1<<20)))
		got, err := os.ReadFile(filepath.Join(dir, filepath.Base(stem)+".idx"))
		must(t, err)
		if !bytes.Equal(got, want) {
			t.Errorf("%s: the index differs from git's", name)
		}
		stored, err := os.ReadFile(filepath.Join(dir, filepath.Base(stem)+".pack"))
		must(t, err)
		if !bytes.Equal(stored, pack) {
			t.Errorf("%s: the pack was stored otherwise", name)
		}
	}
}

// A pack is not stored if it is damaged anywhere, cut off, or followed by other data.
func TestDamagedPacksAreNotStored(t *testing.T) {
	for name, stem := range packsOfGit(t) {
		pack, err := os.ReadFile(stem + ".pack")
		must(t, err)
		check := func(what string, data []byte) {
			t.Helper()
			dir := t.TempDir()
			must(t, os.MkdirAll(filepath.Join(dir, "objects", "pack"), 0o700))
			err := StorePack(t.Context(), dir, bytes.NewReader(data), withMemory(1<<20))
			if left := entries(t, filepath.Join(dir, "objects", "pack")); !errors.Is(err, failure.ErrGarbage) || len(left) != 0 {
				t.Errorf("%s, %s: %v, left is %v", name, what, err, left)
			}
		}
		for at := 0; at < len(pack); at += 1 + len(pack)/13 {
			damaged := bytes.Clone(pack)
			damaged[at] ^= 0x41
			check(fmt.Sprint("byte ", at), damaged)
			check(fmt.Sprint("cut at ", at), pack[:at])
		}
		check("more", append(bytes.Clone(pack), "more"...))
	}
}

// The bases of deltas are kept in memory up to a limit. Beyond it they are in files that are deleted right after they
// were made.
func TestScratchIsBounded(t *testing.T) {
	s := scratch{dir: t.TempDir()}
	small, err := s.reserve(maxScratchMemory)
	must(t, err)
	large, err := s.reserve(4)
	must(t, err)
	if small.file != nil || large.file == nil || len(entries(t, s.dir)) != 0 {
		t.Errorf("%v, %v, left is %v", small.file, large.file, entries(t, s.dir))
	}
	if _, err := large.Write([]byte("12345")); err == nil {
		t.Error("more was written than there is room for")
	}
	_, err = large.Write([]byte("1234"))
	must(t, err)
	var got [2]byte
	if _, err := large.at.ReadAt(got[:], 1); err != nil || string(got[:]) != "23" {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := s.reserve(maxScratchFiles); !errors.Is(err, failure.ErrTransferSize) {
		t.Errorf("%v", err)
	}
	for _, k := range []*scratchFile{small, large, large, nil} {
		k.release()
	}
	if s.memory != 0 || s.files != 0 {
		t.Errorf("%d bytes in memory and %d in files are left", s.memory, s.files)
	}
}

// FuzzIndexPack checks that any bytes lead to an index or an error, and never to a crash.
func FuzzIndexPack(f *testing.F) {
	for _, stem := range packsOfGit(f) {
		pack, err := os.ReadFile(stem + ".pack")
		if err != nil {
			f.Fatal(err)
		}
		f.Add(pack[:len(pack)/8])
	}
	f.Add([]byte("PACK\x00\x00\x00\x02\xff\xff\xff\xff"))
	f.Add([]byte("PACK\x00\x00\x00\x02\x00\x00\x00\x00\x02\x9d\x08\x82;\xd8\xa8\xea\xb5\x10\xadj\xc7\\\x82<\xfd>\xd3\x1e"))
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := os.CreateTemp(dir, "pack")
		if err != nil {
			t.Fatal(err)
		}
		defer os.RemoveAll(file.Name())
		defer file.Close()
		objects, _, err := indexPack(t.Context(), io.TeeReader(bytes.NewReader(data), file), file, withMemory(1<<20))
		for _, object := range objects {
			if err == nil && object.name == plumbing.ZeroHash {
				t.Errorf("an object without a name at %d", object.location.offset())
			}
		}
	})
}

// FuzzDelta checks that any bytes, applied as a delta, lead to a result of the claimed size or to an error.
func FuzzDelta(f *testing.F) {
	f.Add([]byte("base text"), []byte("\x09\x0d\x90\x09\x04more"))
	f.Add([]byte("base text"), []byte("\x09\x09\xb0\x09\x00"))
	f.Add([]byte("b"), []byte("\x01\xff\xff\xff\xff\xff\xff\xff\xff\x7f"))
	f.Fuzz(func(t *testing.T, from, script []byte) {
		base := &scratchFile{at: bytes.NewReader(from), size: int64(len(from))}
		p, err := newDelta(bytes.NewReader(script), base, make([]byte, 512))
		if err != nil {
			return
		}
		var out bytes.Buffer
		if err := p.apply(&out, t.Context().Err); err == nil && int64(out.Len()) != p.size {
			t.Errorf("%d bytes instead of %d", out.Len(), p.size)
		}
	})
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func entries(t *testing.T, dir string) []os.DirEntry {
	t.Helper()
	found, err := os.ReadDir(dir)
	must(t, err)
	return found
}

// A pack of more than 2 GiB has offsets that take two places in the index. An object that is stored twice is listed once.
func TestIndexOfALargePack(t *testing.T) {
	var objects []packedObject
	for i := range 3000 {
		name := plumbing.ComputeHash(plumbing.BlobObject, fmt.Append(nil, i))
		objects = append(objects, packedObject{name: name, location: packKindAndOffset(plumbing.BlobObject, int64(i)<<21)})
	}
	want := append(slices.Clone(objects), objects[0])
	file := filepath.Join(t.TempDir(), "idx")
	var index bytes.Buffer
	must(t, writeIndex(&index, slices.Clone(want), plumbing.ZeroHash))
	must(t, os.WriteFile(file, index.Bytes(), 0o600))
	found, err := openIndex(file)
	must(t, err)
	defer found.close()
	if found.fanout[255] != 3000 {
		t.Errorf("%d objects", found.fanout[255])
	}
	for _, object := range want {
		if at, ok, err := found.find(object.name); err != nil || !ok || at != object.location.offset() {
			t.Fatalf("%s is at %d (%v, %v), want %d", object.name, at, ok, err, object.location.offset())
		}
	}
	if _, ok, err := found.find(plumbing.NewHash(strings.Repeat("7", 40))); ok || err != nil {
		t.Errorf("an object that is not there: %v, %v", ok, err)
	}
	for _, size := range []int{0, 100, index.Len() - 4, index.Len() / 2} {
		must(t, os.WriteFile(file, index.Bytes()[:size], 0o600))
		if _, err := openIndex(file); !errors.Is(err, errIndex) {
			t.Errorf("cut off at %d: %v", size, err)
		}
	}
}

// The number of objects that a history may have depends on the memory that the operator allows, and the error says so.
func TestObjectsOfAPackAreLimited(t *testing.T) {
	pack, err := os.ReadFile(packsOfGit(t)["whole"] + ".pack")
	must(t, err)
	count := int64(binary.BigEndian.Uint32(pack[8:]))
	must(t, writePack(t.Context(), t.TempDir(), bytes.NewReader(pack), withMemory(count*objectMemory)))
	err = writePack(t.Context(), t.TempDir(), bytes.NewReader(pack), withMemory(count*objectMemory-1))
	if !errors.Is(err, failure.ErrTransferSize) || !strings.Contains(err.Error(), "FetchMemoryBytes") {
		t.Error(err)
	}
}

func withMemory(bytes int64) PackLimits {
	return PackLimits{Memory: bytes, Disk: 1 << 30, Unpacked: 1 << 30}
}
