package planning

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// I40
func TestWhichEnvironmentsArePrivateByDefault(t *testing.T) {
	several := []string{"production", "staging", "dev", "qa"}
	for name, test := range map[string]struct {
		defaults    AccessDefaults
		environment string
		all         []string
		want        bool
	}{
		"production":              {environment: "production", all: several},
		"another name":            {environment: "qa", all: several},
		"staging":                 {environment: "staging", all: several, want: true},
		"a short name":            {environment: "dev", all: several, want: true},
		"the only environment":    {environment: "staging", all: []string{"staging"}},
		"honua dev":               {defaults: AccessDefaults{OpenPreviews: true}, environment: "staging", all: several},
		"enforced authentication": {defaults: AccessDefaults{Enforced: true}, environment: "production", all: several, want: true},
	} {
		if got := test.defaults.PrivateAmong(test.environment, slices.Values(test.all)); got != test.want {
			t.Errorf("%s: private is %t", name, got)
		}
	}
}

// I40: the layers' own files stay the same, but strangers gain access.
func TestOpeningAnEnvironmentThatIsPrivateByDefaultIsAHighRisk(t *testing.T) {
	const layer = `"table": "parcels"`
	for _, private := range []bool{false, true} {
		plan, _ := Make(Request{
			Before: version(t, layer, ""), After: version(t, layer, `"Ogc": {"Access": "public"}`), PrivateByDefault: private,
		})
		if (plan.Risk >= model.RiskHigh) != private {
			t.Errorf("private by default is %t, and the risk is %s", private, plan.Risk)
		}
	}
}
