package server

import (
	"reflect"
	"slices"
	"testing"
)

// A Config accepts nil for an optional part, and then turns its feature off. A real node must have them all.
func TestServerSetsEveryPartOfItsConfigs(t *testing.T) {
	settings, process, _ := oneNode(t)
	srv, err := (&supervisor{config: settings, process: process}).open(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	// These depend on the settings, are added by the step that opens the part, or have defaults that only tests replace.
	exempt := []string{
		"cluster.Config.TLS", "cluster.Config.State", "cluster.Config.Network",
		"admin.Config.Authenticator", "admin.Config.Credentials", "admin.Config.Now",
		"web.Config.Features", "web.Config.Webhook", "web.Config.Console", "web.Config.TLS",
	}
	for _, config := range []any{srv.clusterConfig(), srv.adminConfig(), srv.webConfig()} {
		for field, value := range reflect.ValueOf(config).Fields() {
			name := reflect.TypeOf(config).String() + "." + field.Name
			isPart := slices.Contains([]reflect.Kind{reflect.Interface, reflect.Func, reflect.Pointer}, value.Kind())
			if isPart && value.IsNil() && !slices.Contains(exempt, name) {
				t.Errorf("the server does not set %s", name)
			}
		}
	}
	if srv.adminConfig().PeerReports.Replication == nil {
		t.Error("the admin API does not get the table that the cluster fills")
	}
	if err := srv.abandon(t.Context()); err != nil {
		t.Error(err)
	}
}
