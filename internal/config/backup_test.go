package config

import (
	"fmt"
	"strings"
	"testing"
)

func withBucket(section string, environment ...string) (*Config, error) {
	return Parse("app.json", []byte(`{"GitOps": {"RepositoryUrl": "file:///r", "StateDirectory": "/s", "Watcher": {"Environment": "p"}},
		"Cluster": {"NodeId": "n", "Insecure": true, "DataDirectory": "/d"}, "Backup": {"S3": {`+section+`}}}`), environment)
}

func TestBucketSettingsAreWholeOrRefused(t *testing.T) {
	for section, problem := range map[string]string{
		`"Bucket": "gis"`: "",
		`"Bucket": "gis", "AccessKey": "a", "SecretKey": "hunter2"`: "",
		`"Bucket": "", "Prefix": "prod"`:                            "",
		`"Prefix": "prod"`:                                          "has no Bucket",
		`"Bucket": "s3://gis"`:                                      "name of the bucket",
		`"Bucket": "gis", "SecretKey": "hunter2"`:                   "needs both",
		`"Bucket": "gis", "Endpoint": "https://a:hunter2@s3"`:       "without a user",
	} {
		_, err := withBucket(section)
		text := fmt.Sprint(err)
		if (err == nil) != (problem == "") || !strings.Contains(text, problem) || strings.Contains(text, "hunter2") {
			t.Errorf("%s: %v", section, err)
		}
	}
}

func TestDataSourcesCannotReferToTheKeysOfTheBucket(t *testing.T) {
	for section, reference := range map[string]string{
		`"Bucket": "gis"`: "AWS_SECRET_ACCESS_KEY",
		`"Bucket": "gis", "AccessKey": "a", "SecretKey": "${S3_SECRET}"`: "S3_SECRET",
	} {
		if c, err := withBucket(section); err != nil || !c.Own().Holds(reference) {
			t.Errorf("with %s, a data source may read %s: %v", section, reference, err)
		}
	}
}
