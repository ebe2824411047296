package planning

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// I40
func TestWhichEnvironmentsArePrivateByDefault(t *testing.T) {
	for name, test := range map[string]struct {
		defaults    AccessDefaults
		environment string
		want        bool
	}{
		"production":              {environment: "production"},
		"its short name":          {environment: "prod"},
		"another name":            {environment: "qa", want: true},
		"a name like it":          {environment: "production-copy", want: true},
		"staging":                 {environment: "staging", want: true},
		"honua dev":               {defaults: AccessDefaults{OpenPreviews: true}, environment: "staging"},
		"enforced authentication": {defaults: AccessDefaults{Enforced: true}, environment: "production", want: true},
	} {
		if got := test.defaults.PrivateByName(test.environment); got != test.want {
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
