package objectstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/honua-io/honua-gitops/internal/network/objectstore/s3config"
)

// Scheme begins the URL of a bucket, a prefix or an object.
const Scheme = "s3://"

const (
	// partSize and partsInFlight bound the memory of an upload. S3 takes 10,000 parts of at least 5 MiB each, so an
	// object is limited to 156 GiB.
	partSize      = 16 << 20
	partsInFlight = 3
	// attempts is how often one request is sent, as in AWS's own clients. Callers repeat whole operations.
	attempts = 3
)

// errWriteFailed ends an upload. minio-go would take some errors, such as io.ErrUnexpectedEOF, for the end of the content.
var errWriteFailed = errors.New("the content could not be written")

// Bucket is a folder in a bucket of an S3-compatible store. Its errors never contain a key.
type Bucket struct {
	client minio.Core
	keys   *keyProvider
	bucket string
	// prefix is empty, or ends in a slash.
	prefix string
}

// NewBucket returns a Bucket. It sends no request.
func NewBucket(cfg s3config.Config) (*Bucket, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	endpoint, err := cfg.EndpointURL()
	if err != nil {
		return nil, err
	}
	secure := endpoint.Scheme == "https"
	transport, err := newTransport(secure)
	if err != nil {
		return nil, err
	}
	b := &Bucket{keys: newKeyProvider(cfg.Keys), bucket: cfg.Bucket}
	if folder := strings.Trim(cfg.Prefix, "/"); folder != "" {
		b.prefix = folder + "/"
	}
	b.client.Client, err = minio.New(endpoint.Host, &minio.Options{
		Creds: credentials.New(b.keys), Secure: secure, Transport: transport, MaxRetries: attempts,
		Region: cmp.Or(cfg.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
	})
	if err != nil {
		return nil, err
	}
	return b, nil
}

// Path returns the URL of an object, or that of the folder for "".
func (b *Bucket) Path(name string) string { return Scheme + b.bucket + "/" + b.prefix + name }

// List returns the objects in the folder itself, from all pages of the listing.
func (b *Bucket) List(ctx context.Context) ([]Object, error) {
	var objects []Object
	for info := range b.client.ListObjectsIter(ctx, b.bucket, minio.ListObjectsOptions{Prefix: b.prefix}) {
		if info.Err != nil {
			return nil, b.failure("list", "", info.Err)
		}
		if name, inFolder := b.nameOf(info.Key); inFolder {
			objects = append(objects, Object{Name: name, Size: info.Size, Modified: info.LastModified})
		}
	}
	return objects, ctx.Err() // a cancelled listing may just end
}

func (b *Bucket) nameOf(key string) (name string, inFolder bool) {
	name, hasPrefix := strings.CutPrefix(key, b.prefix)
	return name, hasPrefix && name != "" && !strings.Contains(name, "/")
}

// Open returns the content of an object. The error wraps fs.ErrNotExist if there is none.
func (b *Bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	content, _, _, err := b.client.GetObject(ctx, b.bucket, b.prefix+name, minio.GetObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil, &fs.PathError{Op: "download", Path: b.Path(name), Err: fs.ErrNotExist}
	}
	return content, b.failure("download", name, err)
}

// Put creates or replaces an object, unless write fails. It uploads the content in parts while write produces it, and the
// store checks the MD5 of each. If write fails before the upload does, its error is returned unchanged.
func (b *Bucket) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	content, to := io.Pipe()
	var writer sync.WaitGroup
	var writeErr error
	writer.Go(func() {
		writeErr = write(to)
		if writeErr != nil {
			to.CloseWithError(errWriteFailed)
		}
		_ = to.Close() // it keeps an earlier error
	})
	_, err := b.client.Client.PutObject(ctx, b.bucket, b.prefix+name, content, -1, minio.PutObjectOptions{
		PartSize: partSize, NumThreads: partsInFlight, ConcurrentStreamParts: true,
		SendContentMd5: true, DisableContentSha256: true, // the signature covers the MD5
	})
	_ = content.Close() // this ends write if the upload has failed
	writer.Wait()
	if errors.Is(err, errWriteFailed) {
		return writeErr
	}
	return b.failure("upload", name, err)
}

// Remove deletes an object. It succeeds if there is none.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	return b.failure("delete", name, b.client.RemoveObject(ctx, b.bucket, b.prefix+name, minio.RemoveObjectOptions{}))
}

// RemoveUnfinished aborts the uploads of the objects whose names match, running ones too. The parts that a killed process
// has left are in no listing, but take room for good.
func (b *Bucket) RemoveUnfinished(ctx context.Context, match func(name string) bool) error {
	var errs []error
	for upload := range b.client.ListIncompleteUploads(ctx, b.bucket, b.prefix, true) {
		name, inFolder := b.nameOf(upload.Key)
		err := upload.Err
		if err == nil && inFolder && match(name) {
			err = b.client.AbortMultipartUpload(ctx, b.bucket, upload.Key, upload.UploadID)
		}
		if minio.ToErrorResponse(err).Code != minio.NoSuchUpload { // it has ended meanwhile
			errs = append(errs, b.failure("abort unfinished uploads to", name, err))
		}
	}
	return errors.Join(errs...)
}

// Check lists the folder and its unfinished uploads, and uploads and deletes a small object.
func (b *Bucket) Check(ctx context.Context) error {
	if _, err := b.List(ctx); err != nil {
		return err
	}
	name := ".honua-check-" + rand.Text()
	err := b.Put(ctx, name, func(w io.Writer) error {
		_, err := io.WriteString(w, "Honua tests this bucket. You can delete this object.\n")
		return err
	})
	if err != nil {
		return err
	}
	if err := b.Remove(ctx, name); err != nil {
		return err
	}
	return b.RemoveUnfinished(ctx, func(other string) bool { return other == name })
}

// failure describes the error of an operation, or returns nil. It does not wrap a response, which may quote a key.
func (b *Bucket) failure(operation, name string, err error) error {
	if err == nil {
		return nil
	}
	if !errors.Is(err, context.Canceled) {
		text := err.Error()
		if code := minio.ToErrorResponse(err).Code; code != "" {
			text = fmt.Sprintf("%s (%s)", strings.TrimSuffix(text, "."), code)
		}
		err = errors.New(b.keys.redact(text))
	}
	return &fs.PathError{Op: operation, Path: b.Path(name), Err: err}
}
