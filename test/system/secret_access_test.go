//go:build system

package system

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestConfigCheckAsRootFindsSecretsThatTheNodeCannotRead(t *testing.T) {
	h := newHost(t, t.TempDir())
	h.run(`chown nobody /var/honua; cd /etc/honua; chmod 755 .; umask 077; echo a-secret-for-webhooks >secret
echo '{"Cluster": {"DataDirectory": "/var/honua/cluster", "Insecure": true},
  "GitOps": {"StateDirectory": "/var/honua/deployments", "RepositoryUrl": "file:///srv/maps",
  "Watcher": {"Environment": "production"}, "Webhook": {"Secret": "${file:/etc/honua/secret}"}}}' >settings.json`)
	for _, step := range []struct {
		change   string
		readable bool
	}{
		{"chown root /etc/honua/secret", false},
		{"chown nobody /etc/honua/secret", true},
		{"chmod 750 /etc/honua", false},
		{"usermod -aG users nobody; chgrp users /etc/honua", true},
	} {
		h.run(step.change)
		out, err := h.shell().Run(t, harness.Binary(t)+" config check /etc/honua/settings.json")
		reported := strings.Contains(out, "the node's user nobody cannot read /etc/honua/secret")
		if reported == step.readable || (err == nil) != step.readable {
			t.Errorf("after %s: %v\n%s", step.change, err, out)
		}
	}
}
