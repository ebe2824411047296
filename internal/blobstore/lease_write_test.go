package blobstore

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
)

func TestLeaseWriteStoresContentOfUnknownSize(t *testing.T) {
	const room = 4 << 20
	s := open(t, Config{Room: func() int64 { return room }})
	lease := s.Lease()
	defer lease.Release()
	write := func(size int, result error) (string, int64, error) {
		return lease.Write(func(w io.Writer) error {
			_, err := io.WriteString(w, strings.Repeat("x", size))
			return errors.Join(err, result)
		})
	}
	broken := errors.New("the connection broke")
	for range 5 { // the room that a failed write has reserved is free again
		if _, _, err := write(room/2, broken); !errors.Is(err, broken) {
			t.Fatalf("a failed write returns %v", err)
		}
	}
	if _, _, err := write(2*room, nil); err == nil {
		t.Error("a file was written beyond the room")
	}
	if left, _ := os.ReadDir(s.config.Directory + "-partial"); len(left)+len(s.Hashes()) > 0 {
		t.Errorf("failed writes left %v and %v", left, s.Hashes())
	}
	hash, size, err := write(3, nil)
	must(t, err)
	must(t, s.Prune(func(string) bool { return false }))
	if hash != hashOf("xxx") || size != 3 || s.Verify(hash) != nil {
		t.Errorf("the leased file is %s with %d bytes: %v", hash, size, s.Verify(hash))
	}
}
