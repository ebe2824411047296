package identity

import (
	"strconv"
	"strings"
	"uuid"
)

// The id of a recovery also says where its timeline left the earlier ones, as PostgreSQL's history files do. It has the form
// UUID@TERM@TERM, with the last term of each earlier timeline. So the terms reach every node that learns the id, through nodes
// of any release. Recoveries of 0.13 and earlier have left no term.
const termSeparator = "@"

func nextRecoveryID(previous string, lastTerm uint64) string {
	parts := strings.Split(previous, termSeparator)
	parts[0] = uuid.New().String()
	return strings.Join(append(parts, strconv.FormatUint(lastTerm, 10)), termSeparator)
}

// Timeline is a number of recoveries, with the id of the last one.
type Timeline struct {
	Number uint64
	ID     string
}

// ForkTerm returns the last term that this timeline has of an earlier one, if it is known.
func (t Timeline) ForkTerm(earlier uint64) (term uint64, known bool) {
	terms := strings.Split(t.ID, termSeparator)[1:]
	if earlier >= t.Number || t.Number-earlier > uint64(len(terms)) {
		return 0, false
	}
	term, err := strconv.ParseUint(terms[uint64(len(terms))-(t.Number-earlier)], 10, 64)
	return term, err == nil
}

// OfEntry returns the number of the timeline in which an entry of a term was written. A log whose recovery was never started
// ends in an earlier one.
func (t Timeline) OfEntry(term uint64) uint64 {
	number := t.Number
	for ; number > 0; number-- {
		if fork, known := t.ForkTerm(number - 1); !known || term > fork {
			break
		}
	}
	return number
}
