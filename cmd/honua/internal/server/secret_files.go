package server

import (
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/filecheck"
)

// secretHangsAfter is how long a check of the secret files may take before the node reports that one hangs.
const secretHangsAfter = 3 * time.Second

// secretCheck finds the secret files that the node cannot read.
type secretCheck struct {
	runner filecheck.Runner

	mu sync.Mutex
	// lastOpened is the file that the check opened last. unreadable has the warnings of the last complete check.
	lastOpened config.SecretFile
	unreadable []string
}

// warnings returns a warning for each file that is unreadable or hangs. It does not wait for one that hangs.
func (c *secretCheck) warnings(files []config.SecretFile, read func(path string) ([]byte, error)) []string {
	running := c.runner.Run(func() { c.readAll(files, read) })
	c.mu.Lock()
	defer c.mu.Unlock()
	found := slices.Clone(c.unreadable)
	if running >= secretHangsAfter {
		found = append(found, health.SecretHangs.With(c.lastOpened.Key, c.lastOpened.Path).String())
	}
	return found
}

func (c *secretCheck) readAll(files []config.SecretFile, read func(path string) ([]byte, error)) {
	var unreadable []string
	for _, file := range files {
		c.mu.Lock()
		c.lastOpened = file
		c.mu.Unlock()
		if _, err := read(file.Path); err != nil {
			unreadable = append(unreadable, health.SecretUnreadable.With(file.Key, err).String())
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unreadable = unreadable
}
