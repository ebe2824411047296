// Package parsertest parses the configurations that the tests of other packages write.
package parsertest

import (
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// Parse reads files in the newest dialect. The model is nil if one of the problems is an error.
func Parse(environment string, files []parser.File) (*model.Model, []model.Problem) {
	parsed := parser.ParseWith(model.NewestDialect, environment, files, nil)
	return parsed.Model, parsed.Problems
}
