package postgis

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
)

// ScanText passes some columns of each row of a table to visit, as text. It uses one statement, so the statement
// timeout bounds it. Null is empty, and the slice is reused.
func (s *source) ScanText(ctx context.Context, name string, columns []string, visit func(values []string)) error {
	return s.borrow(ctx, name, func(conn *session) error {
		t, err := s.tables.load(ctx, conn, name)
		if err != nil {
			return failed(ctx, s.where, err)
		}
		if t == nil {
			return fmt.Errorf("found no table or view %q in the database", name)
		}
		selected := make([]string, len(columns))
		values := make([]string, len(columns))
		targets := make([]any, len(columns))
		for i, column := range columns {
			c := t.column(column)
			if c == nil {
				return fmt.Errorf("the table %q has no column %q", name, column)
			}
			selected[i] = "coalesce(" + c.quoted + asText + ", '')"
			targets[i] = &values[i]
		}
		rows, err := conn.Query(ctx, "SELECT "+strings.Join(selected, ", ")+" FROM "+t.quoted+" AS t")
		if err == nil {
			_, err = pgx.ForEachRow(rows, targets, func() error {
				visit(values)
				return nil
			})
		}
		if err != nil {
			return failed(ctx, s.where, err)
		}
		return nil
	})
}
