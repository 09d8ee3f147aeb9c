package bucket

import (
	"context"
	"errors"
	"iter"
	"strings"

	"github.com/minio/minio-go/v7"
)

// ListDeleted is like List, but yields the newest version of each object that is behind a delete marker.
// It yields nothing if the store has no versioning API, or if the credentials may not use it.
func (b *Bucket) ListDeleted(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return b.listDeleted(ctx, minio.ListObjectsOptions{Prefix: prefix, WithVersions: true})
}

// ListDeletedAfter is like ListDeleted, but starts after the given key, which need not exist.
func (b *Bucket) ListDeletedAfter(ctx context.Context, prefix, key string) iter.Seq2[Object, error] {
	return b.listDeleted(ctx, minio.ListObjectsOptions{Prefix: prefix, WithVersions: true, StartAfter: key})
}

// WalkDeleted is like ListDeleted, but yields the objects at every depth and no directories.
func (b *Bucket) WalkDeleted(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return b.listDeleted(ctx, minio.ListObjectsOptions{Prefix: prefix, WithVersions: true, Recursive: true})
}

func (b *Bucket) listDeleted(ctx context.Context, options minio.ListObjectsOptions) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		err := b.retry(ctx, "list", options.Prefix, func() error {
			// A key's versions arrive newest first, but some stores list a page's delete markers after its versions.
			seen := map[string]bool{}
			for info := range b.client.ListObjectsIter(ctx, b.config.Bucket, options) {
				if info.Err != nil {
					return explainVersionsError(info.Err)
				}
				if info.IsDeleteMarker || seen[info.Key] {
					continue
				}

				seen[info.Key] = true
				if info.IsLatest { // no delete marker hides it
					continue
				}
				if !yield(Object{Key: info.Key, Version: info.VersionID, Size: info.Size, Modified: info.LastModified}, nil) {
					return nil
				}
			}
			return ctx.Err() // the library ends a canceled listing without an error
		})

		cannotListVersions := errors.Is(err, ErrPermission) || errors.Is(err, ErrRefused) || errors.Is(err, ErrNotFound)
		if err != nil && !cannotListVersions {
			yield(Object{}, err)
		}
	}
}

// explainVersionsError recognizes a store that ignores the versions parameter, and responds with an ordinary listing.
func explainVersionsError(err error) error {
	if strings.HasPrefix(err.Error(), "unrecognized option:") { // the library has no type for this error
		return &causeError{ErrRefused, "the object store cannot list versions"}
	}
	return err
}
