// Package layeredit implements `honua layer`: it inspects files and tables, and writes their layer definitions into
// a working tree. It reads configuration and data with the code of the nodes, so what it writes can be deployed.
package layeredit

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// Editor changes one configuration. Each method writes all of its changes or none.
type Editor struct {
	dir           string // absolute, without links
	tree          *checkout.Checkout
	only          string // the environment that was asked for, or ""
	environments  []string
	configuration // before any change, also of the environments that were not asked for
	indexes       *dataset.Cache
	databases     databases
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
	// Samples are words as they will be served, if the data are read in a code page.
	Samples []string `json:"samples,omitempty"`
	// Changes are those of an update, as sentences.
	Changes  []string `json:"changes,omitempty"`
	Warnings []string `json:"warnings"`
	// Environments will serve the layer, those in Private only to readers who sign in.
	Environments []string `json:"environments"`
	Private      []string `json:"private,omitempty"`
	// SideEffects are those of the whole command. Only its first result has them.
	SideEffects []SideEffect `json:"sideEffects,omitempty"`
}

// Open reads the configuration in dir, which tree has opened: one environment, or with "" all. The caller calls Close.
func Open(ctx context.Context, tree *checkout.Checkout, dir, environment string) (*Editor, error) {
	all, _ := gitsync.ListEnvironments(dir)
	e := &Editor{tree: tree, indexes: tree.Indexes(), dir: dir, only: environment}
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
	e.configuration = e.read(ctx, all)
	if err := e.firstFailure(e.environments); err != nil {
		return nil, fmt.Errorf("correct the configuration first: %w", err)
	}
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

// Close closes the connections.
func (e *Editor) Close() { e.databases.close() }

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
		if name := strings.TrimSuffix(parser.MetadataPath(environment), ".json") + ending; e.exists(name) {
			return name
		}
	}
	return ""
}

func (e *Editor) exists(name string) bool {
	_, err := os.Lstat(filepath.Join(e.dir, name))
	return err == nil
}

func firstError(problems []model.Problem) model.Problem {
	return problems[slices.IndexFunc(problems, func(p model.Problem) bool { return p.Severity == model.Error })]
}

// apply writes files, and completes the results from the new configuration. verify may refuse that, and may be nil.
// formerID is the id that an updated layer had, or "".
func (e *Editor) apply(ctx context.Context, files map[string][]byte, results []Result, formerID string, verify func(configuration) error) error {
	return e.transact(func(tx *transaction) error {
		after, err := tx.write(ctx, files)
		if err != nil {
			return err
		}
		if verify != nil {
			if err := verify(after); err != nil {
				return err
			}
		}
		if err := e.findServed(after, results); err != nil {
			return err
		}
		first := &results[0]
		first.Warnings = append(first.Warnings, tx.unverified()...)
		first.Warnings = append(first.Warnings, after.missingWarnings()...)
		first.SideEffects = e.sideEffects(after, func(c layerChange) bool {
			if !slices.Contains(e.environments, c.environment) {
				return false
			}
			isResult := slices.ContainsFunc(results, func(r Result) bool { return r.ID == c.id })
			return strings.EqualFold(c.id, formerID) || (isResult && c.before == nil)
		})
		return nil
	})
}

// findServed fills in the environments of the results, and warns of other layers that a new include brings along.
func (e *Editor) findServed(after configuration, results []Result) error {
	for _, environment := range e.environments {
		for _, service := range after.models[environment].Services {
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
