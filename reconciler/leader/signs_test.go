package leader

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// treesWith is treesOf with more members in the layer.
func treesWith(sha string, trees int, members string) *gitsync.Reading {
	reading := treesOf(sha, trees)
	for i, file := range reading.Files {
		if strings.HasSuffix(file.Path, "metadata.json") {
			reading.Files[i].Content = []byte(strings.Replace(string(file.Content), `"srid"`, members+`"srid"`, 1))
		}
	}
	return reading
}

func compareInProcess(t *testing.T) Compare {
	return func(before, after *model.Model, open func(string) io.WriterTo) []catalog.LayerData {
		return new(compare.Comparer).Models(t.Context(), before, after, open)
	}
}

// Format 5 is not enabled automatically while that would stop a layer which is deployed unattended.
func TestSignsKeepTheFormat(t *testing.T) {
	for name, test := range map[string]struct {
		trees     int
		members   string
		threshold model.Risk
		raises    bool
	}{
		"a sign":           {12, "", model.RiskHigh, false},
		"no sign":          {19, "", model.RiskHigh, true},
		"an expected sign": {12, `"expectedChanges": ["count-dropped"],`, model.RiskHigh, true},
		"nobody is asked":  {12, "", model.RiskCritical, true},
	} {
		r := newRig(t, policyOf(t, func(p *policy.Policy) { p.RequiresApproval, p.MinimumRiskLevelForApproval = false, test.threshold }))
		for _, id := range r.in.Voters {
			r.says(id, fsm.FifthFormat)
		}
		r.apply(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.ThirdFormat}}})
		watcher := NewBranchWatcher(r.store.State().Settings(), "main")
		watcher.Compare = compareInProcess(t)
		for _, reading := range []*gitsync.Reading{treesWith("c1", 20, test.members), treesWith("c2", test.trees, test.members)} {
			c := find(t, watcher, r, reading, 1)
			for _, d := range c.Data {
				r.apply(DataPart(c, d, 0, bundle.Compress))
			}
			r.activate(c)
		}
		r.in.Format, r.in.feeds = fsm.FifthFormat, feedCache{}
		raises := slices.ContainsFunc(r.plan().Proposals, func(p Proposal) bool { return p.Payload.GetRaiseFormat() != nil })
		if raises != test.raises {
			t.Errorf("%s: the format is raised: %t", name, raises)
		}
	}
}

func TestChecksOnTheLeader(t *testing.T) {
	const checks = `"checks": [{"count": {"min": 3}}],`
	for name, test := range map[string]struct {
		dialect      model.Dialect
		trees        int
		members      string
		code, reason string
	}{
		"they hold":                 {model.DialectV5, 3, checks, "", ""},
		"they fail":                 {model.DialectV5, 2, checks, "", "check_failed"},
		"the layer is wrong anyway": {model.DialectV5, 2, checks + `"idColumn": "none",`, "", "validation_failed"},
		"checks wait":               {model.DialectV4, 3, checks, codeFormat, ""},
		"expectedChanges does not":  {model.DialectV4, 3, `"expectedChanges": ["outliers"],`, "", ""},
	} {
		c := prepare("prod", "main", baseline{dialect: test.dialect, compare: compareInProcess(t)}, treesWith("c1", test.trees, test.members))
		if c.Code != test.code || c.ReasonCode != test.reason || len(c.Warnings) > 0 {
			t.Errorf("%s: code %q, reason %q, problems %q, warnings %q", name, c.Code, c.ReasonCode, c.Problems, c.Warnings)
		}
	}
}
