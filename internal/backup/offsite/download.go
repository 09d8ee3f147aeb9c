package offsite

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Download writes s to w, and resumes after a broken connection. It checks size and SHA-256 against the receipt, if s has one.
// After an error, the caller must discard what was written. The error for a mismatch matches [ErrDamaged] and names s.Previous.
// progress may be nil. Its total is -1 if the size is unknown.
func (c *Catalog) Download(ctx context.Context, s Snapshot, w io.Writer, progress func(done, total int64)) error {
	if s.Receipt == nil {
		var err error
		s.Receipt, err = c.optionalReceipt(ctx, s)
		if err != nil {
			return err
		}
	}

	r, err := openVerified(ctx, c.store, s, progress)
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(w, r)
	return err
}

// optionalReceipt returns nil if s has no usable receipt. A snapshot also has checksums of its own.
func (c *Catalog) optionalReceipt(ctx context.Context, s Snapshot) (*Receipt, error) {
	receipt, err := c.Receipt(ctx, s)
	// Amazon reports a missing object as forbidden if the caller lacks permission to list.
	if errors.Is(err, bucket.ErrNotFound) || errors.Is(err, bucket.ErrPermission) || errors.Is(err, ErrDamaged) {
		return nil, nil
	}
	return receipt, err
}

// Find returns the snapshot at url, with or without a receipt. For a URL that is not below the prefix, the error matches [ErrNoMatch].
func (c *Catalog) Find(ctx context.Context, url string) (Snapshot, error) {
	name, below := strings.CutPrefix(url, c.URL())
	if !below || !strings.HasSuffix(name, snapshotSuffix) || !fs.ValidPath(name) {
		return Snapshot{}, refusalError(ErrNoMatch, "the URL must name a .snap object below %s", c.URL())
	}
	return c.find(ctx, c.prefix+name)
}

func (c *Catalog) find(ctx context.Context, key string) (Snapshot, error) {
	s, _ := parseKey(key)
	r, size, err := c.store.Open(ctx, key, "")
	if errors.Is(err, bucket.ErrNotFound) && c.bucket != nil {
		s, err = findDeleted(ctx, c.bucket, s)
		if err != nil {
			return Snapshot{}, err
		}
		r, size, err = c.store.Open(ctx, key, s.version)
	}
	if err != nil {
		return Snapshot{}, err
	}
	r.Close()

	s.URL = c.store.URL(key)
	s.Size = size
	s.Receipt, err = c.optionalReceipt(ctx, s)
	return s, err
}

// findDeleted returns s with the versions of its objects, if they are behind delete markers.
func findDeleted(ctx context.Context, b *bucket.Bucket, s Snapshot) (Snapshot, error) {
	for object, err := range b.ListDeleted(ctx, s.Key) {
		if err != nil {
			return s, err
		}

		switch object.Key {
		case s.Key:
			s.version = object.Version
		case s.Key + receiptSuffix:
			s.receiptVersion = object.Version
		}
	}
	return s, nil
}

// verifyingReader returns io.EOF only if the content matches the snapshot's receipt.
type verifyingReader struct {
	io.ReadCloser
	size     int64
	snapshot Snapshot
	hash     hash.Hash
	done     int64
	progress func(done, total int64)
}

func openVerified(ctx context.Context, from store, s Snapshot, progress func(done, total int64)) (io.ReadCloser, error) {
	r, size, err := from.Open(ctx, s.Key, s.version)
	if errors.Is(err, bucket.ErrNotFound) && s.Receipt != nil {
		return nil, damagedError(s, "its file is missing")
	}
	if err != nil {
		return nil, err
	}
	return &verifyingReader{ReadCloser: r, size: size, snapshot: s, hash: sha256.New(), progress: progress}, nil
}

func (r *verifyingReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	r.hash.Write(p[:n])
	r.done += int64(n)
	if r.progress != nil && n > 0 {
		r.progress(r.done, r.size)
	}

	want := r.snapshot.Receipt
	if want == nil {
		return n, err
	}

	isTruncated := err == io.EOF && r.done < want.Size
	if r.done > want.Size || isTruncated {
		return 0, damagedError(r.snapshot, fmt.Sprintf("its size differs from the size recorded at upload (%d bytes)", want.Size))
	}
	if err == io.EOF && hex.EncodeToString(r.hash.Sum(nil)) != want.SHA256 {
		return 0, damagedError(r.snapshot, "its SHA-256 differs from the one recorded at upload")
	}
	return n, err
}
