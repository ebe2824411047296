package node

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
	"github.com/honua-io/honua-gitops/internal/model"
)

// layerFiles returns the SHA-256 of each file in the data directory that layers of an environment read, by its path. A
// file that cannot be read is left out, because the data source reports it. So is one that takes longer than the context
// allows; the search for drift reads it without a limit.
//
// Other files are not compared: nobody is served from them, and the folder may have any number of them.
func (n *Node) layerFiles(ctx context.Context, environment string) map[string]string {
	if n.config.LayerDirectory == "" {
		return nil
	}
	current, release, ok := n.config.Registry.Current(environment)
	if !ok {
		return nil
	}
	defer release()
	root, err := os.OpenRoot(n.config.LayerDirectory)
	if err != nil {
		return nil
	}
	defer func() { _ = root.Close() }() // it was only read
	hashes := map[string]string{}
	for _, source := range current.Model().DataSources {
		if source.Type == model.TypePostgreSQL || source.Data.Path != "" || strings.Contains(source.ConnectionString, "${") {
			continue
		}
		name := model.FilePath(source.ConnectionString)
		if hash := n.hashes.of(ctx, root, name); hash != "" {
			hashes[name] = hash
		}
	}
	return hashes
}

// fileHashes remembers the hashes of files, which may be large, until the files change.
type fileHashes struct {
	mu    sync.Mutex
	known map[string]hashedFile
}

type hashedFile struct {
	stamp datadir.Stamp
	hash  string
}

// of returns the SHA-256 of a file, or "" if there is none, or no time to read it.
func (f *fileHashes) of(ctx context.Context, root *os.Root, name string) string {
	info, err := root.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return ""
	}
	f.mu.Lock()
	known := f.known[name]
	f.mu.Unlock()
	stamp := datadir.StampOf(info)
	if known.stamp.Matches(stamp) {
		return known.hash
	}
	hash := hashFile(ctx, root, name)
	if hash != "" {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.known == nil {
			f.known = map[string]hashedFile{}
		}
		f.known[name] = hashedFile{stamp, hash}
	}
	return hash
}

func hashFile(ctx context.Context, root *os.Root, name string) string {
	file, err := root.Open(name)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }() // it was only read
	sum := sha256.New()
	part := make([]byte, 1<<20)
	for ctx.Err() == nil {
		count, err := file.Read(part)
		_, _ = sum.Write(part[:count]) // a hash takes everything
		if err == io.EOF {
			return hex.EncodeToString(sum.Sum(nil))
		}
		if err != nil {
			return ""
		}
	}
	return ""
}
