package pairing

import (
	"bytes"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const (
	// A column has a form if formPercent of its values have it, and it has minFormValues or more.
	formPercent   = 95
	minFormValues = 20
	// A number is out of range from rangeFactor times the largest earlier one.
	rangeFactor = 20
)

// formSurvey describes the earlier values of a column.
type formSurvey struct {
	counts  map[form]int
	total   int
	largest float64
	// hasFractions means that a number is no integer.
	hasFractions bool
	// usual is the form of nearly all values, or zero.
	usual form
	// exceptions has the hashes of the values without that form. One more "unknown" among numbers is nothing new.
	exceptions map[uint64]bool
}

// changedForms finds new values that break the form of their column, lie far beyond its range, or lose leading zeros.
func (r *Result) changedForms(t *tally) Evidence {
	m := r.matcher
	features := slices.Concat(t.revalued, m.next.unpaired)
	clauses, affected := m.lostZeros(t)
	if len(features)+len(affected) == 0 {
		return Evidence{}
	}
	surveys := m.surveyForms(m.columnsWithNewValues(features))
	broken := make([]int, len(m.columns))
	tooLarge := make([]int, len(m.columns))
	for _, j := range features {
		for column, value := range m.next.knownValues(j) {
			s := &surveys[column]
			if s.usual == (form{}) {
				continue
			}
			found, magnitude := formOf(value)
			switch {
			case found != s.usual && s.isHarmlessVariant(found, value):
				continue
			case found != s.usual && !s.exceptions[m.hashUntyped(value)]:
				broken[column]++
			case s.largest > 0 && magnitude >= rangeFactor*s.largest:
				tooLarge[column]++
			default:
				continue
			}
			affected = append(affected, j)
		}
	}
	if len(affected) == 0 {
		return Evidence{}
	}
	return Evidence{
		Code: model.SignFormChanged, Rows: m.rowsAmong(affected),
		Message: quantity.List(append(clauses, m.formClauses(surveys, broken, tooLarge)...), maxNamedColumns),
	}
}

func (m *matcher) formClauses(surveys []formSurvey, broken, tooLarge []int) (clauses []string) {
	for column, c := range m.columns {
		if count := broken[column]; count > 0 {
			clauses = append(clauses, fmt.Sprintf("%s unlike the %s in %s",
				english.Plural(count, "new value is", "new values are"), surveys[column].usual.kind.plural(), c.Name))
		}
		if count := tooLarge[column]; count > 0 {
			clauses = append(clauses, fmt.Sprintf("%s at least %d times the largest in %s",
				english.Plural(count, "new number is", "new numbers are"), rangeFactor, c.Name))
		}
	}
	return clauses
}

// columnsWithNewValues reports for each column whether one of some new features has a value that it did not have before.
func (m *matcher) columnsWithNewValues(features []int32) []bool {
	isNew := make([]bool, len(m.columns))
	for _, j := range features {
		i := m.next.partner[j]
		for column, value := range m.next.knownValues(j) {
			isNew[column] = isNew[column] || i == none || !bytes.Equal(value, m.old.values(i).values[column])
		}
	}
	return isNew
}

// surveyForms describes the wanted columns of the old features. The others have no usual form.
func (m *matcher) surveyForms(wanted []bool) []formSurvey {
	surveys := make([]formSurvey, len(m.columns))
	for column := range surveys {
		surveys[column].counts = map[form]int{}
	}
	for i := range int32(len(m.old.Rows)) {
		for column, value := range m.old.knownValues(i) {
			if !wanted[column] {
				continue
			}
			s := &surveys[column]
			s.total++
			if found, magnitude := formOf(value); found != (form{}) {
				s.counts[found]++
				s.largest = max(s.largest, magnitude)
				s.hasFractions = s.hasFractions || magnitude != math.Trunc(magnitude)
			}
		}
	}
	for column := range surveys {
		surveys[column].chooseForm()
	}
	if slices.ContainsFunc(surveys, func(s formSurvey) bool { return s.exceptions != nil }) {
		m.collectExceptions(surveys)
	}
	return surveys
}

func (s *formSurvey) chooseForm() {
	for candidate, count := range s.counts {
		if s.total < minFormValues || 100*count < formPercent*s.total {
			continue
		}
		s.usual = candidate
		if count < s.total {
			s.exceptions = map[uint64]bool{}
		}
	}
}

func (m *matcher) collectExceptions(surveys []formSurvey) {
	for i := range int32(len(m.old.Rows)) {
		for column, value := range m.old.knownValues(i) {
			s := &surveys[column]
			if s.exceptions == nil {
				continue
			}
			if found, _ := formOf(value); found != s.usual {
				s.exceptions[m.hashUntyped(value)] = true
			}
		}
	}
}

// knownValues yields the values of a feature by column, except for markers such as NA and strings of spaces.
func (s *side) knownValues(i int32) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		r := s.values(i)
		for _, column := range r.filled {
			value := r.values[column]
			onlySpaces := bytes.HasPrefix(value, []byte(`" `)) && len(bytes.Trim(value, `" `)) == 0
			if !missing(value) && !onlySpaces && !yield(column, value) {
				return
			}
		}
	}
}
