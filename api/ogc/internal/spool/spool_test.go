package spool

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

const mib = 1 << 20

func newPool(t *testing.T, memory, disk, available int64) *Pool {
	return &Pool{
		Memory: admission.NewQuota(memory), Disk: admission.NewQuota(disk), Directory: filepath.Join(t.TempDir(), "new"),
		Available: func() int64 { return available },
	}
}

func TestWhereAResponseIsHeld(t *testing.T) {
	response := make([]byte, 6*mib+1)
	_, _ = rand.NewChaCha8([32]byte{}).Read(response)
	for name, test := range map[string]struct {
		memory, disk, available int64
		inMemory, held          int
	}{
		"room everywhere":          {100 * mib, 100 * mib, 100 * mib, 4 * mib, len(response)},
		"little memory":            {2 * mib, 100 * mib, 100 * mib, mib, len(response)},
		"the disk's quota is used": {0, 4 * mib, 100 * mib, 0, 2_090_000},
		"the disk is full":         {2 * mib, 100 * mib, mib - 1, mib, mib},
	} {
		pool := newPool(t, test.memory, test.disk, test.available)
		for range 2 { // the second response has the room of the first
			b := pool.NewBuffer("a")
			var got bytes.Buffer
			var failure error
			written := 0
			for part := range slices.Chunk(response, 10_000) {
				n, err := b.Write(part)
				written += n
				failure = err
				if err != nil {
					break
				}
			}
			n, err := b.WriteTo(&got)
			if err != nil || n != b.Len() || written != test.held || b.inMemory != test.inMemory || !bytes.Equal(got.Bytes(), response[:test.held]) ||
				errors.Is(failure, ErrFull) != (test.held < len(response)) {
				t.Errorf("%s: %d bytes written (%v), %d in memory, %d read (%v)", name, written, failure, b.inMemory, n, err)
			}
			if files, _ := os.ReadDir(pool.Directory); len(files) > 0 {
				t.Errorf("%s: a crash would leave %v", name, files)
			}
			b.Close()
		}
	}
}

func TestOrderStaysWhenMemoryBecomesFree(t *testing.T) {
	pool := newPool(t, 2, mib, mib)
	first := pool.NewBuffer("a")
	second := pool.NewBuffer("b")
	defer second.Close()
	_, _ = first.Write([]byte("x"))
	_, _ = second.Write([]byte("1"))
	first.Close()
	_, _ = second.Write([]byte("2"))
	var got bytes.Buffer
	if _, err := second.WriteTo(&got); err != nil || got.String() != "12" {
		t.Errorf("%q, %v", &got, err)
	}
}
