package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// fileLayer is the id of the layer that serves a shape's files.
const fileLayer = "file"

// timeLocalCommands publishes a shape as the tutorial does, changes it, and times the commands that need no node.
func (r *shapeRun) timeLocalCommands(ctx context.Context) error {
	r.tree = harness.NewRepo(r.t, filepath.Join(r.scratch, "config"))
	if _, err := r.honua(ctx, "init", "."); err != nil {
		return err
	}
	if err := errors.Join(r.writeHistory(ctx), r.writeNextVersion(ctx)); err != nil {
		return err
	}
	var besideGDAL, addLimit []reference
	if r.hasPeers() {
		besideGDAL = []reference{{"ogr2ogr", peerPrefix + "convert", parity()}}
		addLimit = []reference{{"ogr2ogr", peerPrefix + "convert", atMost(cmp.Or(r.shape.addLimit, 1))}}
	}
	for range r.rounds {
		if err := os.RemoveAll(filepath.Join(r.tree.Dir, "environments", "common", "layers")); err != nil {
			return err
		}
		if err := r.timeCommand(ctx, "layer-add", addLimit, "layer", "add", r.shape.path, "--id", fileLayer); err != nil {
			return err
		}
		if err := r.timeConversion(ctx); err != nil {
			return err
		}
	}
	r.tree.Commit("Publish")
	if err := r.writeNextVersion(ctx); err != nil {
		return err
	}
	r.tree.Commit("Export again")
	var err error
	for range r.rounds {
		err = errors.Join(err,
			r.timeCommand(ctx, "validate", besideGDAL, "validate"),
			r.timeCommand(ctx, "layer-list", nil, "layer", "list"),
			r.timeCommand(ctx, "plan", nil, "plan", "--from", "HEAD~1"),
			r.timeCommand(ctx, "diff", nil, "diff", "--from", "HEAD~1"),
			r.timeCommand(ctx, "diff-html", nil, "diff", "--from", "HEAD~1", "-o", "html"),
		)
	}
	return err
}

// hasPeers reports whether the shape is one file, which GDAL can convert and load into PostGIS.
func (r *shapeRun) hasPeers() bool { return !strings.Contains(r.shape.path, "*") }

func (r *shapeRun) inTree(ctx context.Context, program string, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, program, args...)
	command.Dir = r.tree.Dir
	return command
}

func (r *shapeRun) honua(ctx context.Context, args ...string) (meteredRun, error) {
	return meter(r.inTree(ctx, r.program, args...))
}

func (r *shapeRun) timeCommand(ctx context.Context, name string, others []reference, args ...string) error {
	cost, err := r.honua(ctx, args...)
	r.record("cli/"+name, cost, others...)
	return err
}

// timeConversion has ogr2ogr write the shape's file as a GeoPackage.
func (r *shapeRun) timeConversion(ctx context.Context) error {
	if !r.hasPeers() {
		return nil
	}
	target := filepath.Join(r.scratch, "converted.gpkg")
	cost, err := r.ogr2ogr(ctx, target)
	r.record(peerPrefix+"convert", cost)
	return errors.Join(err, os.Remove(target))
}

// ogr2ogr copies the shape's file to a target.
func (r *shapeRun) ogr2ogr(ctx context.Context, target string, options ...string) (meteredRun, error) {
	unlimited := []string{"--config", "OGR_GEOJSON_MAX_OBJ_SIZE", "0"}
	return meter(r.inTree(ctx, "ogr2ogr", slices.Concat(unlimited, r.shape.read, options, []string{target, r.shape.path})...))
}

// writeNextVersion replaces the data files in the working tree.
func (r *shapeRun) writeNextVersion(ctx context.Context) error {
	r.version++
	for path, content := range r.shape.files(r.size, r.version) {
		if path == r.shape.path || !r.hasPeers() {
			r.tree.Write(path, content)
			continue
		}
		source := filepath.Join(r.scratch, path)
		target := filepath.Join(r.tree.Dir, r.shape.path)
		if err := errors.Join(os.WriteFile(source, []byte(content), 0o600), os.RemoveAll(target)); err != nil {
			return err
		}
		return convertWithGDAL(ctx, target, source, r.shape.convert...)
	}
	return nil
}

// writeHistory adds the commits of a shape with a long history. Each changes the data file.
func (r *shapeRun) writeHistory(ctx context.Context) error {
	if !r.shape.longHistory {
		return nil
	}
	var commits strings.Builder
	parent := "from refs/heads/main^0\n"
	for r.version < r.size {
		r.version++
		content := r.shape.files(r.size, r.version)[shapeFile]
		fmt.Fprintf(&commits, "commit refs/heads/main\ncommitter bench <bench@example.org> %d +0000\ndata 6\nExport\n", 1_700_000_000+r.version)
		fmt.Fprintf(&commits, "%sM 644 inline %s\ndata %d\n%s\n", parent, shapeFile, len(content), content)
		parent = ""
	}
	command := r.inTree(ctx, "git", "fast-import", "--quiet")
	command.Stdin = strings.NewReader(commits.String())
	_, err := meter(command)
	return err
}
