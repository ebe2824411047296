package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// checkAccess finds secrets that the node cannot read. Root can read them all, so it asks as the node's user, who is the
// owner of the data directory.
func (d *doctor) checkAccess(ctx context.Context) {
	data := nearestExisting(d.config.Cluster.DataDirectory)
	for _, file := range d.config.SecretFiles() {
		reported := slices.ContainsFunc(d.problems, func(f Finding) bool { return strings.HasPrefix(file.Key, f.Key) })
		if reported {
			continue
		}
		if _, err := os.ReadFile(file.Path); err != nil {
			d.weak(file.Key, "cannot be read: %v", err)
			continue
		}
		owner, err := readAsOwnerOf(ctx, data, file.Path)
		switch {
		case errors.Is(err, fs.ErrPermission):
			d.wrong(file.Key, "the node's user %s cannot read %s; run: chown %[1]s %[2]s, and check the directories above it",
				owner, shell.QuoteIfNeeded(file.Path))
		case err != nil:
			d.weak(file.Key, "could not check that the node's user can read %s: %v; run this command as that user", file.Path, err)
		}
	}
}
