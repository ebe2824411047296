package dataset

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"sync"
)

// maxVerified limits the files that a process remembers.
const maxVerified = 64

// verifiedFiles compares files with their SHA-256. Each sheet or table of a file is an import of its own, so it remembers
// the CRC of a sound file, which notices an edit or a damaged disk at a tenth of the cost. The zero value is ready for
// concurrent use.
type verifiedFiles struct {
	mu       sync.Mutex
	bySHA256 map[string]fingerprint
}

type fingerprint struct {
	size int64
	crc  uint32
}

// verify fails unless a file has the hash `want`, and returns its size.
func (v *verifiedFiles) verify(file io.ReaderAt, want string) (int64, error) {
	if known, found := v.lookup(want); found {
		now, err := fingerprintOf(file, io.Discard)
		if err != nil || now == known {
			return now.size, err
		}
	}
	sum := sha256.New()
	now, err := fingerprintOf(file, sum)
	if err != nil {
		return 0, err
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != want {
		return 0, fmt.Errorf("the file on this node's disk was changed: its SHA-256 is %s", got)
	}
	v.remember(want, now)
	return now.size, nil
}

// fingerprintOf reads a whole file, and passes its content on.
func fingerprintOf(file io.ReaderAt, to io.Writer) (fingerprint, error) {
	crc := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	size, err := io.Copy(io.MultiWriter(crc, to), io.NewSectionReader(file, 0, math.MaxInt64))
	return fingerprint{size: size, crc: crc.Sum32()}, err
}

func (v *verifiedFiles) lookup(hash string) (known fingerprint, found bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	known, found = v.bySHA256[hash]
	return known, found
}

func (v *verifiedFiles) remember(hash string, f fingerprint) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.bySHA256 == nil || len(v.bySHA256) >= maxVerified {
		v.bySHA256 = map[string]fingerprint{}
	}
	v.bySHA256[hash] = f
}
