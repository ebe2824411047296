package compare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// findings returns what staging would find, given a view or the error of opening it. Trouble of this machine is no finding:
// the commit is not to blame for it.
func findings(v *view, err error) (found []geo.Finding) {
	var filter *cql.Error
	switch {
	case errors.Is(err, dataset.ErrInvalid):
		return []geo.Finding{{Field: "datasource", Code: geo.CodeSourceUnavailable, Message: err.Error()}}
	case errors.As(err, &filter):
		return []geo.Finding{{Field: "filter", Code: geo.CodeFilter, Message: fmt.Sprintf("the filter cannot be read: %v", filter)}}
	case v == nil:
		return nil
	}
	_ = v.guard(func() error {
		found = v.index.Check(v.layer)
		return nil
	})
	// Most files have no ids. The plan says what follows from that, and a warning in every plan would not be read.
	return slices.DeleteFunc(found, func(f geo.Finding) bool { return f.Code == geo.CodeOrder })
}

// tablesWithin limits how long a plan waits for databases.
const tablesWithin = 3 * time.Second

// checkTables looks up the changed layers of data sources outside the repository that this node serves already. What is
// missing there is only a warning, because somebody may create it before the deployment begins. No other source is opened:
// the author of the commit chose where its password would go.
func (c *Comparer) checkTables(ctx context.Context, before, after *catalog.Model) []catalog.LayerData {
	if c.Registry == nil || after == nil {
		return nil
	}
	current, release, ok := c.Registry.Current(after.Environment)
	if !ok {
		return nil
	}
	defer release()
	layers := changedInUse(before, after, current.Model())
	if len(layers) == 0 {
		return nil
	}
	reduced := *after
	reduced.Services = []catalog.Service{{Layers: layers}}
	ctx, cancel := context.WithTimeout(ctx, tablesWithin)
	defer cancel()
	built, problems := c.Registry.Build(ctx, registry.BuildInput{Environment: after.Environment, Model: &reduced, Checks: registry.Strict})
	if built != nil {
		built.Release()
		return nil
	}
	data := catalog.LayerData{Layer: &layers[0], SameData: true, Change: catalog.DataChange{Compared: true}}
	for _, problem := range problems {
		if problem.Severity == catalog.Error {
			problem.Severity, problem.Field = catalog.Warning, "" // the field would be that of the reduced model
			problem.Message += "; the deployment fails if this is still so when it begins"
			data.Problems = append(data.Problems, problem)
		}
	}
	return []catalog.LayerData{data}
}

// changedInUse returns the new and changed layers whose connection a layer of the active model uses.
func changedInUse(before, after, active *catalog.Model) (layers []catalog.Layer) {
	type connection struct{ sourceType, text string }
	inUse := map[connection]bool{}
	for _, p := range catalog.ChangedLayers(nil, active) {
		if source := p.NewSource; source != nil && source.ConnectionString != "" {
			inUse[connection{source.Type, source.ConnectionString}] = true
		}
	}
	for _, p := range catalog.ChangedLayers(before, after) {
		if source := p.NewSource; source != nil && inUse[connection{source.Type, source.ConnectionString}] {
			layers = append(layers, *p.After)
		}
	}
	return layers
}

// maxReason limits what a reason quotes of an error, in bytes.
const maxReason = 300

func firstLine(text string) string {
	text, _, _ = strings.Cut(text, "\n")
	if len(text) > maxReason {
		return strings.ToValidUTF8(text[:maxReason], "") + "…"
	}
	return text
}
