package plans

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// PromotionWithData compares two environments: the plan has what changes in one of them if it gets the configuration of
// the other. A file in the folder of the one is the same as the file with this name in the folder of the other. The
// caller has compared the data, as for DiffWithData.
func PromotionWithData(source, target *model.Model, data []LayerData) Plan {
	plan := DiffWithData(target, movedTo(source, target.Environment), data)
	plan.ConfigurationOf = source.Environment
	return plan
}

// movedTo returns the model as if its files were in the folder of another environment. The places of its objects stay,
// so that people find them.
func movedTo(m *model.Model, environment string) *model.Model {
	move := func(path string) string {
		if rest, own := strings.CutPrefix(path, "environments/"+m.Environment+"/"); own {
			return "environments/" + environment + "/" + rest
		}
		return path
	}
	moved := *m
	moved.Environment = environment
	moved.Files = slices.Clone(m.Files)
	for i := range moved.Files {
		moved.Files[i].Path = move(moved.Files[i].Path)
	}
	slices.SortFunc(moved.Files, func(a, b model.FileDigest) int { return strings.Compare(a.Path, b.Path) })
	moved.DataSources = slices.Clone(m.DataSources)
	for i := range moved.DataSources {
		source := &moved.DataSources[i]
		source.Data.Path = move(source.Data.Path)
		source.Files = slices.Clone(source.Files)
		for j := range source.Files {
			source.Files[j].Path = move(source.Files[j].Path)
		}
	}
	moved.Extra = make(map[string]map[string]json.RawMessage, len(m.Extra))
	for path, properties := range m.Extra {
		moved.Extra[move(path)] = properties
	}
	return &moved
}
