package storage

import (
	"strings"
	"testing"
)

// The sizes follow the log: it grows at its end, snapshots shorten its beginning, and a new leader its end.
func TestSizesOfTheLog(t *testing.T) {
	dir := t.TempDir()
	d := openDisk(t, dir)
	for index := range uint64(10) {
		if err := d.Log.StoreLog(command(index+1, strings.Repeat("x", 1000))); err != nil {
			t.Fatal(err)
		}
	}
	one := d.Uncovered(1)
	if one < 1000 || one > 1100 {
		t.Fatalf("an entry of 1000 bytes counts as %d", one)
	}
	check := func(entries int64) {
		t.Helper()
		if got := d.Uncovered(100); got != entries*one {
			t.Errorf("%d bytes are in the log, not %d", got, entries*one)
		}
		if got := d.Newest(3*one + 1); got != uint64(min(3, entries)) {
			t.Errorf("%d entries fit into the size of three", got)
		}
	}
	check(10)
	takeSnapshot(t, d, 4, 1)
	for _, gone := range [][2]uint64{{1, 4}, {9, 10}} {
		if err := d.Log.DeleteRange(gone[0], gone[1]); err != nil {
			t.Fatal(err)
		}
	}
	check(4)
	if err := d.Log.StoreLog(command(9, strings.Repeat("y", 1000))); err != nil {
		t.Fatal(err)
	}
	check(5)
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	d = openDisk(t, dir)
	defer d.Close()
	check(5)
	if err := d.Log.DeleteRange(5, 9); err != nil {
		t.Fatal(err)
	}
	check(0)
}
