package clusterapply

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
)

func TestCallerStaysAdminByTheirNameOrAnyOfTheirGroups(t *testing.T) {
	s := newSite()
	s.edit(`, "Auth": {
		"Identities": {"Olga": {"Roles": ["admin"]}, "joe": {"Roles": ["viewer"]}},
		"Oidc": {"Issuer": "https://id.example", "Audience": "honua", "Groups": {
			"ops": {"Roles": ["admin"]}, "staff": {"Roles": ["viewer"]}, "testers": {"Roles": ["admin@staging"]}}}}`)
	next := must(config.Parse("next", must(s.Nodes[0].Archive.Settings(nodearchive.Layout{})), nil))
	for _, test := range []struct {
		name   string
		groups []string
		want   bool
	}{
		{"olga", nil, true},
		{"olga", []string{"staff"}, true},
		{"joe", []string{"ops"}, true},
		{"eve", []string{"ops", "staff"}, true},
		{"eve", []string{"staff", "ops"}, true},
		{"joe", []string{"staff", "testers"}, false},
		{"eve", nil, false},
	} {
		caller := Caller{Name: test.name, Authentication: auth.ByOIDC, Groups: test.groups}
		if got := caller.staysAdmin(next, nil); got != test.want {
			t.Errorf("%s in %q stays an admin: %t", test.name, test.groups, got)
		}
	}
}
