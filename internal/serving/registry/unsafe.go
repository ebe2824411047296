package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
)

// A deployment is refused if it would publish an omitted column as the id, or ignore a security setting (I40). A version
// that is served already, or that returns with a rollback or a restore, only gets a warning.

// checkPublicID reports a table's key whose values are published although the layer does not list it. An index checks the
// ids of files itself.
func (l *Layer) checkPublicID(ctx context.Context) ([]geo.Finding, error) {
	if !l.definition.OmitsColumn(l.shaped().IDColumn) {
		return nil, nil
	}
	rows, err := l.Rows(ctx)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return rows.PublicID(l.definition), nil
}

// checkProtections returns an error for each keyword that asks for a protection which Honua does not have. It connects to
// nothing, and leaves out the connection strings that the active model has too (I25). active may be nil.
func (r *Registry) checkProtections(m, active *model.Model) (problems []model.Problem) {
	inUse := map[string]bool{}
	for _, source := range model.OrEmpty(active).DataSources {
		inUse[source.ConnectionString] = true
	}
	for _, source := range m.DataSources {
		if source.Type != model.TypePostgreSQL || inUse[source.ConnectionString] {
			continue
		}
		text := source.ConnectionString
		if r.checkSecretFiles(text) != nil { // opening the source reports it
			continue
		}
		if expanded, err := r.expander.Expand(text); err == nil { // else opening the source reports it
			text = expanded
		}
		parsed, err := connstring.Parse(text)
		if err != nil {
			continue
		}
		for _, keyword := range parsed.Ignored {
			problems = append(problems, model.Problem{
				Position: source.Pos, Severity: model.Error, Code: geo.CodeConnectionString,
				Message: fmt.Sprintf("data source %q: %s asks for a protection that Honua does not have; remove it, and use sslmode=verify-full", source.ID, keyword),
			})
		}
	}
	return problems
}
