package layeredit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/syntax/glob"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// This file lets the editor open a configuration whose data files were renamed or deleted, because the editor's commands are how
// the user repairs such a configuration. A placeholder stands in for each missing file.

// placeholderHash is the hash of every placeholder.
const placeholderHash = "0000000000000000000000000000000000000000000000000000000000000000"

// placeholders returns a placeholder for each missing data file. A file is missing if the configuration names a path or
// pattern that matches no file.
func placeholders(version *checkout.Version) (files []model.DataFile) {
	_, named := parser.NamedFiles(version.Environment, version.Files)
	exists := func(name string) bool {
		pattern := glob.Compile(name)
		return slices.ContainsFunc(version.Data, func(f model.DataFile) bool { return f.Path == name || pattern.Match(f.Path) })
	}
	ownFolder := "environments/" + version.Environment + "/"
	for _, name := range named {
		// A relative path appears twice in `named`: resolved against the environment's folder, and against the common
		// folder. `twin` is the other path of that pair.
		twin := strings.Replace(name, ownFolder, model.CommonFolder, 1)
		if isCommon(name) {
			twin = strings.Replace(name, model.CommonFolder, ownFolder, 1)
		}
		hasTwin := twin != name && slices.Contains(named, twin)
		_, sidecarOwner := fileformat.SidecarByPath(name)
		if sidecarOwner.Name != "" || exists(name) || (hasTwin && (isCommon(name) || exists(twin))) {
			continue
		}
		path := strings.NewReplacer("**/", "", "*", "missing").Replace(name)
		files = append(files, model.DataFile{Path: path, SHA256: placeholderHash, Size: 1})
	}
	return files
}

func isMissing(source model.DataSource) bool {
	return slices.ContainsFunc(source.Files, func(f model.DataFile) bool { return f.SHA256 == placeholderHash })
}

func missingError(layer string, source model.DataSource) error {
	return fmt.Errorf("no file matches %s; if it was renamed, run `honua layer add --update %s FILE`", source.Path, layer)
}

// missingWarnings names the layers that still lack their files.
func (c configuration) missingWarnings() (warnings []string) {
	for _, environment := range c.valid() {
		for _, layer := range c.defined[environment] {
			if source, _ := c.models[environment].DataSource(layer.DataSource); isMissing(source) {
				warnings = append(warnings, fmt.Sprintf("the layer %s cannot be deployed: %v", layer.ID, missingError(layer.ID, source)))
			}
		}
	}
	slices.Sort(warnings)
	return slices.Compact(warnings)
}
