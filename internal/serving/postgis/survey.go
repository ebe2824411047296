package postgis

import (
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// surveySample is how many rows are read of all columns. Most columns repeat a value that early, and need no scan.
	surveySample = 1000
	// surveyValueLength cuts the values of the sample, in characters. Longer ones are no keys.
	surveyValueLength = "256"
)

// SurveyColumns returns the columns that are unique and complete. Beyond maxCounted rows, only an index shows that.
func (s *source) SurveyColumns(ctx context.Context, name string, columns []string) (map[string]geo.ColumnSurvey, error) {
	found := map[string]geo.ColumnSurvey{}
	err := s.borrow(ctx, name, func(conn *session) error {
		t, err := s.tables.load(ctx, conn, name)
		if err == nil && t != nil {
			err = t.survey(ctx, conn, columns, found)
		}
		if err != nil {
			return failed(ctx, s.where, err)
		}
		return nil
	})
	return found, err
}

func (t *table) survey(ctx context.Context, q rowQuerier, names []string, found map[string]geo.ColumnSurvey) error {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return t.column(name) == nil })
	var selected []string
	for _, name := range names {
		selected = append(selected, "coalesce(pg_catalog.left("+t.column(name).quoted+asText+", "+surveyValueLength+"), '')")
	}
	rows, err := q.Query(ctx, "SELECT ARRAY["+strings.Join(selected, ", ")+"]::text[] FROM "+t.quoted+" AS t LIMIT $1", surveySample)
	if err != nil {
		return err
	}
	sample, err := pgx.CollectRows(rows, pgx.RowTo[[]string])
	if err != nil {
		return err
	}
	for i, name := range names {
		var values []string
		for _, row := range sample {
			values = append(values, row[i])
		}
		if distinct := slices.Compact(slices.Sorted(slices.Values(values))); len(distinct) < len(values) {
			continue
		}
		survey, err := t.surveyColumn(ctx, q, t.column(name))
		if err != nil {
			return err
		}
		if survey.Unique {
			survey.Sample = values
			found[name] = survey
		}
	}
	return nil
}

func (t *table) surveyColumn(ctx context.Context, q rowQuerier, c *column) (survey geo.ColumnSurvey, err error) {
	distinct := "pg_catalog.count(DISTINCT v" + asText + ` COLLATE "C")`
	indexed := c.notNull && slices.Contains(t.unique, c.name)
	if indexed {
		distinct = "pg_catalog.count(v)"
	}
	span := "0"
	if c.hasType("int2", "int4", "int8") {
		span = "coalesce(pg_catalog.max(v)::numeric - pg_catalog.min(v) + 1, 0)"
	}
	statement := "SELECT pg_catalog.count(*), " + distinct + ", " + span + " = pg_catalog.count(*) FROM (SELECT " + c.quoted + " AS v FROM " +
		t.quoted + " AS t LIMIT $1) s"
	var rows, values int
	var consecutive bool
	if err := q.QueryRow(ctx, statement, maxCounted).Scan(&rows, &values, &consecutive); err != nil {
		return survey, err
	}
	survey.Unique = rows > 0 && values == rows && (indexed || rows < maxCounted)
	survey.CountsUp = survey.Unique && consecutive
	return survey, nil
}
