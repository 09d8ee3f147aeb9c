// Package bucket is a client for one S3 bucket. It sends only what Amazon S3, R2, Backblaze, MinIO and Garage all accept.
//
// Its errors name the cause and the next step, match one of the Err values, and never hold a credential.
// Requests that fail for a temporary reason are tried three times. Keys are complete object keys, including the prefix.
package bucket

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// attempts limits the tries of a request that fails temporarily.
const attempts = 3

// Bucket is safe for concurrent use.
type Bucket struct {
	config      Config
	endpoint    *url.URL
	client      *minio.Core
	transport   *transport
	credentials *credentialChain
	encryption  encrypt.ServerSide
}

// Open checks c and returns a client. It sends no request: see [Bucket.Probe].
func Open(c Config) (*Bucket, error) {
	c, endpoint, err := c.normalize()
	if err != nil {
		return nil, err
	}

	b := &Bucket{config: c, endpoint: endpoint, credentials: &credentialChain{config: c}}
	b.transport, err = newTransport(c)
	if err != nil {
		return nil, err
	}

	options := &minio.Options{
		Creds:      credentials.New(b.credentials),
		Secure:     endpoint.Scheme == "https",
		Transport:  b.transport,
		Region:     c.Region,
		MaxRetries: 1, // the library would also retry what cannot succeed, such as a bad certificate
	}
	if c.ForcePathStyle {
		options.BucketLookup = minio.BucketLookupPath
	}
	b.client, err = minio.NewCore(endpoint.Host, options)
	if err != nil {
		return nil, fmt.Errorf("the endpoint is invalid: %w", err)
	}
	b.client.SetS3EnableDualstack(strings.Contains(endpoint.Host, ".dualstack."))

	switch {
	case c.EnableKMS:
		b.encryption, err = encrypt.NewSSEKMS(c.KMSKey, nil)
	case c.ServerSideEncryption:
		b.encryption = encrypt.NewSSE()
	}
	return b, err
}

func (b *Bucket) Close() { b.transport.base.CloseIdleConnections() }

// Prefix returns the configured prefix with one trailing slash, or "" for the whole bucket.
func (b *Bucket) Prefix() string {
	if b.config.Prefix == "" {
		return ""
	}
	return b.config.Prefix + "/"
}

func (b *Bucket) URL(key string) string { return "s3://" + b.config.Bucket + "/" + key }

// retry runs request until it succeeds, fails permanently or has used its attempts.
func (b *Bucket) retry(ctx context.Context, verb, key string, request func() error) error {
	for attempt := 1; ; attempt++ {
		err := request()
		if err == nil {
			return nil
		}

		err = b.explain(ctx, verb, key, err)
		if attempt == attempts || !errors.Is(err, ErrUnavailable) || ctx.Err() != nil {
			return err
		}
		timing.Sleep(ctx, time.Duration(attempt*attempt)*100*time.Millisecond)
	}
}

// Object is an entry of a listing. A directory has a Key that ends in a slash.
type Object struct {
	Key      string
	Version  string // set only for an object behind a delete marker
	Size     int64
	Modified time.Time // by the clock of the bucket
}

// List yields the objects and directories whose keys start with prefix, up to the next slash. It fetches pages as needed.
// After an error it stops; otherwise the listing is complete. A retry starts over, so an entry may appear twice.
func (b *Bucket) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return b.list(ctx, minio.ListObjectsOptions{Prefix: prefix})
}

// Walk is like List, but yields the objects at every depth and no directories.
func (b *Bucket) Walk(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return b.list(ctx, minio.ListObjectsOptions{Prefix: prefix, Recursive: true})
}

func (b *Bucket) list(ctx context.Context, options minio.ListObjectsOptions) iter.Seq2[Object, error] {
	options.FetchOwner = new(false)
	return func(yield func(Object, error) bool) {
		err := b.retry(ctx, "list", options.Prefix, func() error {
			for info := range b.client.ListObjectsIter(ctx, b.config.Bucket, options) {
				if info.Err != nil {
					return info.Err
				}
				if !yield(Object{Key: info.Key, Size: info.Size, Modified: info.LastModified}, nil) {
					return nil
				}
			}
			return ctx.Err() // the library ends a canceled listing without an error
		})
		if err != nil {
			yield(Object{}, err)
		}
	}
}

// Delete removes an object. A missing object is not an error.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	err := b.retry(ctx, "delete", key, func() error {
		return b.client.RemoveObject(ctx, b.config.Bucket, key, minio.RemoveObjectOptions{})
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}
