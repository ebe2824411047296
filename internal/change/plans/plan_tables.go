package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// reasonCheckFailed is the code of the reason for a failing check with the severity Warning.
const reasonCheckFailed = "check-failed"

// TableData is what a plan knows about the table of a database layer.
type TableData struct {
	// Fits means that the table exists, and has all that the layer needs.
	Fits bool
	// Key is the column of the feature ids, and Columns are those that features can show. They are set if the table fits.
	Key     string
	Columns []string
	// Replaced means that the layer gets other rows, and that the totals of both sides are known.
	Replaced bool
	// Incomplete means that a query failed or timed out, so that signs may be missing.
	Incomplete bool
}

// keyByCode identifies the reasons from the given index on by layer and code. The counts in their messages change all
// day, which must not reset an approval.
func (d *differ) keyByCode(first int) {
	reasons := d.plan.Reasons[first:]
	risks := d.plan.Risks[len(d.plan.Risks)-len(reasons):]
	for i := range reasons {
		r := &reasons[i]
		r.Key = r.Kind.Qualify(r.Subject) + ": " + r.Code
		risks[i] = r.Key
	}
}

// KeepTableSigns copies what the plan found in each table to a later look at it that is incomplete. A timeout thus
// neither lowers the risk, nor makes an approved sign count as new in the plan after it.
func (p Plan) KeepTableSigns(later []LayerData) {
	found := map[string]*datachange.Summary{}
	for _, line := range p.Modified {
		if line.Kind == KindLayer {
			found[line.ID] = line.Data
		}
	}
	for i := range later {
		data := &later[i]
		if data.Table == nil || !data.Table.Incomplete {
			continue
		}
		if len(data.FailedChecks) == 0 {
			data.FailedChecks = p.reasonMessages(data.Layer.ID, reasonCheckFailed)
		}
		if earlier := found[data.Layer.ID]; earlier != nil && !data.SameData {
			keepFindings(&data.Change, earlier)
		}
	}
}

func (p Plan) reasonMessages(subject, code string) (messages []string) {
	for _, r := range p.Reasons {
		if r.Subject == subject && r.Code == code {
			messages = append(messages, r.Message)
		}
	}
	return messages
}

func keepFindings(c, earlier *datachange.Summary) {
	for _, sign := range earlier.Signs {
		if !hasSign(c.Signs, sign.Code) {
			c.Signs = append(slices.Clip(c.Signs), sign)
		}
	}
	if c.Columns == nil {
		c.Columns = earlier.Columns
	}
	c.Risk = max(c.Risk, earlier.Risk)
}
