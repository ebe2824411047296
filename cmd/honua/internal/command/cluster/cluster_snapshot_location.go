package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/cluster/backup"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/network/objectstore/s3config"
)

// s3Help ends the help of the commands that accept s3:// URLs.
const s3Help = `For s3://, the keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, from AWS_PROFILE, or from the machine's role.
AWS_REGION names the region, and AWS_ENDPOINT_URL another store than AWS.`

// storeAt returns the directory, or the s3://BUCKET/PREFIX, that an argument names.
func storeAt(location string) (backup.Store, error) {
	rest, inBucket := strings.CutPrefix(location, objectstore.Scheme)
	if inBucket {
		bucket, prefix, _ := strings.Cut(rest, "/")
		return objectstore.NewBucket(s3config.Config{Bucket: bucket, Prefix: prefix})
	}
	if scheme, _, isURL := strings.Cut(location, "://"); isURL {
		return nil, fmt.Errorf("%s:// is not supported: use a path or %sBUCKET/KEY, or - with a pipe", scheme, objectstore.Scheme)
	}
	return objectstore.Directory(location), nil
}

// fileAt returns the store and the name of the file, or of the s3://BUCKET/KEY, that an argument names.
func fileAt(location string) (store backup.Store, name string, err error) {
	folder, name := filepath.Split(location)
	if strings.HasPrefix(location, objectstore.Scheme) {
		folder, name = path.Split(location)
	}
	if name == "" || folder == objectstore.Scheme {
		return nil, "", fmt.Errorf("%s names no file: add a name such as honua.snap", location)
	}
	store, err = storeAt(cmp.Or(folder, "."))
	return store, name, err
}

// openBackup returns the content of a file, an object, or standard input.
func openBackup(ctx context.Context, s *cli.Session, location string) (io.ReadCloser, error) {
	if location == cli.StandardStream {
		if s.Interactive {
			return nil, errors.New("standard input is a terminal: pipe a backup into this command, or name a file")
		}
		return io.NopCloser(s.In), nil
	}
	if !strings.Contains(location, "://") {
		return os.Open(location) // unlike a target, a source may be a link or a named pipe
	}
	store, name, err := fileAt(location)
	if err != nil {
		return nil, err
	}
	return store.Open(ctx, name)
}

// localBackup is a backup that can be read several times.
type localBackup struct {
	// name is the argument that named it.
	name string
	file *os.File
	size int64
	// temporary means that file is a copy that close has to delete.
	temporary bool
}

// fetchBackup opens a backup, and copies it to a temporary file unless it is a regular one. A restore checks all of a backup
// before it sends any of it, and sends it again if the leader changes.
func fetchBackup(ctx context.Context, s *cli.Session, location string) (*localBackup, error) {
	if info, err := os.Stat(location); err == nil && info.Mode().IsRegular() && location != cli.StandardStream {
		file, err := os.Open(location)
		return &localBackup{name: location, file: file, size: info.Size()}, err
	}
	file, err := os.CreateTemp("", "honua-restore-")
	if err != nil {
		return nil, fmt.Errorf("%s needs a temporary file; set TMPDIR to a writable directory: %w", location, err)
	}
	// Without a name, the copy does not outlive a kill. Windows refuses that.
	b := &localBackup{name: location, file: file, temporary: os.Remove(file.Name()) != nil}
	b.size, err = backup.Interruptible(ctx, func() (int64, error) {
		source, err := openBackup(ctx, s, location)
		if err != nil {
			return 0, err
		}
		defer source.Close()
		return io.Copy(file, source)
	})
	if err != nil {
		b.close()
		return nil, err
	}
	return b, nil
}

// content returns a reader from the first byte on.
func (b *localBackup) content() io.ReadSeeker { return io.NewSectionReader(b.file, 0, b.size) }

func (b *localBackup) close() {
	_ = b.file.Close() // nothing in it has to last
	if b.temporary {
		_ = os.Remove(b.file.Name()) // what is left is the system's to clean
	}
}
