package config

import "strings"

// SecretFile is a file with a secret or a private key, and the setting that names it.
type SecretFile struct{ Key, Path string }

// SecretFiles returns the files from which this node reads secrets. It leaves out those that only a leader needs if the
// node is a read replica.
func (c *Config) SecretFiles() []SecretFile {
	var files []SecretFile
	for _, held := range c.values {
		leaderOnly := strings.HasPrefix(held.key, "GitOps.Credentials.") || strings.HasPrefix(held.key, "Notifications.") ||
			strings.HasPrefix(held.key, "Backup.S3.")
		if leaderOnly && !c.Cluster.Voter {
			continue
		}
		var named Own
		switch value := held.look().(type) {
		case Secret:
			named.refersTo(value.Reveal())
		case string:
			if value != "" && strings.HasSuffix(held.key, "KeyFile") {
				named.files = []string{value}
			}
		}
		for _, path := range named.files {
			files = append(files, SecretFile{Key: held.key, Path: path})
		}
	}
	return files
}
