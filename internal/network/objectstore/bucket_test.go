package objectstore_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/network/objectstore/s3config"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

func put(t *testing.T, b *objectstore.Bucket, name string, content []byte) error {
	return b.Put(t.Context(), name, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

func get(t *testing.T, b *objectstore.Bucket, name string) []byte {
	t.Helper()
	object, err := b.Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer object.Close()
	content, err := io.ReadAll(object)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestUploadRepeatsAPartThatTheStoreThrottles(t *testing.T) {
	server := s3server.New(t)
	var parts atomic.Int32
	server.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		if !s3server.IsPart(r) {
			return false
		}
		if r.URL.Query().Get("partNumber") == "1" && r.ContentLength < 5<<20 {
			t.Errorf("AWS refuses a part of %d bytes that is not the last", r.ContentLength)
		}
		if parts.Add(1) > 1 {
			return false
		}
		_, _ = io.Copy(io.Discard, r.Body)
		s3server.Refuse(w, http.StatusServiceUnavailable, "SlowDown", "Slow down.")
		return true
	})
	b := server.Open(t, "/a b/ü/")
	content := bytes.Repeat([]byte("0123456789"), 1_700_000)
	if err := put(t, b, "x+y.snap", content); err != nil || parts.Load() != 3 || !bytes.Equal(get(t, b, "x+y.snap"), content) {
		t.Errorf("after %d requests for two parts: %v", parts.Load(), err)
	}
	if objects, err := b.List(t.Context()); err != nil || len(objects) != 1 || b.Path(objects[0].Name) != "s3://gis-backups/a b/ü/x+y.snap" {
		t.Errorf("there are %v, %v", objects, err)
	}
}

func TestFailedUploadLeavesThePreviousObjectAndNoParts(t *testing.T) {
	for want, test := range map[string]struct {
		fault    s3server.Fault
		writeErr error
	}{
		"unexpected EOF": {writeErr: io.ErrUnexpectedEOF},
		"upload s3://gis-backups/prod/a.snap: The quota is exceeded (QuotaExceeded)": {fault: func(w http.ResponseWriter, r *http.Request) bool {
			if s3server.IsPart(r) {
				s3server.Refuse(w, http.StatusForbidden, "QuotaExceeded", "The quota is exceeded.")
			}
			return s3server.IsPart(r)
		}},
		"BadDigest": {fault: func(_ http.ResponseWriter, r *http.Request) bool {
			if s3server.IsPart(r) {
				r.Body = io.NopCloser(strings.NewReader("bad")) // it was damaged on its way
			}
			return false
		}},
		"InternalError": {fault: func(w http.ResponseWriter, r *http.Request) bool {
			completes := r.Method == http.MethodPost && r.URL.Query().Has("uploadId")
			if completes { // AWS may send an error after the status 200
				s3server.Refuse(w, http.StatusOK, "InternalError", "Try again.")
			}
			return completes
		}},
	} {
		server := s3server.New(t)
		b := server.Open(t, "prod")
		if err := put(t, b, "a.snap", []byte("old")); err != nil {
			t.Fatal(err)
		}
		server.SetFault(test.fault)
		err := b.Put(t.Context(), "a.snap", func(w io.Writer) error {
			_, _ = io.WriteString(w, "new")
			return test.writeErr
		})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		if got := string(get(t, b, "a.snap")); got != "old" || len(server.Unfinished(t, "prod")) > 0 {
			t.Errorf("%s: the object is %q, and %q are unfinished", want, got, server.Unfinished(t, "prod"))
		}
	}
}

func TestListReadsEveryPageOfItsOwnFolder(t *testing.T) {
	server := s3server.New(t)
	keys := []string{"prod/", "prod/below/x", "production/x", "x"}
	const count = 1001 // a page has 1,000
	for i := range count {
		keys = append(keys, fmt.Sprint("prod/", i))
	}
	for _, key := range keys {
		if _, err := server.Backend.PutObject(s3server.Bucket, key, map[string]string{}, strings.NewReader("x"), 1, nil); err != nil {
			t.Fatal(err)
		}
	}
	b := server.Open(t, "prod")
	if objects, err := b.List(t.Context()); err != nil || len(objects) != count {
		t.Errorf("there are %d: %v", len(objects), err)
	}
	server.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		later := r.URL.Query().Get("continuation-token") != ""
		if later {
			s3server.Refuse(w, http.StatusForbidden, "AccessDenied", "No.")
		}
		return later
	})
	if objects, err := b.List(t.Context()); err == nil {
		t.Errorf("a listing without its second page has %d objects", len(objects))
	}
	if _, err := b.Open(t.Context(), "missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing object: %v", err)
	}
}

