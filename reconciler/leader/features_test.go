package leader

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// treesOf is a commit with a layer of as many trees.
func treesOf(sha string, trees int) *gitsync.Result {
	features := make([]string, trees)
	for i := range features {
		features[i] = fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[7,47]},"properties":{"name":"a tree"}}`, i)
	}
	data := []byte(`{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`)
	sum := sha256.Sum256(data)
	fetched := commitOf(sha, `{"services": [{"id": "s", "title": "S", "layers": [{"id": "trees", "title": "Trees", "datasource": "pg", "geometryType": "Point", "srid": 4326}]}]}`)
	fetched.Files[0].Content = []byte(`{"datasources": [{"id": "pg", "type": "GeoJSON", "path": "data/trees.geojson"}]}`)
	fetched.Files = append(fetched.Files, gitsync.File{
		Path: "environments/prod/data/trees.geojson", Content: data, SHA256: hex.EncodeToString(sum[:]), Size: int64(len(data)),
	})
	return fetched
}

// activate brings a candidate to all nodes.
func (r *rig) activate(c *Candidate) {
	r.t.Helper()
	r.upload(c)
	create := c.command(r.env().Sequence, r.in.Now)
	create.Voters = r.in.Voters
	r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: create}})
	for range 20 {
		if active := r.env().Active; active != nil && active.Digest == c.Digest && r.env().Operation == nil {
			return
		}
		if r.env().Operation != nil {
			r.answer(false, true, "a", "b", "c")
			r.answer(true, true, "a", "b", "c")
		}
		r.carryOut()
	}
	r.t.Fatalf("%s is not active: %+v", c.Commit, r.env().Operation)
}

// The plan of a commit says how many features change. The policy in effect says which loss raises the risk.
func TestPlanCountsFeatures(t *testing.T) {
	const shrinks = `"expectedChanges": ["count-dropped"],` // so that only the policy judges the loss
	const expected = "expectedChanges: count-dropped"
	strict := policyOf(t, func(p *policy.Policy) {
		p.RemovedFeaturesRisk = policy.RemovedFeatures{Share: 0.1, Risk: model.RiskCritical}
	})
	for _, test := range []struct {
		name   string
		policy *pb.PolicyValue
		trees  int
		risk   model.Risk
		line   string
	}{
		{"a few less", policyOf(t, func(*policy.Policy) {}), 5, model.RiskLow, "Layer: trees (features): 5 removed, of 10; " + expected},
		{"most of them gone", policyOf(t, func(*policy.Policy) {}), 4, model.RiskHigh,
			"Layer: trees (features): 6 removed, of 10; " + expected},
		{"a strict policy", strict, 8, model.RiskCritical, "Layer: trees (features): 2 removed, of 10"},
		{"more", strict, 12, model.RiskLow, "Layer: trees (features): 2 added, of 10"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newRig(t, test.policy)
			l := r.newWatcher()
			l.Compare = func(before, after *model.Model, open func(string) io.WriterTo) []plans.LayerData {
				return new(compare.Comparer).Models(t.Context(), before, after, open)
			}
			first := find(t, l, r, treesWith("c1", 10, shrinks), 1)
			if len(first.Problems) > 0 || first.plan.Added[1].Data.String() != "10 added" {
				t.Fatalf("%v, %+v", first.Problems, first.plan.Added)
			}
			reserve := fsm.ReserveData("prod", first.Digest, first.Commit, references(first.Data))[0]
			r.apply(reserve)
			r.replicate(reserve.GetReserveData())
			r.activate(first)
			second := find(t, l, r, treesWith("c2", test.trees, shrinks), 1)
			var text strings.Builder
			if err := (plans.TextFormat{}).Write(&text, second.plan); err != nil {
				t.Fatal(err)
			}
			if second.plan.Risk != test.risk || !strings.Contains(text.String(), test.line+"\n") {
				t.Errorf("the risk is %v:\n%s", second.plan.Risk, &text)
			}
			if stored, err := plans.Decode(second.planJSON); err != nil || stored.Modified[0].Data.Removed != max(0, 10-test.trees) {
				t.Errorf("%+v, %v", stored, err)
			}
			if got := second.command(1, start).GetRisk(); got != pb.RiskValue(test.risk) {
				t.Errorf("the command has the risk %v", got)
			}
		})
	}
}
