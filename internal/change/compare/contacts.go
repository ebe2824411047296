package compare

import (
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// addContactSigns flags each column in which readers would get contact details, such as phone numbers, for the first
// time. The plan lists these columns among the signs of a broken export, with the code "contact-details". `found` has the
// comparison result for each element of `pairs`, and is updated in place. addContactSigns also appends a result for each
// private layer that gains readers while its data stays the same.
func (c *Comparer) addContactSigns(
	ctx context.Context, from *files, before, after *model.Model, pairs []plans.DataPair, found []plans.LayerData,
) []plans.LayerData {
	search := &contactSearch{Comparer: c, from: from, before: before}
	for i, p := range pairs {
		if p.New.SHA256 != "" {
			search.complete(ctx, p, &found[i])
		}
	}
	for _, p := range pairsWithNewReaders(before, after, pairs) {
		data := plans.LayerData{Layer: p.After, SameData: true, Change: datachange.Summary{Compared: true}, Expected: expectedSigns(p)}
		search.complete(ctx, p, &data)
		found = append(found, data)
	}
	return found
}

// pairsWithNewReaders returns the file-backed layers whose data are unchanged, but that become readable by people who could
// not read them before.
func pairsWithNewReaders(before, after *model.Model, changed []plans.DataPair) (pairs []plans.DataPair) {
	private := map[string]*model.Layer{}
	for layer := range model.OrEmpty(before).Layers() {
		if layer.Private {
			private[strings.ToLower(layer.ID)] = layer
		}
	}
	for _, p := range changed {
		delete(private, strings.ToLower(p.Layer().ID))
	}
	if len(private) == 0 {
		return nil
	}
	for _, p := range plans.DataPairs(nil, after) {
		p.Before = private[strings.ToLower(p.After.ID)]
		if p.Before != nil && !p.Before.ReadersInclude(p.After) {
			pairs = append(pairs, p)
		}
	}
	return pairs
}

// contactSearch finds the columns with contact details that the new model shows to readers for the first time.
type contactSearch struct {
	*Comparer

	from   *files
	before *model.Model
	// served has the layers of `before`, grouped by data source and table (see originKey). It is built on first use.
	served map[string][]plans.DataPair
}

func originKey(layer *model.Layer) string {
	return strings.ToLower(layer.DataSource) + ":" + layer.Table
}

// complete updates data.Change.Signs so that it flags each column in which p.After shows contact details for the first
// time. Normally the comparison of the features has already found these columns. A separate search is needed if the layer
// is new, is too large to compare, or has new readers.
func (s *contactSearch) complete(ctx context.Context, p plans.DataPair, data *plans.LayerData) {
	signs := slices.Clone(data.Change.Signs) // copy, because the original is cached
	paired := data.Replaced && data.Change.Compared && p.Before.ReadersInclude(p.After)
	if !paired && !s.SkipChecks {
		signs = slices.DeleteFunc(signs, datachange.Sign.IsContactDetails)
		columns, err := s.gainedColumns(ctx, p)
		if err != nil && data.ImportError == nil && !model.HasErrors(data.Problems) {
			data.Failure = "the search for contact details failed: " + firstLine(err.Error())
		}
		for _, column := range columns {
			signs = append(signs, datachange.ContactDetails(column))
		}
	}
	data.Change.Signs = signs
}

// gainedColumns returns the columns of p.After that contain contact details. It omits a column that already showed
// contact details to all readers of p.After before the change.
func (s *contactSearch) gainedColumns(ctx context.Context, p plans.DataPair) ([]string, error) {
	columns, err := s.contactColumns(ctx, p.NewSource, p.After)
	if len(columns) == 0 {
		return nil, err
	}
	without := func(source *model.DataSource, layer *model.Layer) {
		if layer != nil && layer.ReadersInclude(p.After) {
			known, _ := s.contactColumns(ctx, source, layer) // if the old data cannot be read, the sign stays
			columns = slices.DeleteFunc(columns, func(column string) bool { return slices.Contains(known, column) })
		}
	}
	without(p.OldSource, p.Before)
	for _, other := range s.servedFrom(originKey(p.After)) {
		if other.After.Filter == "" || other.After.Filter == p.After.Filter {
			without(other.NewSource, other.After)
		}
	}
	return columns, nil
}

func (s *contactSearch) servedFrom(key string) []plans.DataPair {
	if s.served == nil {
		s.served = map[string][]plans.DataPair{}
		for _, p := range plans.DataPairs(nil, s.before) {
			s.served[originKey(p.After)] = append(s.served[originKey(p.After)], p)
		}
	}
	return s.served[key]
}

// contactColumns returns the columns of layer that contain contact details. That requires reading all features, so the result
// is cached. It returns nil for a layer that is not backed by a file.
func (s *contactSearch) contactColumns(ctx context.Context, source *model.DataSource, layer *model.Layer) (columns []string, err error) {
	v, err := s.from.view(ctx, source, layer)
	if v == nil {
		return nil, err
	}
	defer v.close()
	key := model.SignContactDetails + v.key()
	if known, ok := s.known.Get(key); ok {
		return slices.Clone(known.contactColumns), nil
	}
	err = v.guard(func() (err error) {
		columns, err = pairing.ContactColumns(ctx, v.side)
		return err
	})
	if err != nil {
		return nil, err
	}
	s.known.Add(key, outcome{contactColumns: columns}, 2*len(key))
	return slices.Clone(columns), nil
}
