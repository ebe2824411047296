package connection

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gofrs/flock"
)

// A running `honua dev` holds a lock on a marker file next to the contexts. The lock dies with its process, so a
// marker that is left behind means nothing.
const (
	markerTimeout = 500 * time.Millisecond
	markerPause   = 10 * time.Millisecond
)

func (s Store) markerFolder() string { return filepath.Join(filepath.Dir(s.path), "honua-dev") }

// MarkDevCluster records that a development cluster runs at these gRPC addresses, until unmark is called.
func (s Store) MarkDevCluster(ctx context.Context, addresses []string) (unmark func(), err error) {
	if !s.usable() { // no context can be in effect
		return func() {}, nil
	}
	if err := os.MkdirAll(s.markerFolder(), 0o700); err != nil {
		return nil, err
	}
	path := filepath.Join(s.markerFolder(), portOf(addresses[0]))
	if err := os.WriteFile(path, []byte(strings.Join(addresses, ",")), 0o600); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, markerTimeout) // DevClusters holds the lock for a moment
	defer cancel()
	lock := flock.New(path + ".lock")
	if _, err := lock.TryLockContext(ctx, markerPause); err != nil {
		return nil, fmt.Errorf("lock %s: %w", lock.Path(), err)
	}
	return func() { _ = lock.Unlock() }, nil
}

// DevClusters returns the gRPC addresses of the nodes of this user's running development clusters.
func (s Store) DevClusters() (addresses []string) {
	entries, _ := os.ReadDir(s.markerFolder()) // it is missing until the first one runs
	for _, entry := range entries {
		path, isLock := strings.CutSuffix(filepath.Join(s.markerFolder(), entry.Name()), ".lock")
		if !isLock {
			continue
		}
		lock := flock.New(path + ".lock")
		locked, err := lock.TryLock()
		_ = lock.Unlock()
		if err == nil && !locked {
			content, _ := os.ReadFile(path) // without its addresses, the cluster still counts as running
			addresses = append(addresses, strings.Split(string(content), ",")...)
		}
	}
	return addresses
}

// Within reports whether all addresses of the target are among these loopback addresses, however it spells their host.
func (c Target) Within(local []string) bool {
	for _, address := range c.Addresses {
		samePort := func(other string) bool { return portOf(other) == portOf(address) }
		if !Loopback(address) || !slices.ContainsFunc(local, samePort) {
			return false
		}
	}
	return true
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address) // "" if there is none
	return port
}
