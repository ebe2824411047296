package gitsync

import (
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

// Config describes one repository and branch.
type Config struct {
	// URL is https://, http://, ssh://, git@host:path or file:///.
	URL string
	// Branch is the short name of the branch, such as "main".
	Branch string
	// Tag is followed instead of a Branch: the name of a tag, or a range of versions such as ">=1.0.0 <2.0.0".
	Tag string
	// Directory is the folder of the repository that has the configuration, or "" for its root. All paths begin there.
	Directory string
	// MirrorDir is the absolute path of a directory of our own; see Place. Not used for file://.
	MirrorDir string
	// Credentials for the server; unused for file://.
	Credentials Credentials
	// Keys name the files with the keys that may sign commits. They are read if a Request needs verification.
	Keys Keys
	// Limits of one fetch and read; zero values mean defaults.
	Limits Limits
	// ClusterTime is the cluster clock, by which signatures and their keys are valid. Default time.Now.
	ClusterTime func() time.Time
	// Logger receives what an operator may want to know; nil discards it.
	Logger *slog.Logger
	// Executable is the binary that is started as "<Executable> git-worker" to fetch and read,
	// and must then call WorkerMain. "" does the same work in this process, without a limit on
	// memory: for tests and offline commands.
	Executable string
}

// Validate reports the first setting that cannot work, as ErrConfig. It touches no file.
func (c Config) Validate() error {
	r, err := protocol.Parse(c.URL)
	if err != nil {
		return err
	}
	if err := c.validateRef(); err != nil {
		return err
	}
	if c.Directory != "" && (!fs.ValidPath(c.Directory) || c.Directory == ".") {
		return fmt.Errorf("%w: %q is not a folder of a repository", ErrConfig, c.Directory)
	}
	if r.Scheme != "file" && !filepath.IsAbs(c.MirrorDir) {
		return fmt.Errorf("%w: the mirror's directory %q is not absolute", ErrConfig, c.MirrorDir)
	}
	return c.Limits.Validate()
}

func (c Config) validateRef() error {
	if c.Tag == "" {
		return validateBranch(c.Branch)
	}
	if c.Branch != "" {
		return fmt.Errorf("%w: there is both a branch and a tag", ErrConfig)
	}
	if _, err := tagrange.Parse(c.Tag); err != nil {
		return fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return nil
}

// validateBranch applies the rules of git check-ref-format.
func validateBranch(name string) error {
	bad := name == "" || name == "@" || len(name) > 255 ||
		strings.ContainsFunc(name, untrusted.IsControl) || strings.ContainsAny(name, " ~^:?*[\\") ||
		strings.Contains(name, "..") || strings.Contains(name, "@{") ||
		strings.HasPrefix(name, "-") || strings.HasSuffix(name, ".")
	for part := range strings.SplitSeq(name, "/") {
		bad = bad || part == "" || strings.HasPrefix(part, ".") || strings.HasSuffix(part, ".lock")
	}
	if bad {
		return fmt.Errorf("%w: %q is not a branch name", ErrConfig, name)
	}
	return nil
}

// validateEnvironment accepts what can be one folder below environments/.
func validateEnvironment(name string) error {
	if name == commonFolder {
		return fmt.Errorf("%w: %q is shared by all environments and cannot be one", ErrConfig, name)
	}
	if strings.ContainsAny(name, `/\`) || nameProblem(name) != "" {
		return fmt.Errorf("%w: %q is not an environment name", ErrConfig, name)
	}
	return nil
}

// validate checks a request's form.
func (r Request) validate() error {
	if !untrusted.IsObjectName(r.Commit) {
		return fmt.Errorf("%w: commit %q is not 40 hexadecimal digits", ErrConfig, r.Commit)
	}
	if r.Deployed != "" && !untrusted.IsObjectName(r.Deployed) {
		return fmt.Errorf("%w: deployed commit %q is not 40 hexadecimal digits", ErrConfig, r.Deployed)
	}
	return validateEnvironment(r.Environment)
}

// validateAll checks requests that form one job.
func validateAll(requests []Request) error {
	for _, r := range requests {
		if err := r.validate(); err != nil {
			return err
		}
		if r.Commit != requests[0].Commit {
			return fmt.Errorf("%w: requests for %s and %s at once", ErrConfig, requests[0].Commit, r.Commit)
		}
	}
	return nil
}
