package config

import (
	"strings"
	"testing"
)

func TestWorkloadsThatLetStrangersInAreRefused(t *testing.T) {
	for _, test := range []struct {
		key   string
		alter func(*Workload)
	}{
		{"", func(*Workload) {}},
		{"Claims", func(w *Workload) { w.Claims = nil }},
		{"Claims", func(w *Workload) { delete(w.Claims, "project_path") }},
		{"Claims", func(w *Workload) { w.Claims["project_path"] = "*/gis" }},
		{"Claims", func(w *Workload) { w.Claims = map[string]string{"sub": "repo:*"} }},
		{"Audience", func(w *Workload) { w.Audience = "" }},
		{"Audience", func(w *Workload) { w.Audience = "console" }},
		{"Issuer", func(w *Workload) { w.Issuer = "http://git.example.org" }},
		{"", func(w *Workload) {
			w.Issuer = "kubernetes/serviceaccount"
			w.KeysFile = "jwks.json"
		}},
		{"Issuer", func(w *Workload) {
			w.Issuer = ""
			w.KeysFile = "jwks.json"
		}},
		{"Roles", func(w *Workload) { w.Roles = nil }},
	} {
		w := Workload{Issuer: "https://git.example.org", Audience: "honua", Claims: map[string]string{"project_path": "city/*", "ref": "main"}, Roles: []string{"viewer"}}
		c := &Config{Auth: Auth{OIDC: OIDC{Issuer: w.Issuer, ClientID: "console"}}}
		test.alter(&w)
		c.Auth.Workloads = map[string]Workload{"ci": w}
		got := ""
		for _, problem := range c.checkWorkloads() {
			got += strings.TrimPrefix(problem.Key, "Auth.Workloads.ci.")
		}
		if got != test.key {
			t.Errorf("%+v: refused %q, want %q", w, got, test.key)
		}
	}
}
