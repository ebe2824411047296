package config

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// Config is one node's configuration. The zero value is not valid; Load and Parse set every default.
type Config struct {
	GitOps   GitOps
	Cluster  Cluster
	API      API
	UI       UI
	Auth     Auth
	Backup   Backup
	Registry Registry
	Serilog  Serilog
	Logging  Logging
	// Notifications has the targets of notifications, by name.
	Notifications map[string]Notification
	// EnforcedAt is where the settings of a Honua.Server demand credentials of readers, or "". Only Load sets it.
	EnforcedAt string
	// Warnings name settings that have no effect. The node starts nevertheless.
	Warnings []Problem

	sources map[string]string
	values  []heldValue
	file    string
}

// Registry has the settings for data sources.
type Registry struct {
	// DataDirectory is the absolute path of the folder for GeoJSON and GeoPackage files.
	DataDirectory string
	// SecretDirectories have the files that new data sources may reference. Empty means the defaults of InSecretDirectory.
	SecretDirectories []string
	// ProbeInterval is the time between two checks of the services against their data sources.
	ProbeInterval time.Duration
	// DataCheckInterval is the time between two looks at the rows of database layers; 0 means never.
	DataCheckInterval time.Duration
}

// sections are the sections that environment variables can set.
var sections = []string{"GitOps", "Cluster", "Api", "Ui", "Registry", "Serilog", "Logging", "Auth", "Backup", "Notifications"}

// MaxFileBytes is the largest size of a configuration file.
const MaxFileBytes = 1 << 20

// Load reads the file at path, overrides it with the variables in environ
// ("NAME=value", as from os.Environ), fills in defaults and validates the
// result. If the content is wrong, the error is of type Problems, has all
// problems at once, and wraps errInvalid. If the file cannot be read, the error
// wraps an *fs.PathError.
func Load(path string, environ []string) (*Config, error) {
	return loadChecked(path, environ, (*Config).check)
}

// LoadShared is like Load, but requires only the shared settings, and not the paths, ports and keys of a node.
func LoadShared(path string, environ []string) (*Config, error) {
	return loadChecked(path, environ, (*Config).checkShared)
}

func loadChecked(path string, environ []string, check func(*Config) Problems) (*Config, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	defer file.Close() //nolint:errcheck // it was only read
	data, err := io.ReadAll(io.LimitReader(file, MaxFileBytes+1))
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	if len(data) > MaxFileBytes {
		return nil, Problems{{Source: path, Message: fmt.Sprintf("has more than %d bytes", MaxFileBytes)}}
	}
	c, err := parseChecked(path, data, environ, check)
	if err != nil {
		return nil, err
	}
	c.EnforcedAt = enforcedAt(path, environ)
	return c, nil
}

// Parse does the same as Load for a file that was already read. Messages use name as the file's name.
func Parse(name string, data []byte, environ []string) (*Config, error) {
	return parseChecked(name, data, environ, (*Config).check)
}

// ParseShared does the same as LoadShared for a file that was already read.
func ParseShared(name string, data []byte, environ []string) (*Config, error) {
	return parseChecked(name, data, environ, (*Config).checkShared)
}

func parseChecked(name string, data []byte, environ []string, check func(*Config) Problems) (*Config, error) {
	root, problems := readTree(name, data)
	overlay(root, environ, sections)
	c := &Config{file: name}
	p := &pass{sources: map[string]string{}}
	c.describe(&table{pass: p, node: root})
	c.sources = p.sources
	c.values = p.values
	c.Warnings = p.warnings
	problems = append(problems, p.problems...)
	problems = append(problems, misplacedAccess(root, environ)...)
	problems = append(problems, c.derive()...)
	// Report missing keys only if the file could be read, and only keys without another problem.
	for _, found := range check(c) {
		if !mentions(problems, found.Key) {
			problems = append(problems, found)
		}
	}
	c.warn()
	if err := problems.orNil(); err != nil {
		return nil, err
	}
	return c, nil
}

// warn collects settings that have no effect.
func (c *Config) warn() {
	c.warnNotifications()
	if hook := c.GitOps.Webhook; hook.Provider != "" && hook.Secret == "" {
		c.Warnings = append(c.Warnings, c.problem("GitOps.Webhook.Provider", "has no effect without GitOps.Webhook.Secret: webhooks are off"))
	}
}

func mentions(problems Problems, key string) bool {
	for _, p := range problems {
		if p.Key == "" || strings.EqualFold(p.Key, key) {
			return true
		}
	}
	return false
}

// Validate returns all settings that contradict each other, as Problems. Load and Parse have already called it.
func (c *Config) Validate() error { return c.check().orNil() }

func (c *Config) describe(t *table) {
	strict := func(name string, describe func(*table)) {
		t.strict = true
		t.section(name, describe)
		t.strict = false
	}
	strict("GitOps", c.GitOps.describe)
	strict("Cluster", c.Cluster.describe)
	strict("Api", c.API.describe)
	strict("Ui", c.UI.describe)
	strict("Auth", c.Auth.describe)
	strict("Backup", c.Backup.describe)
	t.strict = true
	each(t, "Notifications", "<name>", &c.Notifications, (*Notification).describe)
	t.strict = false
	t.section("Registry", func(r *table) {
		one(r, "DataDirectory", plain(), &c.Registry.DataDirectory, derived("<Cluster.DataDirectory>/data"),
			"Folder of GeoJSON, GeoPackage and SQLite files. Data sources cannot read other folders.")
		list(r, "SecretDirectories", plain(), &c.Registry.SecretDirectories,
			"Folders whose files a new or changed data source may reference. Default: "+strings.Join(defaultSecretDirectories(), ", ")+".")
		one(r, "ProbeInterval", span(), &c.Registry.ProbeInterval, defaultsTo("00:00:10"),
			"How often layers are compared with their data sources.")
		one(r, "DataCheckInterval", spanOrNever(), &c.Registry.DataCheckInterval, defaultsTo("00:05:00"),
			"How often the leader checks the rows of database layers; 0 for never.")
	})
	t.section("Serilog", c.Serilog.describe)
	t.section("Logging", c.Logging.describe)
	t.refuseUnknown()
}

// Source says where a key's value came from: "file:line:column", "environment variable NAME", or "" for a default.
func (c *Config) Source(key string) string { return c.sources[strings.ToLower(key)] }

// problem returns a problem that names the source of the key.
func (c *Config) problem(key, format string, args ...any) Problem {
	source := c.Source(key)
	if source == "" {
		source = c.file
	}
	return Problem{Source: source, Key: key, Message: fmt.Sprintf(format, args...)}
}
