package parser

import "github.com/honua-io/honua-gitops/internal/model"

// Parse reads files in the newest dialect.
func Parse(environment string, files []File) (*model.Model, []model.Problem) {
	parsed := ParseIn(model.NewestDialect, environment, files)
	return parsed.Model, parsed.Problems
}

// ParseIn reads files in a dialect, without other data files.
func ParseIn(dialect model.Dialect, environment string, files []File) Parsed {
	return ParseWith(dialect, environment, files, nil)
}
