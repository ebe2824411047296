package cluster

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestBackupOfALaterFormatIsCheckedByItsChecksum(t *testing.T) {
	file := []byte("HONUASNP\x00\x00\x00\x63 whatever format 99 holds")
	sum := sha256.Sum256(file)
	file = append(file, sum[:]...)
	if err := checkSnapshot(bytes.NewReader(file)); err != nil {
		t.Error(err)
	}
	if err := checkSnapshot(bytes.NewReader(file[:len(file)-1])); !errors.Is(err, fsm.ErrSnapshotDamaged) {
		t.Errorf("one that is cut off: %v", err)
	}
}
