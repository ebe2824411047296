// Package s3server runs an S3 server on loopback for tests. It checks the MD5 of each part and the id of the access key, but
// not signatures.
package s3server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/network/objectstore/s3config"
)

// The server has this bucket, and accepts these keys.
const (
	Bucket    = "gis-backups"
	AccessKey = "AKIACANARYACCESSKEY1"
	SecretKey = "canary-secret-key-of-the-bucket"
)

// Fault sees each request first. It reports whether it has responded.
type Fault func(w http.ResponseWriter, r *http.Request) (responded bool)

// Server is a running server.
type Server struct {
	URL string
	// Backend has the objects.
	Backend *s3mem.Backend

	fault atomic.Pointer[Fault]
	s3    http.Handler
}

// New starts a server, which stops with the test.
func New(t testing.TB) *Server {
	t.Helper()
	s := &Server{Backend: s3mem.New()}
	if err := s.Backend.CreateBucket(Bucket); err != nil {
		t.Fatal(err)
	}
	s.s3 = gofakes3.New(s.Backend, gofakes3.WithIntegrityCheck(true)).Server()
	server := httptest.NewServer(s)
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	s.URL = server.URL
	return s
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if fault := s.fault.Load(); fault != nil && *fault != nil && (*fault)(w, r) {
		return
	}
	_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	if key, _, _ := strings.Cut(credential, "/"); key != AccessKey {
		Refuse(w, http.StatusForbidden, "InvalidAccessKeyId", "There is no key "+key+".") // it quotes the key on purpose
		return
	}
	s.s3.ServeHTTP(w, r)
}

// SetFault replaces the fault. nil ends it.
func (s *Server) SetFault(fault Fault) { s.fault.Store(&fault) }

// Refuse responds with an error of S3.
func Refuse(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

// IsPart reports whether a request uploads a part.
func IsPart(r *http.Request) bool {
	return r.Method == http.MethodPut && r.URL.Query().Has("partNumber")
}

// Open returns a client for a prefix.
func (s *Server) Open(t testing.TB, prefix string) *objectstore.Bucket {
	t.Helper()
	bucket, err := objectstore.NewBucket(s3config.Config{
		Endpoint: s.URL, Region: "us-east-1", Bucket: Bucket, Prefix: prefix,
		Keys: func() (string, string, error) { return AccessKey, SecretKey, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return bucket
}

// Unfinished returns the names of the unfinished uploads below a prefix.
func (s *Server) Unfinished(t testing.TB, prefix string) (names []string) {
	t.Helper()
	err := s.Open(t, prefix).RemoveUnfinished(t.Context(), func(name string) bool {
		names = append(names, name)
		return false
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// Settings returns the section Backup.S3 for a prefix.
func (s *Server) Settings(prefix string) map[string]any {
	return map[string]any{"Endpoint": s.URL, "Bucket": Bucket, "Prefix": prefix, "AccessKey": AccessKey, "SecretKey": SecretKey}
}

// Environ returns the variables with which the CLI uses the server, and never the metadata service of the machine.
func (s *Server) Environ() []string {
	return []string{
		"AWS_ENDPOINT_URL_S3=" + s.URL, "AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey,
		"AWS_EC2_METADATA_DISABLED=true", "AWS_EC2_METADATA_SERVICE_ENDPOINT=" + s.URL,
	}
}
