// Package s3config says where a bucket is. It is apart from package objectstore, so that reading settings links no S3 client.
package s3config

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

var bucketName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{1,61}[A-Za-z0-9]$`)

// Config says where a bucket is.
type Config struct {
	// Endpoint is a URL, or a host that speaks HTTPS. It defaults to $AWS_ENDPOINT_URL_S3, $AWS_ENDPOINT_URL, and then AWS.
	Endpoint string
	// Region defaults to $AWS_REGION, $AWS_DEFAULT_REGION, and then to the one that the store names.
	Region string
	Bucket string
	// Prefix is a folder in the bucket, or "".
	Prefix string
	// Keys is called for each request, so that keys can be rotated. If it is nil, the platform's credentials apply.
	Keys func() (accessKey, secretKey string, err error)
}

// Validate checks the endpoint and the name of the bucket.
func (c Config) Validate() error {
	if _, err := c.EndpointURL(); err != nil {
		return err
	}
	if !bucketName().MatchString(c.Bucket) {
		return errors.New(`the name of the bucket must have 3 to 63 letters, digits, ".", "_" and "-"`)
	}
	return nil
}

// EndpointURL returns the scheme and the host of the store.
func (c Config) EndpointURL() (*url.URL, error) {
	text := cmp.Or(c.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "s3.amazonaws.com")
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" {
		if origin := (url.URL{Scheme: u.Scheme, Host: u.Host}); origin == *u {
			return u, nil
		}
	}
	// The text is not quoted, because it may have a key.
	return nil, errors.New(`the endpoint must be a URL without a user or a path, such as "https://s3.example.com:9000"`)
}
