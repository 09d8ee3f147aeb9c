package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/minio/minio-go/v7"
)

// maxResumes limits the reconnections of one download.
const maxResumes = 100

// Reader streams an object. It resumes after a broken connection, unless the object has changed.
type Reader struct {
	Size int64 // -1 if the server did not report it

	ctx       context.Context
	bucket    *Bucket
	key, etag string
	version   string
	body      io.ReadCloser
	offset    int64
	resumes   int
	failures  int // since the last byte arrived
	err       error
}

// Get opens an object. The caller closes the Reader. The error for a missing object matches [ErrNotFound].
func (b *Bucket) Get(ctx context.Context, key string) (*Reader, error) {
	return b.GetVersion(ctx, key, "")
}

// GetVersion is like Get, but opens a version of the object. An empty version is the current one.
func (b *Bucket) GetVersion(ctx context.Context, key, version string) (*Reader, error) {
	r := &Reader{ctx: ctx, bucket: b, key: key, version: version}
	if err := r.open(); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Reader) open() error {
	return r.bucket.retry(r.ctx, "read", r.key, func() error {
		options := minio.GetObjectOptions{VersionID: r.version}
		if r.offset > 0 {
			options.Set("Range", fmt.Sprintf("bytes=%d-", r.offset))
		}
		body, info, header, err := r.bucket.client.GetObject(r.ctx, r.bucket.config.Bucket, r.key, options)
		if err != nil {
			return err
		}

		switch {
		case r.offset == 0:
			r.Size, r.etag = info.Size, info.ETag
		case info.ETag != r.etag:
			body.Close()
			return &causeError{ErrRefused, "the object changed during the download; try again"}
		case !strings.HasPrefix(header.Get("Content-Range"), fmt.Sprintf("bytes %d-", r.offset)):
			body.Close()
			return &causeError{ErrUnavailable, "the connection broke, and the object store does not support resuming a download; try again"}
		}
		r.body = body
		return nil
	})
}

// Read implements [io.Reader]. It returns io.EOF only after the whole object.
func (r *Reader) Read(p []byte) (int, error) {
	for r.err == nil {
		n, err := r.body.Read(p)
		r.offset += int64(n)
		if n > 0 {
			r.failures = 0
		}

		isComplete := r.offset == r.Size
		if r.Size < 0 { // the size is unknown
			isComplete = err == io.EOF
		}
		switch {
		case err == nil:
			return n, nil
		case isComplete:
			r.err = io.EOF
		default:
			r.err = r.resume(err)
		}
		if n > 0 {
			return n, nil // the next call returns r.err, if it is set
		}
	}
	return 0, r.err
}

func (r *Reader) resume(cause error) error {
	r.body.Close()
	r.failures++
	r.resumes++

	err := r.bucket.explain(r.ctx, "read", r.key, cause)
	exhausted := r.failures == attempts || r.resumes > maxResumes
	if exhausted || !errors.Is(err, ErrUnavailable) {
		return err
	}
	return r.open()
}

func (r *Reader) Close() error { return r.body.Close() }

// ReadAll returns the first limit bytes of an object.
func (b *Bucket) ReadAll(ctx context.Context, key string, limit int64) ([]byte, error) {
	r, err := b.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, limit))
}
