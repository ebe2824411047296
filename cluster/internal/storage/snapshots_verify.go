package storage

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// verify reads all snapshots before Raft does, and finds the newest intact one. logStart is the index from which the log has
// no gap, or 0 if it is empty.
//
// The node can start if the log continues from that snapshot. With an empty log, no newer snapshot may be damaged.
func (s *checkedSnapshots) verify(logStart uint64, log *slog.Logger) error {
	newest, damaged, err := s.readAll(log)
	if err != nil {
		return err
	}
	s.newest.Store(newest)
	s.bad = map[string]bool{}
	var problems []error
	for id, problem := range damaged {
		s.bad[id] = true
		if !isOlder(id, newest) {
			problems = append(problems, problem)
			continue
		}
		// Deleting a snapshot takes several steps, so a crash can leave such a one.
		log.Warn("deleting a damaged snapshot, which a newer one has replaced", "snapshot", id)
		s.remove(id, log)
	}

	var end uint64
	if newest != nil {
		end = newest.Index
	}
	switch {
	case len(problems) > 0 && (logStart == 0 || logStart > end+1):
		return errors.Join(problems...)
	case logStart > end+1:
		return fmt.Errorf("%w: entry %d is neither in %s nor in a snapshot: %s", failure.ErrDamagedLog, logStart-1, LogFile, JoinAnew)
	}
	for _, problem := range problems {
		log.Error("a snapshot is damaged and not used; this node continues from an older one and its log", "error", problem)
	}
	return nil
}

// readAll returns the newest intact snapshot, which may be nil, and the errors of the damaged ones by their ids.
func (s *checkedSnapshots) readAll(log *slog.Logger) (newest *raft.SnapshotMeta, damaged map[string]error, err error) {
	entries, err := os.ReadDir(filepath.Join(s.directory, SnapshotFolder))
	if err != nil {
		return nil, nil, err
	}
	damaged = map[string]error{}
	for _, entry := range entries {
		id := entry.Name()
		if !entry.IsDir() {
			continue
		}
		if filepath.Ext(id) == ".tmp" { // the process died while it wrote this one
			s.remove(id, log)
			continue
		}
		meta, content, err := s.open(id)
		switch {
		case errors.Is(err, failure.ErrDataDirectory):
			return nil, nil, err
		case errors.Is(err, failure.ErrDamagedSnapshot):
			damaged[id] = err
			continue
		case err != nil:
			damaged[id] = s.snapshotError(id, err)
			continue
		}
		if err := content.Close(); err != nil {
			return nil, nil, err
		}
		if !isOlder(id, newest) {
			newest = meta
		}
	}
	return newest, damaged, nil
}

func (s *checkedSnapshots) remove(id string, log *slog.Logger) {
	if err := os.RemoveAll(filepath.Join(s.directory, SnapshotFolder, id)); err != nil {
		log.Warn("an unusable snapshot cannot be deleted", "error", err)
	}
}

// isOlder reports whether Raft prefers another snapshot to the one with an id. It reads only the id, so it also works for a
// damaged snapshot.
func isOlder(id string, than *raft.SnapshotMeta) bool {
	end, ok := parseSnapshotID(id)
	if !ok || than == nil {
		return false
	}
	return cmp.Or(cmp.Compare(end.term, than.Term), cmp.Compare(end.index, than.Index), cmp.Compare(id, than.ID)) < 0
}

// parseSnapshotID returns the last entry of a snapshot. Raft's ids are term-index-milliseconds.
func parseSnapshotID(id string) (end position, ok bool) {
	_, err := fmt.Sscanf(id, "%d-%d-", &end.term, &end.index)
	return end, err == nil
}
