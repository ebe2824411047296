package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/placeholder"
)

// Own has the files and variables that belong to the node itself. Data sources must not refer to them: the author of a
// data source chooses where its password is sent, and could otherwise make the node send its own keys.
type Own struct {
	files, folders, variables []string
}

// kernelFolders returns the folders in which the kernel shows devices, and the memory and environment of processes.
func kernelFolders() []string { return []string{"/proc", "/sys", "/dev"} }

// Own returns the files and variables that belong to the node itself: its configuration file, everything that its
// secrets refer to, private keys, the data directory, and the SSH keys of its user. No data source may read them.
func (c *Config) Own() *Own {
	o := &Own{folders: append(kernelFolders(), c.Cluster.DataDirectory), variables: []string{"HONUA_TOKEN"}}
	if home, err := os.UserHomeDir(); err == nil {
		o.folders = append(o.folders, filepath.Join(home, ".ssh"))
	}
	for _, file := range []string{c.file, c.Cluster.TLS.KeyFile, c.API.TLS.KeyFile, c.GitOps.Credentials.SSHKeyFile} {
		if file != "" {
			o.files = append(o.files, file)
		}
	}
	if c.Backup.S3.usesPlatformCredentials() {
		o.addAWSCredentials()
	}
	for _, held := range c.values {
		switch value := held.look().(type) {
		case Secret:
			o.refersTo(value.Reveal())
		case string:
			o.refersTo(value)
		}
	}
	return o
}

// OwnOf returns the files and variables that some values of settings reference.
func OwnOf(texts ...string) *Own {
	o := &Own{}
	for _, text := range texts {
		o.refersTo(text)
	}
	return o
}

// defaultSecretDirectories are where the manual, Compose and the Helm chart put the passwords of databases.
func defaultSecretDirectories() []string {
	return []string{"/etc/honua/files", "/run/honua-secrets", "/run/secrets", "/var/run/honua/secrets"}
}

// InSecretDirectory reports whether a file is in one of Registry.SecretDirectories, also after its links are resolved.
func (c *Config) InSecretDirectory(path string) bool {
	folders := c.Registry.SecretDirectories
	if len(folders) == 0 {
		folders = defaultSecretDirectories()
		if c.file != "" { // a node may be installed below another root
			folders = append(folders, filepath.Join(filepath.Dir(c.file), "files"))
		}
	}
	return slices.ContainsFunc(folders, func(folder string) bool {
		if _, err := os.Lstat(path); err != nil { // reading it says what is wrong
			return below(absolute(path), absolute(folder))
		}
		return below(resolved(path), resolved(folder))
	})
}

// addAWSCredentials adds the variables and files from which the keys of Backup.S3 come if the settings have none.
func (o *Own) addAWSCredentials() {
	o.variables = append(o.variables, "AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY", "AWS_SESSION_TOKEN",
		"AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI")
	for _, name := range []string{"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"} {
		if file := os.Getenv(name); file != "" {
			o.files = append(o.files, file)
		}
	}
	if home, err := os.UserHomeDir(); err == nil {
		o.folders = append(o.folders, filepath.Join(home, ".aws"))
	}
}

// refersTo adds the files and variables that a text in the node's settings names.
func (o *Own) refersTo(text string) {
	for _, name := range placeholder.Names(text) {
		if path, isFile := strings.CutPrefix(name, "file:"); isFile {
			o.files = append(o.files, path)
		} else {
			o.variables = append(o.variables, name)
		}
	}
}

// Holds reports whether a reference, NAME or file:PATH, leads to something that belongs to the node, directly or
// through links.
func (o *Own) Holds(reference string) bool {
	path, isFile := strings.CutPrefix(reference, "file:")
	if !isFile {
		section, _, nested := strings.Cut(reference, "__")
		return (nested && containsFold(sections, section)) || slices.Contains(o.variables, reference)
	}
	if o.inside(path) {
		return true
	}
	wanted, err := os.Stat(path)
	return err == nil && slices.ContainsFunc(o.files, func(own string) bool {
		info, err := os.Stat(own)
		return err == nil && os.SameFile(info, wanted)
	})
}

// inside reports whether a path is below one of the folders, before or after its links are resolved.
func (o *Own) inside(path string) bool {
	return slices.ContainsFunc(o.folders, func(folder string) bool {
		return below(absolute(path), absolute(folder)) || below(resolved(path), resolved(folder))
	})
}

func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return filepath.Clean(path)
}

// resolved returns a path without links, or the path itself if it does not exist.
func resolved(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return absolute(real)
	}
	return absolute(path)
}

func below(path, folder string) bool {
	rel, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(rel)
}
