package model

import "slices"

// Severity says whether a problem stops a configuration.
type Severity int

// An Error stops the configuration; a Warning is shown and nothing more.
const (
	Error Severity = iota
	Warning
)

// String is "error" or "warning".
func (s Severity) String() string {
	if s == Warning {
		return "warning"
	}
	return "error"
}

// Problem is one finding in a configuration file.
type Problem struct {
	Position
	Field    string // path of the value, like services[0].layers[2].srid; empty where there is none
	Message  string // what is wrong and what would be right; never a connection string
	Severity Severity
	Code     string // one of the Code constants
	// Topic distinguishes warnings with the same Code and Field, and Count is the number of occurrences that a warning
	// stands for, where 0 means one. Plans compare them to find the warnings that are new or worse.
	Topic string `json:",omitempty"`
	Count int    `json:",omitempty"`
}

// Error prints `file:line:col: field: message`, without what is not known.
func (p Problem) Error() string {
	text := p.Message
	if p.Field != "" {
		text = p.Field + ": " + text
	}
	if p.File != "" {
		text = p.Position.String() + ": " + text
	}
	return text
}

// HasErrors reports whether a problem of severity Error is among them.
func HasErrors(problems []Problem) bool {
	for _, problem := range problems {
		if problem.Severity == Error {
			return true
		}
	}
	return false
}

// NewProblems returns those of the problems that are not among the earlier ones. Positions do not count, because lines move.
func NewProblems(problems, earlier []Problem) []Problem {
	known := make(map[string]bool, len(earlier))
	for _, p := range earlier {
		known[p.Message] = true
	}
	return slices.DeleteFunc(slices.Clone(problems), func(p Problem) bool { return known[p.Message] })
}

// MaxProblems is the maximum number of problems that are reported for each severity. It bounds the memory that a file full
// of mistakes can use.
const MaxProblems = 1000
