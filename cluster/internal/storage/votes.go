package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"runtime"
	"slices"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
)

// checkedVotes keeps a node's term and votes with a checksum: with a flipped bit
// in them it could vote twice in one term (I15).
type checkedVotes struct {
	raft.StableStore
	failStop *failStop
	timer    *writeTimer
}

// numberSize is the size of a number on disk, without its checksum.
const numberSize = 8

// textMark begins a text that has a checksum; no candidate's address does.
var textMark = [...]byte{0, 0}

func valueChecksum(key, value []byte) []byte {
	return binary.BigEndian.AppendUint32(nil, crc32.Checksum(slices.Concat(key, []byte{0}, value), castagnoli()))
}

// SetUint64 writes a number.
func (v *checkedVotes) SetUint64(key []byte, number uint64) error {
	value := binary.BigEndian.AppendUint64(nil, number)
	return v.put(key, append(value, valueChecksum(key, value)...))
}

// Set writes a text.
func (v *checkedVotes) Set(key, value []byte) error {
	return v.put(key, slices.Concat(textMark[:], value, valueChecksum(key, value)))
}

// put skips a value that is stored already, such as the term when a candidate becomes a follower. What it reads is
// durable: opening the file commits a transaction, and after a failed write nothing counts as stored.
func (v *checkedVotes) put(key, content []byte) error {
	if stored, err := v.StableStore.Get(key); err == nil && bytes.Equal(stored, content) && v.failStop.failure() == nil {
		return nil
	}
	err := v.failStop.write(LogFile, v.timer.timed(func() error { return v.StableStore.Set(key, content) }))
	if err != nil && v.failStop.left.Load() {
		// Raft panics if it cannot store its term, but the process must keep serving. So only Raft's main loop exits, and the
		// candidate gets no response.
		runtime.Goexit()
	}
	return err
}

// GetUint64 reads a number. A number of an older build has no checksum and is not checked.
func (v *checkedVotes) GetUint64(key []byte) (uint64, error) {
	content, err := v.StableStore.Get(key)
	if err != nil {
		return 0, err
	}
	value := content
	sum := []byte(nil)
	if len(content) > numberSize {
		value = content[:numberSize]
		sum = content[numberSize:]
	}
	if len(value) != numberSize || (len(sum) > 0 && !bytes.Equal(sum, valueChecksum(key, value))) {
		return 0, v.corruptValueError(key)
	}
	return binary.BigEndian.Uint64(value), nil
}

// Get reads a string. Older builds wrote no checksum, so a value with only printable characters is not checked.
func (v *checkedVotes) Get(key []byte) ([]byte, error) {
	content, err := v.StableStore.Get(key)
	if err != nil {
		return nil, err
	}
	if !bytes.ContainsFunc(content, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return content, nil
	}
	rest, marked := bytes.CutPrefix(content, textMark[:])
	end := len(rest) - checksumSize
	if !marked || end < 0 || !bytes.Equal(rest[end:], valueChecksum(key, rest[:end])) {
		return nil, v.corruptValueError(key)
	}
	return rest[:end], nil
}

// verify reads all numbers and texts before raft does.
func (v *checkedVotes) verify() error {
	for _, key := range votes {
		var err error
		if key == candidateKey {
			_, err = v.Get([]byte(key))
		} else {
			_, err = v.GetUint64([]byte(key))
		}
		if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return err
		}
	}
	return nil
}

func (v *checkedVotes) corruptValueError(key []byte) error {
	return v.failStop.fail(fmt.Errorf("%w: %s: %s does not match its checksum: %s", failure.ErrDamagedLog, LogFile, key, JoinAnew))
}

// withVoteFailpoints returns the store as it is. In builds for the chaos tests it puts windows around the vote.
func withVoteFailpoints(store raft.StableStore) raft.StableStore {
	if failpoint.Enabled {
		return voteFailpoints{store}
	}
	return store
}

// voteFailpoints are windows around what a node stores of its vote.
type voteFailpoints struct{ raft.StableStore }

// Set stores a value.
func (v voteFailpoints) Set(key, value []byte) error {
	if string(key) != candidateKey { // the last thing that raft stores before it responds
		return v.StableStore.Set(key, value)
	}
	failpoint.Reach(failpoint.BeforeVote)
	err := v.StableStore.Set(key, value)
	failpoint.Reach(failpoint.AfterVote)
	return err
}
