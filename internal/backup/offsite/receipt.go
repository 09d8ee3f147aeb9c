package offsite

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
)

const (
	receiptVersion = 1
	maxReceiptSize = 16 << 10
	// MaxReceiptChanges keeps a receipt below that size. Obsolete proves what is older.
	MaxReceiptChanges = 64
)

// Receipt records that a snapshot was read back and checked. It is not signed: it detects accidents only.
type Receipt struct {
	Version       int       `json:"version"`
	Size          int64     `json:"size"`
	SHA256        string    `json:"sha256"`
	Created       time.Time `json:"created"`
	Index         uint64    `json:"index"`
	ClusterID     string    `json:"cluster_id"`
	ClusterName   string    `json:"cluster_name,omitempty"`
	ServerVersion string    `json:"server_version,omitempty"`
	Writer        string    `json:"writer"`
	Schedule      string    `json:"schedule"`
	Term          uint64    `json:"term,omitempty"`

	Changes    changes.Set `json:"changes,omitempty"` // the newest; old receipts have none
	Obsolete               // see [Verdict]
	Branch     string      `json:"branch,omitempty"`      // of the node that uploaded
	Uploads    [][2]uint64 `json:"uploads,omitempty"`     // ranges with the indexes of the schedule's earlier uploads
	ForkedFrom string      `json:"forked_from,omitempty"` // see [Writer.ForkedFrom]

	// These are only read, and only from a receipt without Changes.
	Revision  string  `json:"revision,omitempty"` // starts with the installation that made the last change
	Origin    *Origin `json:"origin,omitempty"`
	Unchanged bool    `json:"unchanged,omitempty"` // the writer is a copy, and has made no change
}

// Origin is the snapshot with which a restored cluster began.
type Origin struct {
	Writer string `json:"writer,omitempty"`
	Index  uint64 `json:"index,omitempty"` // 0 if it is unknown
}

// Receipt reads the receipt of s. The error matches [bucket.ErrNotFound] if there is none, and [ErrDamaged] if it is invalid.
func (c *Catalog) Receipt(ctx context.Context, s Snapshot) (*Receipt, error) {
	content, err := readReceipt(ctx, c.store, s)
	if err != nil {
		return nil, err
	}
	return parseReceipt(content, s)
}

func readReceipt(ctx context.Context, from store, s Snapshot) ([]byte, error) {
	r, _, err := from.Open(ctx, s.Key+receiptSuffix, s.receiptVersion)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, maxReceiptSize))
}

func parseReceipt(content []byte, s Snapshot) (*Receipt, error) {
	var r Receipt
	err := json.Unmarshal(content, &r)
	if r.Version > receiptVersion { // before err, because a newer format may not decode
		return nil, damagedError(s,
			fmt.Sprintf("its upload receipt (a .json file) has version %d, which needs a newer Strongroom", r.Version))
	}

	sum, sumErr := hex.DecodeString(r.SHA256)
	if err != nil || sumErr != nil || len(sum) != 32 || r.Version != receiptVersion || r.Size < 0 {
		return nil, damagedError(s, "its upload receipt (a .json file) is invalid")
	}

	matchesName := r.Writer == s.WriterID && r.ClusterID == s.ClusterID && r.Index == s.Index
	if !s.hasForeignName() && !matchesName {
		return nil, damagedError(s, "its upload receipt (a .json file) belongs to another snapshot")
	}
	return &r, nil
}
