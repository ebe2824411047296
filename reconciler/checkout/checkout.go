package checkout

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// Checkout is a configuration on this machine. It copies the data files that it reads from commits into a temporary folder,
// under their hashes as on a node. Those of the working tree are read in place.
type Checkout struct {
	dir     string
	local   *gitsync.Local
	indexes *dataset.Cache
	data    *temporaryStore
	cache   *parser.Cache
	// These cache what Exposures has read.
	models  map[environmentAt]*model.Model
	private map[environmentAt]bool
}

// Open prepares for reading the configuration in a folder. The caller calls Close.
func Open(dir string, limits gitsync.Limits) (*Checkout, error) {
	temporary, err := os.MkdirTemp("", "honua-data-")
	if err != nil {
		return nil, err
	}
	data := &temporaryStore{dir: temporary, unwritten: map[string][]byte{}, linked: map[string]string{}}
	c := &Checkout{
		dir: dir, local: gitsync.NewLocal(dir, limits, data), data: data, cache: parser.NewCache(nil),
		models: map[environmentAt]*model.Model{}, private: map[environmentAt]bool{},
	}
	c.indexes = dataset.NewCache(dataset.Config{Directory: filepath.Join(temporary, "index"), Locate: c.Locate})
	return c, nil
}

// Close ends the imports, and deletes the temporary folder.
func (c *Checkout) Close() {
	c.indexes.Close()
	_ = os.RemoveAll(c.data.dir) // what is left is the system's to clean
}

// Indexes returns the indexes of the data files that were read. All environments and revisions share them.
func (c *Checkout) Indexes() *dataset.Cache { return c.indexes }

// Locate returns the path of a data file that was read. A file of the working tree may have changed since, which an import
// notices by its hash.
func (c *Checkout) Locate(file model.DataFile) string { return c.data.locate(file.SHA256) }

// Environments returns the sorted names of the environments that exist at any of the revisions, where "" is the files on
// disk. It fails if there are none, so that a wrong folder cannot pass a check.
func (c *Checkout) Environments(ctx context.Context, revisions ...string) ([]string, error) {
	var all []string
	for _, revision := range revisions {
		names, err := gitsync.LocalEnvironments(ctx, c.dir, revision)
		if err != nil {
			return nil, err
		}
		all = append(all, names...)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("no environments found in %s: name the folder that contains environments/, or run `honua init`", c.dir)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

// HasWorkingTree reports whether the configuration is on disk, which it is not in a bare repository.
func (c *Checkout) HasWorkingTree() bool {
	_, err := os.Stat(filepath.Join(c.dir, "environments"))
	return err == nil
}

// Version is one environment at one revision.
type Version struct {
	Environment string
	Git         *gitsync.Result
	// Files are all files except the Data.
	Files []parser.File
	Data  []model.DataFile

	cache *parser.Cache
}

// Parse reads the files in the newest dialect.
func (v *Version) Parse() parser.Parsed {
	return v.cache.Parse(model.NewestDialect, v.Environment, v.Files, append(Unread(v.Git), v.Data...))
}

// Read reads an environment at a revision, or from the files on disk if revision is empty.
func (c *Checkout) Read(ctx context.Context, revision, environment string) (*Version, error) {
	return c.read(ctx, revision, environment, Selector{Cache: c.cache})
}

func (c *Checkout) read(ctx context.Context, revision, environment string, selector gitsync.Selector) (*Version, error) {
	result, err := c.local.Read(ctx, revision, environment, selector)
	if err != nil {
		return nil, err
	}
	files, data := Split(result.Files)
	return &Version{Environment: environment, Git: result, Files: files, Data: data, cache: c.cache}, nil
}

// Match returns the files in the working tree that a new data source would read if its path setting were `name`. The
// files that match `name` come first, in the order of model.DataSource.Files. The other data files that Match loaded
// from the working tree follow. They are included because the caller has yet to choose the type of the data source, and
// some types need sidecar files, such as the .dbf of a Shapefile. Match fails if no file matches.
func (c *Checkout) Match(ctx context.Context, environment, name string) ([]model.DataFile, error) {
	source := map[string]string{"id": "new", "type": model.TypeGeoJSON, "path": name}
	if format, _ := fileformat.ByPath(name); format.HasParts() && format.IsMain(name) {
		source["type"] = format.Name
	}
	metadata, err := json.Marshal(map[string][]any{"services": {}, "datasources": {source}})
	if err != nil {
		return nil, err
	}
	files := []parser.File{{Path: parser.MetadataPath(environment), Content: metadata}}
	_, patterns := parser.NamedFiles(environment, files)
	v, err := c.read(ctx, "", environment, trialSelector(patterns))
	if err != nil {
		return nil, err
	}
	v.Files = files
	parsed := v.Parse()
	for _, problem := range parsed.Problems {
		if problem.Severity == model.Error {
			return nil, errors.New(problem.Message)
		}
	}
	matches := parsed.Model.DataSources[0].Files
	found := make(map[string]bool, len(matches))
	for _, file := range matches {
		found[file.Path] = true
	}
	return slices.Concat(matches, slices.DeleteFunc(v.Data, func(f model.DataFile) bool { return found[f.Path] })), nil
}

// trialSelector selects the data files of its patterns. Of those that the configuration names, it keeps only the ones
// that would otherwise be read as a part of the environment's folders.
type trialSelector []string

func (t trialSelector) Select(environment string, files []gitsync.File) gitsync.Selection {
	named := Selector{}.Select(environment, files)
	selected := gitsync.Selection{Configuration: named.Configuration}
	for _, pattern := range named.Data {
		if strings.HasPrefix(pattern, "environments/") && !parser.InDataFolder(environment, pattern) {
			selected.Data = append(selected.Data, pattern)
		}
	}
	selected.Data = append(selected.Data, t...)
	return selected
}
