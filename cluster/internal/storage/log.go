package storage

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// checkedLog finds damaged entries. raft-boltdb has no checksums, so a flipped
// bit would be applied and replicated without notice. A failed write ends the
// node. It also measures the writes, each of which has an fsync.
type checkedLog struct {
	raft.LogStore
	failStop *failStop
	sizes    sizes
	// last is the last entry, or nil after it was deleted.
	last    atomic.Pointer[position]
	writes  atomic.Uint64
	written atomic.Int64 // nanoseconds, of all writes
	timer   writeTimer
}

// Seal returns the log entry of a command with its checksum, which travels and is
// stored with it.
func Seal(data []byte) raft.Log {
	sum := sha256.Sum256(data)
	return raft.Log{Data: data, Extensions: sum[:]}
}

// Intact reports whether a command still fits its checksum. Other entries have none.
func Intact(log *raft.Log) bool {
	if log.Type != raft.LogCommand {
		return true
	}
	sum := sha256.Sum256(log.Data)
	return bytes.Equal(sum[:], log.Extensions)
}

// checksumSize is the size of the checksum that an entry on disk has at the end
// of its extensions. It covers the whole entry. The checksum of Seal covers
// only the data of a command.
const checksumSize = 4

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

func entryChecksum(log *raft.Log, extensions []byte) []byte {
	head := binary.BigEndian.AppendUint64(nil, log.Index)
	head = binary.BigEndian.AppendUint64(head, log.Term)
	head = append(head, byte(log.Type))
	head = binary.BigEndian.AppendUint64(head, uint64(len(log.Data)))
	sum := crc32.Update(0, castagnoli(), head)
	sum = crc32.Update(sum, castagnoli(), log.Data)
	return binary.BigEndian.AppendUint32(nil, crc32.Update(sum, castagnoli(), extensions))
}

// onDisk returns an entry with its checksum, as it is stored.
func onDisk(log *raft.Log) *raft.Log {
	stored := *log
	stored.Extensions = slices.Concat(log.Extensions, entryChecksum(log, log.Extensions))
	return &stored
}

// fromDisk removes the checksum from a stored entry, and reports whether the
// entry is undamaged. Entries of older builds have no checksum and are not
// checked.
func fromDisk(log *raft.Log) bool {
	own := 0
	if log.Type == raft.LogCommand {
		own = sha256.Size
	}
	if len(log.Extensions) == own {
		return Intact(log)
	}
	end := len(log.Extensions) - checksumSize
	if end != own || !bytes.Equal(entryChecksum(log, log.Extensions[:end]), log.Extensions[end:]) {
		return false
	}
	log.Extensions = log.Extensions[:end]
	if end == 0 {
		log.Extensions = nil
	}
	return Intact(log)
}

// GetLog refuses a damaged entry, so that it is neither applied nor replicated:
// the node ends.
func (l *checkedLog) GetLog(index uint64, log *raft.Log) error {
	err := l.read(index, log)
	if errors.Is(err, failure.ErrDamagedLog) {
		return l.failStop.fail(err)
	}
	return err
}

func (l *checkedLog) read(index uint64, log *raft.Log) error {
	err := l.LogStore.GetLog(index, log)
	switch {
	case errors.Is(err, raft.ErrLogNotFound):
		return err
	case err != nil:
		return fmt.Errorf("%w (%w)", corruptEntryError(index), err)
	case log.Index != index || !fromDisk(log):
		return corruptEntryError(index)
	}
	return nil
}

// StoreLogs adds the checksums, and times the write.
func (l *checkedLog) StoreLogs(logs []*raft.Log) error {
	stored := make([]*raft.Log, len(logs))
	for i, log := range logs {
		stored[i] = onDisk(log)
	}
	start := time.Now()
	err := l.write(func() error { return l.LogStore.StoreLogs(stored) })
	l.writes.Add(1)
	l.written.Add(int64(time.Since(start)))
	if err != nil || len(logs) == 0 {
		return err
	}
	l.sizes.add(logs...)
	last := logs[len(logs)-1]
	l.last.Store(&position{last.Index, last.Term})
	return nil
}

func (l *checkedLog) write(do func() error) error {
	return l.failStop.write(LogFile, l.timer.timed(do))
}

// StoreLog is StoreLogs of one entry.
func (l *checkedLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// DeleteRange deletes entries that a snapshot covers, or that the leader does not have.
func (l *checkedLog) DeleteRange(first, last uint64) error {
	err := l.write(func() error { return l.LogStore.DeleteRange(first, last) })
	if err != nil {
		return err
	}
	l.sizes.remove(first, last)
	if end := l.last.Load(); end != nil && first <= end.index && end.index <= last {
		l.last.CompareAndSwap(end, nil) // a compaction runs beside the writes of new entries
	}
	return nil
}

// verify reads the whole log before raft does. Raft would panic at damage, and verify can tell the operator what to do. It
// returns the index from which the log has no gap, or 0 if it is empty.
func (l *checkedLog) verify() (start uint64, err error) {
	first, err := l.FirstIndex()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", failure.ErrDamagedLog, err)
	}
	last, err := l.LastIndex()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", failure.ErrDamagedLog, err)
	}
	if first == 0 && last == 0 {
		return 0, nil
	}
	// The two indexes are keys of the file, which have no checksum. A flipped bit could make the loop below endless.
	var entry raft.Log
	for _, index := range []uint64{first, last} {
		if err := l.read(index, &entry); err != nil {
			return 0, corruptEntryError(index)
		}
	}
	l.last.Store(&position{entry.Index, entry.Term})

	start = first
	for index := first; index <= last; index++ {
		var entry raft.Log
		err := l.read(index, &entry)
		if errors.Is(err, raft.ErrLogNotFound) { // an older build left a gap when it installed a snapshot
			start = index + 1
			continue
		}
		if err != nil {
			return 0, err
		}
		l.sizes.add(&entry)
	}
	return start, nil
}

func corruptEntryError(index uint64) error {
	return fmt.Errorf("%w: %s: entry %d does not match its checksum: %s", failure.ErrDamagedLog, LogFile, index, JoinAnew)
}