func TestOnlyMatchingUploadsAreAborted(t *testing.T) {
	server := s3server.New(t)
	for _, key := range []string{"prod/own", "prod/other", "prod/below/own"} {
		request := httptest.NewRequest(http.MethodPost, "/"+s3server.Bucket+"/"+key+"?uploads", nil)
		request.Header.Set("Authorization", "Credential="+s3server.AccessKey)
		server.ServeHTTP(httptest.NewRecorder(), request)
	}
	err := server.Open(t, "prod").RemoveUnfinished(t.Context(), func(name string) bool { return strings.HasSuffix(name, "own") })
	left := slices.Concat(server.Unfinished(t, "prod"), server.Unfinished(t, "prod/below"))
	if err != nil || !slices.Equal(left, []string{"other", "own"}) {
		t.Errorf("%q are left: %v", left, err)
	}
}

func TestKeysAreReadForEachRequestAndNeverShown(t *testing.T) {
	server := s3server.New(t)
	accessKey := "AKIAREVOKED"
	b, err := objectstore.NewBucket(s3config.Config{
		Endpoint: server.URL, Bucket: s3server.Bucket, Keys: func() (string, string, error) { return accessKey, s3server.SecretKey, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "There is no key [redacted] (InvalidAccessKeyId)") {
		t.Errorf("with a wrong key: %v", err)
	}
	accessKey = s3server.AccessKey
	checkErr := b.Check(t.Context())
	if objects, err := b.List(t.Context()); checkErr != nil || err != nil || len(objects) > 0 {
		t.Errorf("the check leaves %v: %v, %v", objects, checkErr, err)
	}
}

func TestEndpointIsAnOrigin(t *testing.T) {
	for endpoint, valid := range map[string]bool{
		"s3.example.com": true, "s3.example.com:9000": true, "https://s3.example.com/": true, "http://[::1]:9000": true,
		"https://key:hunter2@s3.example.com": false, "https://s3.example.com/bucket": false, "s3://bucket": false, "https://x?hunter2": false, "https://": false,
	} {
		err := s3config.Config{Endpoint: endpoint, Bucket: "gis"}.Validate()
		if (err == nil) != valid || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%s: %v", endpoint, err)
		}
	}
}

// platformBucket returns a bucket without keys, on a platform that has only these variables. Its metadata service is a mock,
// whose URL replaces $MOCK.
func platformBucket(t *testing.T, variables map[string]string) *objectstore.Bucket {
	t.Helper()
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/token") || strings.HasSuffix(r.URL.Path, "/") {
			fmt.Fprint(w, "role")
			return
		}
		fmt.Fprintf(w, `{"Code": "Success", "AccessKeyId": %q, "SecretAccessKey": "secret", "Token": "session", "Expiration": %q}`,
			s3server.AccessKey, time.Now().Add(time.Hour).Format(time.RFC3339))
	}))
	t.Cleanup(mock.Close)
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(t.TempDir(), "none"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(t.TempDir(), "none"))
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", mock.URL)
	for name, value := range variables {
		t.Setenv(name, strings.ReplaceAll(value, "$MOCK", mock.URL))
	}
	b, err := objectstore.NewBucket(s3config.Config{Endpoint: s3server.New(t).URL, Bucket: s3server.Bucket})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestPlatformCredentialsApplyWithoutKeys(t *testing.T) {
	file := func(content string) string {
		path := filepath.Join(t.TempDir(), "credentials")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	const noMachine = "AWS_EC2_METADATA_DISABLED"
	profile := file("[gis]\naws_access_key_id = " + s3server.AccessKey + "\naws_secret_access_key = secret\n")
	for name, test := range map[string]struct {
		variables map[string]string
		problem   string
	}{
		"the machine's role":   {},
		"the container's role": {variables: map[string]string{noMachine: "true", "AWS_CONTAINER_CREDENTIALS_FULL_URI": "$MOCK/task"}},
		"variables":            {variables: map[string]string{noMachine: "true", "AWS_ACCESS_KEY_ID": s3server.AccessKey, "AWS_SECRET_ACCESS_KEY": "secret"}},
		"a profile":            {variables: map[string]string{noMachine: "true", "AWS_SHARED_CREDENTIALS_FILE": profile, "AWS_PROFILE": "gis"}},
		"nothing":              {variables: map[string]string{noMachine: "true"}, problem: "no credentials"},
		"a broken file":        {variables: map[string]string{noMachine: "true", "AWS_SHARED_CREDENTIALS_FILE": file("hunter2\n")}, problem: "no usable profile"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := platformBucket(t, test.variables).List(t.Context())
			text := fmt.Sprint(err)
			if (err == nil) != (test.problem == "") || !strings.Contains(text, test.problem) || strings.Contains(text, "hunter2") {
				t.Error(err)
			}
		})
	}
}
