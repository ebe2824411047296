package compare

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// findings returns what staging would find, given a view or the error of opening it. Trouble of this machine is no finding:
// the commit is not to blame for it.
func findings(v *view, err error) (found []geo.Finding) {
	filter, isFilter := errors.AsType[*cql.Error](err)
	switch {
	case errors.Is(err, dataset.ErrInvalid):
		return []geo.Finding{{Field: "datasource", Code: geo.CodeSourceUnavailable, Message: err.Error()}}
	case isFilter:
		return []geo.Finding{{Field: "filter", Code: geo.CodeFilter, Message: fmt.Sprintf("the filter cannot be read: %v", filter)}}
	case v == nil:
		return nil
	}
	_ = v.guard(func() error {
		found = v.index.Check(v.layer)
		return nil
	})
	// Most files have no ids. The plan says what follows from that, and a warning in every plan would not be read.
	return slices.DeleteFunc(found, func(f geo.Finding) bool { return f.Code == geo.CodeOrder })
}

// maxReason limits what a reason quotes of an error, in bytes.
const maxReason = 300

func firstLine(text string) string {
	text, _, _ = strings.Cut(text, "\n")
	return excerpt.Bytes(text, maxReason)
}
