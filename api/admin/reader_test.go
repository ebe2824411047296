package admin

import (
	"fmt"
	"slices"
	"testing"
)

func TestReadersOfAPrivateService(t *testing.T) {
	for _, test := range []struct {
		key    string
		role   Role
		reads  []string
		grants string
	}{
		{"production", Viewer, []string{"production/Staff", "production/open"}, "production  ROLE_VIEWER"},
		{AllEnvironments, Deployer, []string{"production/Staff", "production/open", "staging/Staff"}, "  ROLE_DEPLOYER"},
		{"reader@*", NoRole, []string{"production/Staff", "production/open", "staging/Staff"}, "  ROLE_READER"},
		{"reader@staging", NoRole, []string{"staging/Staff"}, "staging  ROLE_READER"},
		{"reader@production/staff", NoRole, []string{"production/Staff"}, "production staff ROLE_READER"},
	} {
		who := Identity{Roles: map[string]Role{test.key: test.role}}
		var reads []string
		for _, at := range [][2]string{{"production", "Staff"}, {"production", "open"}, {"staging", "Staff"}} {
			if who.Reads(at[0], at[1]) {
				reads = append(reads, at[0]+"/"+at[1])
			}
		}
		g := who.Grants()[0]
		if grants := fmt.Sprintf("%s %s %s", g.GetEnvironment(), g.GetService(), g.GetRole()); !slices.Equal(reads, test.reads) || grants != test.grants {
			t.Errorf("%s reads %v, and has %q", test.key, reads, grants)
		}
	}
}
