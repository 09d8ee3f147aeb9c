package offsite

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// Upload describes a snapshot to store.
type Upload struct {
	File io.ReaderAt // usually an *os.File; it is read more than once
	Size int64

	Writer      Writer
	FilePrefix  string    // starts the object's name
	Created     time.Time // when the state was captured; stored in milliseconds
	Index, Term uint64    // of the last Raft entry in the snapshot

	ClusterName, ServerVersion string // for the receipt; optional

	Changes changes.Set
	Branch  string // see [Receipt]
	Uploads [][2]uint64

	// Check receives the snapshot as it is read back. An error fails the upload. It may be nil.
	Check func(io.Reader) error
}

// URLFor returns the URL that u will have.
func (c *Catalog) URLFor(u Upload) string { return c.store.URL(u.key(c.prefix)) }

func (u Upload) key(prefix string) string {
	return prefix + formatName(u.Writer, u.FilePrefix, u.Created, u.Index)
}

// Upload stores a snapshot, reads it back, compares its SHA-256, runs u.Check, and only then writes the receipt.
// After a failure it removes the object if it can; [Catalog.Clean] removes the rest later.
// If only the response to the receipt is lost, Upload fails although the snapshot is valid.
func (c *Catalog) Upload(ctx context.Context, u Upload) (Snapshot, error) {
	s, ok := parseKey(u.key(c.prefix))
	if !ok || !u.Writer.Owns(s) || strings.Contains(u.FilePrefix, "/") {
		return Snapshot{}, errors.New("cannot build the snapshot's object name: " +
			"the file prefix contains a slash, or the cluster ID or writer ID is invalid")
	}
	s.URL = c.store.URL(s.Key)
	s.Size = u.Size

	hash := sha256.New()
	if _, err := io.CopyN(hash, io.NewSectionReader(u.File, 0, u.Size), u.Size); err != nil {
		return Snapshot{}, fmt.Errorf("read the snapshot's file: %w", err)
	}
	s.Receipt = &Receipt{
		Version:       receiptVersion,
		Size:          u.Size,
		SHA256:        hex.EncodeToString(hash.Sum(nil)),
		Created:       s.Created,
		Index:         u.Index,
		ClusterID:     s.ClusterID,
		ClusterName:   u.ClusterName,
		ServerVersion: u.ServerVersion,
		Writer:        s.WriterID,
		Schedule:      u.Writer.Schedule,
		Term:          u.Term,
		Changes:       u.Changes.Newest(MaxReceiptChanges),
		Obsolete:      u.Writer.Obsolete,
		Branch:        u.Branch,
		Uploads:       u.Uploads,
		ForkedFrom:    u.Writer.ForkedFrom,
	}

	if d, ok := c.store.(directory); ok {
		d.removeTemporary(u.Writer)
	}
	if err := c.putAndCheckSnapshot(ctx, s, u); err != nil {
		ctx, cancel := bucket.CleanupContext(ctx)
		defer cancel()
		_ = c.store.Delete(ctx, s.Key) // without a receipt it is harmless
		return Snapshot{}, err
	}

	if err := c.writeReceipt(ctx, s); err != nil {
		return Snapshot{}, err
	}
	return s, nil
}

func (c *Catalog) putAndCheckSnapshot(ctx context.Context, s Snapshot, u Upload) error {
	if err := c.store.Put(ctx, s.Key, u.File, u.Size); err != nil {
		return err
	}
	return readBack(ctx, c.store, s, u.Check)
}

func readBack(ctx context.Context, from store, s Snapshot, check func(io.Reader) error) error {
	r, err := openVerified(ctx, from, s, nil)
	if err != nil {
		return err
	}
	defer r.Close()

	var checkErr error
	if check != nil {
		checkErr = check(r)
	}

	// A transfer error takes precedence, because it would also fail the check.
	if _, err := io.Copy(io.Discard, r); err != nil {
		return err
	}
	if checkErr != nil {
		return fmt.Errorf("check %s after the upload: %w", s.URL, checkErr)
	}
	return nil
}

// writeReceipt stores the receipt and reads it back. If the outcome is unknown, it keeps the snapshot:
// the receipt may still arrive, and without its snapshot it would stop a restore.
func (c *Catalog) writeReceipt(ctx context.Context, s Snapshot) error {
	content, err := json.Marshal(s.Receipt)
	if err != nil {
		return err
	}
	content = append(content, '\n')

	err = c.putAndCheckReceipt(ctx, s, content)
	if err == nil {
		return nil
	}

	isOutcomeUnknown := ctx.Err() != nil || errors.Is(err, bucket.ErrUnavailable)
	if !isOutcomeUnknown {
		ctx, cancel := bucket.CleanupContext(ctx)
		defer cancel()
		_ = c.Delete(ctx, s)
	}
	return err
}

func (c *Catalog) putAndCheckReceipt(ctx context.Context, s Snapshot, content []byte) error {
	if err := c.store.Put(ctx, s.Key+receiptSuffix, bytes.NewReader(content), int64(len(content))); err != nil {
		return err
	}

	stored, err := readReceipt(ctx, c.store, s)
	differs := err == nil && string(stored) != string(content)
	if errors.Is(err, bucket.ErrNotFound) || differs {
		return damagedError(s, "its upload receipt (a .json file) was missing or different when it was read back")
	}
	return err
}
