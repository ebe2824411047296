package storage

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
)

func TestSpoolLeavesNoFile(t *testing.T) {
	directory := t.TempDir()
	leftover := filepath.Join(directory, spoolPrefix+"1")
	if err := os.WriteFile(leftover, []byte("erased since"), 0o600); err != nil {
		t.Fatal(err)
	}
	d := openDisk(t, directory)
	defer d.Close()

	spooled, err := d.Spool(strings.NewReader("snapshot, and the next request"), 8)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(spooled); string(got) != "snapshot" || errors.Join(err, spooled.Close()) != nil {
		t.Errorf("got %q, %v", got, err)
	}
	for _, broken := range []io.Reader{strings.NewReader("short"), iotest.ErrReader(os.ErrDeadlineExceeded)} {
		if _, err := d.Spool(broken, 8); err == nil || d.Failure() != nil {
			t.Errorf("a broken transfer returns %v, and the disk %v", err, d.Failure())
		}
	}
	if left, err := filepath.Glob(filepath.Join(directory, spoolPrefix+"*")); len(left) > 0 || err != nil {
		t.Errorf("%v are left: %v", left, err)
	}
}

func TestSpoolNeedsNoMemoryForTheSnapshot(t *testing.T) {
	const size = 32 << 20
	d := openDisk(t, t.TempDir())
	defer d.Close()
	content := io.MultiReader(bytes.NewReader(make([]byte, size))) // like a connection, it can only be read in parts
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	spooled, err := d.Spool(content, size)
	runtime.ReadMemStats(&after)
	if err != nil {
		t.Fatal(err)
	}
	defer spooled.Close()
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > size/10 {
		t.Errorf("%d bytes were allocated for a snapshot of %d", allocated, size)
	}
}
