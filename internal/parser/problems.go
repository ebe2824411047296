package parser

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// problems collects findings about files that are read in one dialect.
type problems struct {
	dialect model.Dialect
	needed  model.Problem // the first place that an earlier dialect would refuse or read otherwise
	least   model.Dialect // the earliest dialect that reads needed as it is meant; 0 if every dialect does
	must    bool          // an earlier dialect would publish what the files hide
	list    []model.Problem
	counts  [2]int        // by severity, shown or not
	ignored model.Problem // see Parsed.Ignored
}

// full reports whether there are too many problems of this severity already. It then counts one more.
func (p *problems) full(severity model.Severity) bool {
	if p.counts[severity] < model.MaxProblems {
		return false
	}
	p.counts[severity]++
	return true
}

func (p *problems) add(problem model.Problem) {
	if p.full(problem.Severity) {
		return
	}
	p.counts[problem.Severity]++
	p.list = append(p.list, problem)
}

// sorted returns the problems by file and place, followed by the numbers of those that were only counted.
func (p *problems) sorted() []model.Problem {
	slices.SortStableFunc(p.list, func(a, b model.Problem) int {
		return cmp.Or(strings.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	for severity, count := range p.counts {
		if count > model.MaxProblems {
			p.list = append(p.list, model.Problem{
				Severity: model.Severity(severity), Code: model.CodeMore, Count: count - model.MaxProblems,
				Message: fmt.Sprintf("%d more problems of severity %s are not shown", count-model.MaxProblems, model.Severity(severity)),
			})
		}
	}
	return p.list
}

// join adds a property's name to the path of its object.
func join(path, name string) string {
	if !plainName(name) {
		return path + "[" + excerpt.Quote(name) + "]"
	}
	if path == "" {
		return name
	}
	return path + "." + name
}

func plainName(name string) bool {
	return name != "" && len(name) <= excerpt.MaxQuoted && strings.IndexFunc(name, func(r rune) bool {
		return r > 0x7e || !(isLetter(byte(r)) || isDigit(byte(r)) || r == '_' || r == '-' || r == '$')
	}) < 0
}
