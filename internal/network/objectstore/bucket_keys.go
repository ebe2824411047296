package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// platformTimeout bounds a request for the platform's credentials. Outside a cloud, the metadata service never responds.
const platformTimeout = 5 * time.Second

// errNoKeys keeps requests from being sent anonymously, which a store would answer with a misleading "Access Denied".
var errNoKeys = errors.New("no credentials: set an access key and a secret key, or give this machine a role")

// errProfile replaces the errors of AWS's shared files, which may quote a line with a key.
var errProfile = errors.New("AWS's shared files have no usable profile")

// keyProvider takes the keys from the first source that has some. Unlike credentials.Chain, it reports why none has.
type keyProvider struct {
	// configured is s3config.Config.Keys. If it is nil, platform applies.
	configured func() (accessKey, secretKey string, err error)
	platform   []credentials.Provider
	// source is the one of platform that had the newest keys, or nil. minio-go calls a provider under a lock.
	source credentials.Provider
	newest atomic.Pointer[credentials.Value]
}

func newKeyProvider(configured func() (string, string, error)) *keyProvider {
	if configured != nil {
		return &keyProvider{configured: configured}
	}
	return &keyProvider{platform: platformSources()}
}

// platformSources returns AWS's variables, its shared files, and the role of the pod, the container or the machine.
func platformSources() []credentials.Provider {
	sources := []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}
	role := &credentials.IAM{Client: &http.Client{Timeout: platformTimeout}}
	workload := cmp.Or(os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"),
		os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
	if workload != "" {
		return append(sources, role)
	}
	// What is left is the machine's metadata service, whose variables minio-go does not read.
	if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return sources
	}
	role.Endpoint = strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	return append(sources, role)
}

// RetrieveWithCredContext implements credentials.Provider.
func (p *keyProvider) RetrieveWithCredContext(cc *credentials.CredContext) (keys credentials.Value, err error) {
	if p.configured != nil {
		keys.SignerType = credentials.SignatureV4
		keys.AccessKeyID, keys.SecretAccessKey, err = p.configured()
	} else {
		keys, err = p.fromPlatform(cc)
	}
	if err != nil {
		return credentials.Value{}, err
	}
	if !usable(keys) {
		return credentials.Value{}, errNoKeys
	}
	p.newest.Store(&keys)
	return keys, nil
}

func (p *keyProvider) fromPlatform(cc *credentials.CredContext) (credentials.Value, error) {
	p.source = nil
	failure := errNoKeys
	for _, source := range p.platform {
		keys, err := source.RetrieveWithCredContext(cc)
		if err == nil && usable(keys) {
			p.source = source
			return keys, nil
		}
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if _, isFile := source.(*credentials.FileAWSCredentials); isFile {
			err = errProfile
		}
		failure = fmt.Errorf("%w; %w", failure, err)
	}
	return credentials.Value{}, failure
}

func usable(keys credentials.Value) bool { return keys.AccessKeyID != "" && keys.SecretAccessKey != "" }

// Retrieve implements credentials.Provider.
func (p *keyProvider) Retrieve() (credentials.Value, error) { return p.RetrieveWithCredContext(nil) }

// IsExpired implements credentials.Provider.
func (p *keyProvider) IsExpired() bool { return p.source == nil || p.source.IsExpired() }

// redact removes the newest keys from a text.
func (p *keyProvider) redact(text string) string {
	keys := p.newest.Load()
	if keys == nil {
		return text
	}
	for _, key := range []string{keys.SessionToken, keys.SecretAccessKey, keys.AccessKeyID} {
		if key != "" {
			text = strings.ReplaceAll(text, key, "[redacted]")
		}
	}
	return text
}
