package postgis

import (
	"context"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// recheck reads all damaged rows of a layer again, and forgets those that were repaired, emptied or deleted.
func (s *source) recheck(ctx context.Context, layer *model.Layer) error {
	if s.unconvertibleOf(layer) == nil && len(s.damaged.Features(layer)) == 0 {
		return nil
	}
	err := s.withConnection(ctx, layer, func(conn *session, t *table) error {
		x, err := s.newExclusion(ctx, conn, layer, t, geo.WGS84)
		if err != nil {
			return err
		}
		if err := x.forgetChanged(ctx); err != nil {
			return err
		}
		return x.rereadDamaged(ctx)
	})
	if isDataException(err) { // the ids no longer fit the type of their column
		for _, id := range s.damaged.Features(layer) {
			s.damaged.Repaired(layer, id)
		}
		s.unconvertible.Delete(unconvertibleKeyOf(layer))
		return nil
	}
	known := s.unconvertibleOf(layer)
	if known != nil && len(known.hashes) == 0 && len(s.damaged.Features(layer)) == 0 {
		s.unconvertible.Delete(unconvertibleKeyOf(layer)) // if there are more such rows, a statement fails and finds them
	}
	return err
}

// forgetChanged stops leaving out the rows whose geometry has changed, and clears the damage of rows that have none.
func (x *exclusion) forgetChanged(ctx context.Context) error {
	damaged := x.source.damaged.Features(x.layer)
	var before map[string]string
	if known := x.source.unconvertibleOf(x.layer); known != nil {
		before = known.hashes
	}
	now, err := x.hashes(ctx, slices.AppendSeq(append([]string{}, damaged...), maps.Keys(before)))
	if err != nil {
		return err
	}
	x.source.updateUnconvertible(x.layer, x.domain, func(hashes map[string]string) {
		for id, hash := range before {
			if now[id] != hash {
				delete(hashes, id)
			}
		}
	})
	for _, id := range damaged {
		if now[id] == "" {
			x.source.damaged.Repaired(x.layer, id)
		}
	}
	return nil
}

// rereadDamaged reads the damaged rows as a page would, which clears those that can be shown again.
func (x *exclusion) rereadDamaged(ctx context.Context) error {
	s := x.source
	p := x.mapping
	damaged := s.damaged.Features(x.layer)
	if len(damaged) == 0 {
		return nil
	}
	err := x.searchRows(ctx, slices.Clone(damaged)) // a row can change and still be wrong
	x.save()
	if err != nil {
		return err
	}
	st := newStatement()
	st.without = s.excluded(x.layer, p)
	p.addColumns(st, geo.Query{})
	x.among(st, damaged)
	_, err = s.rows(ctx, x.conn, x.layer, p, st, geo.CRS{}, func([]byte) (bool, error) { return true, nil })
	return err
}
