package layeredit

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// findTableKeys is findKeys for a database table. It returns none if the table's own key looks stable. Otherwise that key
// comes last, after the columns that would be better.
func findTableKeys(ctx context.Context, table *registry.Layer, found *registry.Discovery) ([]key, error) {
	own := key{name: found.Layer.IDColumn, ofTable: true}
	surveys, err := table.SurveyColumns(ctx, []string{own.name})
	isRowNumber := surveys[own.name].CountsUp || counterName().MatchString(columnname.Words(own.name))
	if err != nil || !isRowNumber {
		return nil, err
	}
	candidates := slices.DeleteFunc(slices.Clone(found.Columns), func(c model.Property) bool { return c.Name == own.name || !mayBeKey(c) })
	surveys, err = table.SurveyColumns(ctx, model.PropertyNames(candidates))
	if err != nil {
		return nil, err
	}
	survey := func(column string) valueSurvey { return surveyOf(surveys[column]) }
	better := rankKeys(candidates, valueSurvey{unique: true, countsUp: true}, survey, []string{found.Layer.ID, found.Layer.Table})
	return append(better, own), nil
}

func surveyOf(column geo.ColumnSurvey) valueSurvey {
	s := valueSurvey{unique: column.Unique, countsUp: column.CountsUp, haveDigits: true, areUUIDs: true}
	for _, value := range column.Sample {
		s.unique = s.unique && isUsableID([]byte(value))
		s.add([]byte(value))
	}
	return s
}

// findTableRowNumbers returns the value of rowNumbers.columns for a database table.
func findTableRowNumbers(ctx context.Context, table *registry.Layer, found *inspection) (map[string]string, error) {
	isRowKey := func(name string) bool { return name == found.Layer.IDColumn && len(found.keys) > 0 } // see findTableKeys
	candidates := slices.DeleteFunc(model.PropertyNames(found.Columns), func(name string) bool { return !isRowKey(name) && !IsCounterName(name) })
	if len(candidates) == 0 {
		return nil, nil
	}
	surveys, err := table.SurveyColumns(ctx, candidates)
	columns := map[string]string{}
	for name, survey := range surveys {
		if len(survey.Sample) > 0 && (survey.CountsUp || isRowKey(name)) {
			columns[name] = survey.Sample[0]
		}
	}
	return columns, err
}
