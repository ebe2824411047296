package compare

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// maxQueriedBytes limits the features of one side that are read into memory.
const maxQueriedBytes = 64 << 20

// queried holds the features of a layer that has no index, such as one of a database.
type queried struct {
	layer    *registry.Layer
	side     pairing.Side
	features []queriedFeature
	size     int
}

type queriedFeature struct{ id, geometry, properties []byte }

func (q *queried) ID(row int, _ []byte) []byte { return q.features[row].id }
func (q *queried) Geometry(row int) []byte     { return q.features[row].geometry }
func (q *queried) Properties(row int) []byte   { return q.features[row].properties }

// query reads the features that the options select. The layer may be nil.
func query(ctx context.Context, layer *registry.Layer, o Options) (*queried, error) {
	q := &queried{layer: layer}
	if layer == nil {
		return q, nil
	}
	description, err := layer.Describe(ctx)
	if err != nil {
		return nil, err
	}
	q.side = pairing.Side{Table: q, Columns: description.Properties, HasIDs: description.Key != ""}
	_, err = layer.Query(ctx, geo.Query{Limit: o.Limit + 1, BBox: o.Box}, func(feature []byte) error {
		if len(q.features) == o.Limit {
			return ErrMany
		}
		return q.add(feature)
	})
	return q, err
}

func (q *queried) add(feature []byte) error {
	q.size += len(feature)
	if q.size > maxQueriedBytes {
		return ErrMany
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, feature); err != nil {
		return fmt.Errorf("a feature is not JSON: %w", err)
	}
	text := compact.Bytes()
	q.side.Rows = append(q.side.Rows, int32(len(q.features)))
	q.features = append(q.features, queriedFeature{rawjson.Member(text, "id"), rawjson.Member(text, "geometry"), rawjson.Member(text, "properties")})
	return nil
}

// complete adds the features that only the other side has in the box, because they may have moved across its edge.
func (q *queried) complete(ctx context.Context, other *queried) error {
	has := make(map[string]bool, len(q.features))
	for _, f := range q.features {
		has[string(f.id)] = true
	}
	asked := 0
	for _, f := range other.features {
		if has[string(f.id)] || asked == maxDifferences/2 {
			continue
		}
		asked++
		found, err := q.layer.Get(ctx, string(rawjson.Plain(f.id)), geo.CRS{})
		if err == nil {
			err = q.add(found)
		}
		if err != nil && !errors.Is(err, geo.ErrFeatureNotFound) {
			return err
		}
	}
	return nil
}

// findQueried is Finder.Find for layers whose features have to be read with queries.
func findQueried(ctx context.Context, before, after *registry.Layer, o Options) (Differences, error) {
	old, err := query(ctx, before, o)
	if err != nil {
		return Differences{}, err
	}
	next, err := query(ctx, after, o)
	if err != nil {
		return Differences{}, err
	}
	if o.Box != nil && old.side.HasIDs && next.side.HasIDs {
		if err := errors.Join(old.complete(ctx, next), next.complete(ctx, old)); err != nil {
			return Differences{}, err
		}
	}
	result, err := pairing.Compare(ctx, old.side, next.side)
	if err != nil {
		return Differences{}, err
	}
	s := selection{candidates: result.Differences(), accepts: o.selects}
	return s.collect(ctx, describeColumns(result, next.side), result, old.side, next.side)
}
