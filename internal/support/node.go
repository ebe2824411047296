package support

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/buildinfo"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/support/doctor"
)

// These are the limits for files from the disk of one node.
const (
	bundledViews   = 50
	bundledJournal = 256 << 10
	// checksTimeout limits the checks, because they ask other nodes for the time.
	checksTimeout = 5 * time.Second
)

// NodeFiles returns the files of a bundle that describe a node's configuration
// and folders. The node does not have to run. file is its appsettings.json.
func NodeFiles(ctx context.Context, file string, c *config.Config) iter.Seq[File] {
	parts := []func() File{
		func() File { return JSON("version.json", buildinfo.Get()) },
		func() File { return JSON("configuration.json", c.Values()) },
		func() File { return JSON("checks.json", checksOf(ctx, file, c)) },
		func() File { return listing(c) },
		func() File {
			return Tail("journal.jsonl", filepath.Join(c.Cluster.DataDirectory, "journal.jsonl"), bundledJournal)
		},
	}
	return func(yield func(File) bool) {
		for _, part := range parts {
			if !yield(part()) {
				return
			}
		}
		for name, dir := range map[string]string{"state": c.GitOps.StateDirectory, "approvals": c.GitOps.ApprovalDirectory} {
			for view := range views(name, dir) {
				if !yield(view) {
					return
				}
			}
		}
	}
}

// checksOf returns the report of `honua config check` on this machine.
func checksOf(ctx context.Context, file string, c *config.Config) doctor.Report {
	bounded, cancel := context.WithTimeout(ctx, checksTimeout)
	defer cancel()
	home, err := os.UserHomeDir()
	if err != nil {
		home = "" // known hosts cannot be found then
	}
	return doctor.Examine(bounded, file, home, c)
}

// listing returns a list of the node's files, without their content.
func listing(c *config.Config) File {
	var all []Entry
	var problems []error
	for _, dir := range []string{c.Cluster.DataDirectory, c.GitOps.StateDirectory, c.GitOps.ApprovalDirectory} {
		entries, err := list(dir)
		all = append(all, entries...)
		problems = append(problems, err)
	}
	file := JSON("files.json", all)
	file.Err = errors.Join(append(problems, file.Err)...)
	return file
}

// views returns the newest state or approval files in a folder.
func views(name, dir string) iter.Seq[File] {
	return func(yield func(File) bool) {
		found, err := os.ReadDir(dir)
		if err != nil {
			yield(File{Name: name, Err: err})
			return
		}
		found = slices.DeleteFunc(found, func(e fs.DirEntry) bool {
			return !e.Type().IsRegular() || !strings.HasSuffix(e.Name(), ".json") || strings.HasPrefix(e.Name(), ".")
		})
		slices.SortFunc(found, func(a, b fs.DirEntry) int { return cmp.Compare(modified(b), modified(a)) })
		for _, e := range found[:min(len(found), bundledViews)] {
			if !yield(Tail(name+"/"+e.Name(), filepath.Join(dir, e.Name()), maxFileBytes)) {
				return
			}
		}
	}
}

// modified returns the time at which a file was written last, or 0 if it vanished meanwhile.
func modified(e fs.DirEntry) int64 {
	info, err := e.Info()
	if err != nil {
		return 0
	}
	return info.ModTime().UnixNano()
}

// Scrubbed removes secrets from files.
func Scrubbed(files iter.Seq[File], scrubber *Scrubber) iter.Seq[File] {
	return func(yield func(File) bool) {
		for file := range files {
			file.Content = scrubber.Scrub(file.Content)
			if file.Err != nil {
				file.Err = errors.New(string(scrubber.Scrub([]byte(file.Err.Error()))))
			}
			if !yield(file) {
				return
			}
		}
	}
}
