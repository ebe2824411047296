// Package layeredit implements `honua layer`: it inspects files and tables, and writes their layer definitions into
// a working tree. It reads configuration and data with the code of the nodes, so what it writes can be deployed.
package layeredit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/checkout"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// Editor changes one configuration. Each method writes all of its changes or none.
type Editor struct {
	dir          string // absolute, without links
	tree         *checkout.Checkout
	only         string // the environment that was asked for, or ""
	environments []string
	models       map[string]*catalog.Model // before any change
	scratch      string
	indexes      *dataset.Cache
	databases    databases
}

// Result describes a layer that was added or updated.
type Result struct {
	ID string `json:"id"`
	// File has its definition.
	File     string `json:"file"`
	Features int    `json:"features"`
	// Estimated means that Features is the estimate of a database.
	Estimated    bool      `json:"estimated,omitempty"`
	GeometryType string    `json:"geometryType"`
	Extent       []float64 `json:"extent,omitempty"` // west, south, east, north
	IDColumn     string    `json:"idColumn,omitempty"`
	// Columns are published, and Unlisted are not.
	Columns  []string `json:"columns"`
	Unlisted []string `json:"unlisted"`
	// Listable are those of Unlisted that an update can add.
	Listable []string `json:"-"`
	// Samples are words as they will be served, if the data have an encoding that was guessed or stated.
	Samples []string `json:"samples,omitempty"`
	// Changes are those of an update, as sentences.
	Changes  []string `json:"changes,omitempty"`
	Warnings []string `json:"warnings"`
	// Environments will serve the layer, those in Private only to readers who sign in.
	Environments []string `json:"environments"`
	Private      []string `json:"private,omitempty"`
}

// Open reads the configuration in dir, which tree has opened: one environment, or with "" all. The caller calls Close.
func Open(ctx context.Context, tree *checkout.Checkout, dir, environment string) (*Editor, error) {
	all, _ := gitsync.ListEnvironments(dir)
	e := &Editor{tree: tree, dir: dir, only: environment}
	all = slices.DeleteFunc(all, func(name string) bool { return e.metadataFile(name) == "" })
	switch {
	case len(all) == 0:
		if above := configurationAbove(dir); above != "" {
			return nil, fmt.Errorf("%s is inside the configuration in %s; add --dir %s", dir, above, above)
		}
		return nil, fmt.Errorf("%s has no environments; run `honua init %s`, or name the folder of the configuration with --dir", dir, dir)
	case environment == "":
		e.environments = all
	case slices.Contains(all, environment):
		e.environments = []string{environment}
	default:
		return nil, fmt.Errorf("there is no environment %q, only %s", environment, strings.Join(all, ", "))
	}
	var err error
	e.dir, err = realPath(dir)
	if err != nil {
		return nil, err
	}
	e.models, err = e.readModels(ctx)
	if err != nil {
		return nil, fmt.Errorf("correct the configuration first: %w", err)
	}
	e.scratch, err = os.MkdirTemp("", "honua-index-")
	if err != nil {
		return nil, err
	}
	e.indexes = dataset.NewCache(dataset.Config{Directory: e.scratch, Locate: tree.Locate})
	return e, nil
}

// configurationAbove returns the nearest folder above dir that has environments, within its Git working tree, or "".
func configurationAbove(dir string) string {
	_, inTree, err := gitsync.Locate(dir)
	for ; err == nil && path.Clean(inTree) != "."; inTree = path.Dir(inTree) {
		dir = filepath.Join(dir, "..")
		if names, _ := gitsync.ListEnvironments(dir); len(names) > 0 {
			return dir
		}
	}
	return ""
}

// Close closes the connections, and deletes the temporary files.
func (e *Editor) Close() {
	e.databases.close()
	e.indexes.Close()
	_ = os.RemoveAll(e.scratch) // a folder for temporary files
}

func realPath(name string) (string, error) {
	whole, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(whole)
}

