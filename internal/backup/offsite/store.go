package offsite

import (
	"context"
	"io"
	"iter"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// store is a bucket or a directory. Its methods behave like those of [bucket.Bucket].
type store interface {
	URL(key string) string
	List(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error]
	// Open returns the content and size of an object. An empty version is the current one.
	Open(ctx context.Context, key, version string) (io.ReadCloser, int64, error)
	Put(ctx context.Context, key string, content io.ReaderAt, size int64) error
	Delete(ctx context.Context, key string) error
}

// bucketStore adapts a bucket to store.
type bucketStore struct{ *bucket.Bucket }

func (b bucketStore) Open(ctx context.Context, key, version string) (io.ReadCloser, int64, error) {
	r, err := b.GetVersion(ctx, key, version)
	if err != nil {
		return nil, 0, err
	}
	return r, r.Size, nil
}
