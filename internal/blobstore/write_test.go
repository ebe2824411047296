package blobstore

import (
	"errors"
	"io"
	"math"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// countingDisk counts the syncs of files and directories. Its writes fail with failure.
type countingDisk struct {
	durable.Disk
	syncs   int
	failure error
}

type countedFile struct {
	durable.File
	disk *countingDisk
}

func (d *countingDisk) OpenFile(name string, flag int, mode os.FileMode) (durable.File, error) {
	file, err := d.Disk.OpenFile(name, flag, mode)
	return countedFile{file, d}, err
}

func (f countedFile) Sync() error {
	f.disk.syncs++
	return nil
}

func (f countedFile) Write(p []byte) (int, error) {
	if f.disk.failure != nil {
		return 0, f.disk.failure
	}
	return f.File.Write(p)
}

func sends(text string) func(io.Writer, int64) error {
	return func(w io.Writer, offset int64) error {
		_, err := io.Copy(w, io.LimitReader(strings.NewReader(text[offset:]), math.MaxInt64))
		return err
	}
}

func TestLargeFileIsSyncedInPartsAndItsNameOnce(t *testing.T) {
	disk := &countingDisk{}
	s := open(t, Config{Files: disk})
	text := strings.Repeat("x", syncEvery+1<<20)
	must(t, s.Receive(hashOf(text), int64(len(text)), sends(text)))
	if disk.syncs != 2 {
		t.Errorf("%d syncs of the file", disk.syncs)
	}
	must(t, errors.Join(s.Sync(), s.Sync()))
	if disk.syncs != 3 {
		t.Errorf("%d syncs with those of its name", disk.syncs)
	}
}

func TestWhatIsNotReceived(t *testing.T) {
	for name, test := range map[string]struct {
		hash, sent    string
		failure, want error
	}{
		"a path":          {"../" + hashOf("roads")[3:], "roads", nil, ErrDamaged},
		"a short name":    {"ab", "roads", nil, ErrDamaged},
		"more than said":  {hashOf("roads and rivers"), "roads and rivers", nil, ErrDamaged},
		"on a full disk":  {hashOf("roads"), "roads", syscall.ENOSPC, ErrNoRoom},
		"a wrong content": {hashOf("roads"), "toads", nil, ErrDamaged},
	} {
		s := open(t, Config{Files: &countingDisk{failure: test.failure}})
		asked := 0
		err := s.Receive(test.hash, 5, func(w io.Writer, offset int64) error {
			asked++
			return sends(test.sent)(w, offset)
		})
		onDisk(t, s)
		if !errors.Is(err, test.want) || asked > 1 || asked > 0 != (len(test.hash) == 64 && name != "a path") {
			t.Errorf("%s: asked %d times, %v", name, asked, err)
		}
	}
}

func TestPartThatIsTooLongIsReplaced(t *testing.T) {
	s := open(t, Config{})
	must(t, os.WriteFile(s.partialPath(hashOf("roads")), []byte("roads and more"), 0o600))
	must(t, s.Receive(hashOf("roads"), 5, sends("roads")))
	onDisk(t, s, "roads")
}

func TestFileOfAnOperatorCountsWhenItIsComplete(t *testing.T) {
	s := open(t, Config{Size: func(string) int64 { return 5 }})
	hash := hashOf("roads")
	for _, text := range []string{"ro", "roads"} {
		must(t, os.WriteFile(s.Path(hash), []byte(text), 0o600))
		if err := s.Verify(hash); (err == nil) != (text == "roads") || s.Has(hash) != (err == nil) {
			t.Errorf("%q: %v", text, err)
		}
		onDisk(t, s, text)
		must(t, s.Prune(func(string) bool { return false }))
		onDisk(t, s)
	}
}
