package config

import (
	"strings"
	"testing"
)

func TestEphemeralIsOnlyForReplicasWithoutBackups(t *testing.T) {
	const file = `{"GitOps": {"RepositoryUrl": "file:///r", "StateDirectory": "/s", "Watcher": {"Environment": "p"}},
		"Cluster": {"NodeId": "n", "Insecure": true, "DataDirectory": "/d", "Ephemeral": true}, "Backup": {"Directory": "/b"}}`
	for _, test := range []struct {
		environment []string
		problem     string
	}{
		{[]string{"Cluster__Voter=false", "Backup__Directory="}, ""},
		{[]string{"Backup__Directory="}, "Cluster.Ephemeral: is only for read replicas"},
		{[]string{"Cluster__Voter=false"}, "Backup.Directory: cannot be used with Cluster.Ephemeral"},
	} {
		_, err := Parse("app.json", []byte(file), test.environment)
		if (err == nil) != (test.problem == "") || (err != nil && !strings.Contains(err.Error(), test.problem)) {
			t.Errorf("with %v: %v", test.environment, err)
		}
	}
}
