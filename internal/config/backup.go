package config

import (
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/objectstore/s3config"
)

// Backup says where this node saves the cluster's state. It is off while Directory and S3.Bucket are empty.
type Backup struct {
	// Directory is an absolute path.
	Directory string
	Interval  time.Duration
	// Keep is the number of backups that are kept.
	Keep int64
	S3   BackupS3
}

// BackupS3 says to which bucket the leader uploads backups.
type BackupS3 struct {
	Endpoint, Bucket, Prefix, Region string
	// AccessKey and SecretKey are empty if the platform's credentials apply.
	AccessKey, SecretKey Secret
}

func (b *Backup) describe(t *table) {
	one(t, "Directory", plain(), &b.Directory, derived("off"),
		"Folder for scheduled backups of the cluster. Nodes may share one, and then take turns.")
	one(t, "Interval", span(), &b.Interval, defaultsTo("1.00:00:00"), "Time between two backups.")
	one(t, "Keep", whole(1, 100_000), &b.Keep, defaultsTo("7"), "The number of backups to retain, in the directory and in the bucket.")
	t.section("S3", b.S3.describe)
}

func (s *BackupS3) describe(t *table) {
	one(t, "Endpoint", plain(), &s.Endpoint, derived("AWS"), "The URL of an S3-compatible store, such as https://s3.example.com:9000.")
	one(t, "Bucket", plain(), &s.Bucket, derived("off"), "The bucket to which the leader uploads scheduled backups. It must exist.")
	one(t, "Prefix", plain(), &s.Prefix, derived("none"), "A folder in the bucket. Clusters may share one.")
	one(t, "Region", plain(), &s.Region, derived("the bucket's"), "The region for which requests are signed.")
	one(t, "AccessKey", secret(), &s.AccessKey, derived("the platform's credentials"),
		"The id of an access key. ${NAME} and ${file:PATH} are expanded at each use.")
	one(t, "SecretKey", secret(), &s.SecretKey, derived("the platform's credentials"), "The secret of that key, expanded likewise.")
}

// BucketConfig returns the settings for objectstore.NewBucket.
func (s BackupS3) BucketConfig() s3config.Config {
	cfg := s3config.Config{Endpoint: s.Endpoint, Region: s.Region, Bucket: s.Bucket, Prefix: s.Prefix}
	if s.AccessKey != "" {
		cfg.Keys = func() (string, string, error) {
			accessKey, accessErr := s.AccessKey.Expand()
			secretKey, secretErr := s.SecretKey.Expand()
			return accessKey, secretKey, errors.Join(accessErr, secretErr)
		}
	}
	return cfg
}

// usesPlatformCredentials reports whether the node's AWS variables and files are the keys of the bucket.
func (s BackupS3) usesPlatformCredentials() bool { return s.Bucket != "" && s.AccessKey == "" }

func (c *Config) checkBackup() (problems Problems) {
	s := c.Backup.S3
	turnedOff := s.Bucket == "" && c.Source("Backup.S3.Bucket") != ""
	if s == (BackupS3{}) || turnedOff {
		return nil
	}
	if s.Bucket == "" {
		return Problems{c.problem("Backup.S3", `has no Bucket; name one, or set it to "" to turn uploads off`)}
	}
	if err := s.BucketConfig().Validate(); err != nil {
		problems = append(problems, c.problem("Backup.S3", "cannot be used: %v", err))
	}
	if (s.AccessKey == "") != (s.SecretKey == "") {
		problems = append(problems, c.problem("Backup.S3", "needs both AccessKey and SecretKey, or neither for the platform's credentials"))
	}
	return problems
}
