package leader

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model/modeltest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I40. The head removes parks and roads, and shows wells.
func TestHeadHidesFurtherLayersOnlyAfterARestore(t *testing.T) {
	active := modeltest.FromText("parks p=1; roads r=2; wells w=3")
	head := modeltest.FromText("wells w=3")
	for name, test := range map[string]struct {
		env  fsm.Environment
		want string
	}{
		"none was hidden":            {fsm.Environment{}, ""},
		"one was hidden":             {fsm.Environment{HiddenLayers: []string{"roads"}}, "roads"},
		"the head shows one again":   {fsm.Environment{HiddenLayers: []string{"parks", "wells"}}, "parks"},
		"all were hidden":            {fsm.Environment{HiddenLayers: []string{fsm.AllLayers}}, "parks roads"},
		"all, merged with one":       {fsm.Environment{HiddenLayers: []string{fsm.AllLayers, "roads"}}, "parks roads"},
		"after a restore":            {fsm.Environment{AwaitsHead: true}, "parks roads"},
		"after a restore, one shown": {fsm.Environment{AwaitsHead: true, HiddenLayers: []string{"wells"}}, "parks roads"},
	} {
		if got := strings.Join(slices.Compact(slices.Sorted(slices.Values(stillHidden(Inputs{State: fsm.New()}, &test.env, active, head)))), " "); got != test.want {
			t.Errorf("%s: %q stay private, want %q", name, got, test.want)
		}
	}
}

func TestCorrectionNamesTheFirstTenRevertedLayers(t *testing.T) {
	for added, want := range map[int]int{9: 9, 10: 10, 11: 10} {
		r := newCorrectionRig(t, pb.RiskValue_RISK_VALUE_LOW)
		var layers []string
		for i := range added {
			layers = append(layers, fmt.Sprintf("layer%02d", i))
		}
		r.record("c2", append([]string{"roads", "parks"}, layers...)...)
		found := corrections(nil, r.store.State(), r.env(), "c3", r.env().Active.Digest)
		if len(found) != 1 || !slices.Equal(found[0].GetReverted(), layers[:want]) {
			t.Errorf("the head reverts %d layers: %v", added, found)
		}
	}
}
