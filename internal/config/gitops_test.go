package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestTagsAndDirectory(t *testing.T) {
	const file = `{"GitOps":{"RepositoryUrl":"file:///r","StateDirectory":"/s","Watcher":{"Environment":"p"}},"Cluster":{"NodeId":"n","Insecure":true,"DataDirectory":"/d"}}`
	for variables, want := range map[string]string{
		"Environments__p__Tag=1.x Directory=/gis/./maps/": `tag:1.x "gis/maps"`,
		"Directory=.":    `main ""`,
		"Directory=../x": "within the repository",
		"Environments__p__Tag=1.x Environments__p__Branch=main": "together with Branch",
		"Environments__p__Tag=release-*":                        "neither the name of a tag",
		"Environments__p__Tag=":                                 "neither the name of a tag",
	} {
		c, err := Parse("app.json", []byte(file), strings.Fields(strings.ReplaceAll(" "+variables, " ", " GitOps__")))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%s %q", c.GitOps.EnvironmentList()[0].Branch, c.GitOps.Directory)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s", variables, got)
		}
	}
}

func TestLimitsFrom(t *testing.T) {
	got, err := LimitsFrom([]string{"GITOPS__LIMITS__MAXFILEBYTES=40", "GitOps__Watcher__Branch=x"})
	if err != nil || got.MaxFileBytes != 40 || got.MaxFiles != 10_000 {
		t.Errorf("%+v, %v", got, err)
	}
	for _, wrong := range []string{"GitOps__Limits__MaxFiles=many", "GitOps__Limits__MaxFile=1"} {
		if _, err := LimitsFrom([]string{wrong}); err == nil {
			t.Errorf("%s is accepted", wrong)
		}
	}
}