// metadataFile returns the path of an environment's metadata in JSON or YAML, or "".
func (e *Editor) metadataFile(environment string) string {
	for _, ending := range []string{".json", ".yaml", ".yml"} {
		if name := strings.TrimSuffix(catalog.MetadataPath(environment), ".json") + ending; e.exists(name) {
			return name
		}
	}
	return ""
}

func (e *Editor) exists(name string) bool {
	_, err := os.Lstat(filepath.Join(e.dir, name))
	return err == nil
}

func (e *Editor) readModels(ctx context.Context) (map[string]*catalog.Model, error) {
	models := map[string]*catalog.Model{}
	for _, environment := range e.environments {
		version, err := e.tree.Read(ctx, "", environment)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", environment, err)
		}
		parsed := version.Parse()
		if parsed.Model == nil {
			return nil, fmt.Errorf("%s: %w", environment, firstError(parsed.Problems))
		}
		models[environment] = parsed.Model
	}
	return models, nil
}

func firstError(problems []catalog.Problem) catalog.Problem {
	return problems[slices.IndexFunc(problems, func(p catalog.Problem) bool { return p.Severity == catalog.Error })]
}

// apply writes files, and reads the configuration again to say where the layers are served. If that fails, it restores them.
// verify may refuse the new configuration; it may be nil.
func (e *Editor) apply(ctx context.Context, files map[string][]byte, results []Result, verify func(map[string]*catalog.Model) error) (err error) {
	root, err := os.OpenRoot(e.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var undo []func() error
	defer func() {
		for i := 0; err != nil && i < len(undo); i++ {
			err = errors.Join(err, undo[i]())
		}
	}()
	for name, content := range files {
		old, err := root.ReadFile(name)
		switch {
		case err == nil:
			undo = append(undo, func() error { return replaceFile(root, name, old) })
		case errors.Is(err, fs.ErrNotExist):
			undo = append(undo, func() error { return root.Remove(name) })
		default:
			return err
		}
		if err := replaceFile(root, name, content); err != nil {
			return err
		}
	}
	after, err := e.readModels(ctx)
	if err != nil {
		return fmt.Errorf("nothing is changed, because the configuration would be wrong in %w", err)
	}
	if verify != nil {
		if err := verify(after); err != nil {
			return err
		}
	}
	return e.findServed(after, results)
}

// replaceFile writes a file in one step, so that a full disk costs nobody's uncommitted work.
func replaceFile(root *os.Root, name string, content []byte) error {
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	mode, temporary := fs.FileMode(0o644), name+".honua-new"
	if info, err := root.Stat(name); err == nil {
		mode = info.Mode().Perm()
	}
	defer func() { _ = root.Remove(temporary) }() // it is gone if all went well
	if err := root.WriteFile(temporary, content, mode); err != nil {
		return err
	}
	return root.Rename(temporary, name)
}

// findServed fills in the environments of the results, and warns of other layers that a new include brings along.
func (e *Editor) findServed(after map[string]*catalog.Model, results []Result) error {
	for _, environment := range e.environments {
		for _, service := range after[environment].Services {
			for _, layer := range service.Layers {
				if i := slices.IndexFunc(results, func(r Result) bool { return r.File == layer.Pos.File && r.ID == layer.ID }); i >= 0 {
					results[i].Environments = append(results[i].Environments, environment)
					if layer.Private {
						results[i].Private = append(results[i].Private, environment)
					}
				} else if _, known := e.models[environment].Layer(layer.ID); !known {
					results[0].Warnings = append(results[0].Warnings, fmt.Sprintf("%s now includes %s too, and will serve the layer %s", environment, layer.Pos.File, layer.ID))
				}
			}
		}
	}
	for _, r := range results {
		if len(r.Environments) == 0 {
			return fmt.Errorf("no environment would serve %s: each has a layer %s of its own, or hides the service; choose another --id or --service", r.File, r.ID)
		}
	}
	return nil
}
