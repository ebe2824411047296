package config

import (
	"maps"
	"testing"
)

func TestSecretFilesAreThoseThatTheNodeReads(t *testing.T) {
	const settings = `{
		"GitOps": {
			"RepositoryUrl": "git@example.org:maps.git", "Watcher": {"Environment": "production"},
			"Credentials": {"SshKeyFile": "/deploy.key", "Password": "${PASSPHRASE}"},
			"StateDirectory": "/state", "Webhook": {"Secret": "${file:/webhook}"}
		},
		"Cluster": {"DataDirectory": "/data", "Insecure": true, "Join": ["127.0.0.1:7712"]},
		"Notifications": {"chat": {"Type": "slack", "Url": "${file:/chat}"}}
	}`
	for voter, want := range map[string]map[string]string{
		"true": {
			"GitOps.Credentials.SshKeyFile": "/deploy.key",
			"GitOps.Webhook.Secret":         "/webhook",
			"Notifications.chat.Url":        "/chat",
		},
		"false": {"GitOps.Webhook.Secret": "/webhook"},
	} {
		c, err := Parse("settings", []byte(settings), []string{"Cluster__Voter=" + voter})
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, file := range c.SecretFiles() {
			got[file.Key] = file.Path
		}
		if !maps.Equal(got, want) {
			t.Errorf("Voter=%s: got %v, want %v", voter, got, want)
		}
	}
}
