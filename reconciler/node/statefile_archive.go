package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// replace replaces a state file. If the old file has a history that nothing else has, it is kept under another name.
func (v *views) replace(ctx context.Context, path string, content []byte) error {
	if err := v.archiveForeign(ctx, path); err != nil {
		return err
	}
	return v.node.files.Replace(path, content)
}

// archiveForeign renames a state file with a history that the cluster does not know, before the file is replaced. It may
// be from a Honua.Server that ran here before, or a backup that somebody copied back. The new name does not end in
// .json, so that scripts which read all state files see each environment once.
func (v *views) archiveForeign(ctx context.Context, path string) error {
	found, err := v.node.files.ReadFile(path)
	// A file that this user may not read can still be renamed, and may belong to the old server. After any other error
	// there is nothing to keep, and writing the new file reports the problem.
	if unreadable := errors.Is(err, fs.ErrPermission); !unreadable && (err != nil || !foreign(v.node.config.Store.State(), found)) {
		return nil //nolint:nilerr // nothing to archive; the write will report any error
	}
	kept, err := v.freeName(path, found)
	if err != nil || kept == "" {
		return err
	}
	if err := errors.Join(v.node.files.Rename(path, kept), v.node.files.SyncDirectory(filepath.Dir(path))); err != nil {
		return fmt.Errorf("it holds a history that this cluster does not know, and cannot be archived: %w", err)
	}
	if len(found) > 0 && !json.Valid(charset.DecodeUnchecked(found)) {
		v.node.config.Logger.WarnContext(ctx, msgGarbled, "file", path, "kept_as", kept)
		return nil
	}
	v.node.config.Logger.WarnContext(ctx, msgArchived, "file", path, "kept_as", kept, "command", "honua environment import "+kept)
	return nil
}

// freeName returns an unused name for the old file. It is empty if a file with the same content was kept already,
// because a program may copy the same file here again and again.
func (v *views) freeName(path string, content []byte) (string, error) {
	for i := 1; ; i++ {
		name := fmt.Sprintf("%s.kept-%d", path, i)
		there, err := v.node.files.ReadFile(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return name, nil
		case err != nil && !errors.Is(err, fs.ErrPermission):
			return "", err
		case err == nil && content != nil && bytes.Equal(there, content):
			return "", nil
		}
	}
}

// foreign reports whether this program did not write a state file, or whether the cluster knows none of its
// deployments. A node's own file has at least one known deployment, unless the node was away until all were forgotten.
func foreign(state *fsm.State, content []byte) bool {
	var file stateFile
	if err := json.Unmarshal(content, &file); err != nil {
		return len(bytes.TrimSpace(content)) > 0
	}
	named := file.History
	for _, d := range []*deploymentFile{file.CurrentDeployment, file.LastSuccessfulDeployment} {
		if d != nil {
			named = append(named, *d)
		}
	}
	for _, d := range named {
		if state.Deployment(d.ID) != nil {
			return false
		}
	}
	return len(named) > 0
}
