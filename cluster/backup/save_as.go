package backup

import (
	"context"
	"errors"
	"io"
	"path/filepath"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
)

// SaveAs saves one backup of a node's state outside the schedule, under this path even if it is incomplete. It deletes no
// other, and leaves Raft its reserve on the disk. write is as Config.Write.
func SaveAs(ctx context.Context, path string, state *fsm.State, write func(context.Context, io.Writer, *fsm.State) error) error {
	if err := removeUnfinished(ctx, path); err != nil {
		return err
	}
	_, err := newSaver(Config{Directory: filepath.Dir(path), Write: write}).write(ctx, filepath.Base(path), state, nil)
	return err
}

// Delete deletes a backup of SaveAs, also an unfinished one. It succeeds if there is none.
func Delete(ctx context.Context, path string) error {
	return errors.Join(removeUnfinished(ctx, path), objectstore.Directory(filepath.Dir(path)).Remove(ctx, filepath.Base(path)))
}

func removeUnfinished(ctx context.Context, path string) error {
	return objectstore.Directory(filepath.Dir(path)).RemoveUnfinished(ctx, func(name string) bool { return name == filepath.Base(path) })
}
