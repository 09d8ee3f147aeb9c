package offsite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
)

// markerPrefix sorts before the snapshots, because backup jobs copy a directory's last file.
const markerPrefix = "00-moved_"

// markTimeout bounds each request of Mark, because a former bucket may be gone.
const markTimeout = 20 * time.Second

var markerPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:.*/)?` + markerPrefix + `([A-Za-z0-9-]{1,64})_([0-9a-f]{8})\.json$`)
})

// ErrMoved is the ErrNoMatch of a prefix that its cluster has left for another.
var ErrMoved = fmt.Errorf("%w, because the backups have moved", ErrNoMatch)

// Move is the content of a marker. Like a receipt, it is not signed.
type Move struct {
	Time     time.Time `json:"time"`
	URL      string    `json:"url"`                // of the new prefix or directory
	Endpoint string    `json:"endpoint,omitempty"` // a host and a port
	// Changes ends with one that no snapshot beside the marker has. It stands for all that follows in the new location.
	Changes changes.Set `json:"changes,omitempty"`
}

// parseMarker returns a marker as the only snapshot of an installation, so that the rule applies to it.
func parseMarker(key string) (Snapshot, bool) {
	m := markerPattern().FindStringSubmatch(key)
	if m == nil {
		return Snapshot{}, false
	}
	return Snapshot{Key: key, ClusterID: m[1], WriterID: m[2], Move: new(Move)}, true
}

// readMarker adds the content to a marker. If that is damaged, only the owner can discard the marker.
func (c *Catalog) readMarker(ctx context.Context, m *Snapshot) error {
	r, _, err := c.store.Open(ctx, m.Key, "")
	if err != nil {
		return err
	}
	defer r.Close()

	content, err := io.ReadAll(io.LimitReader(r, maxReceiptSize))
	if err != nil {
		return err
	}

	var move Move
	if err := json.Unmarshal(content, &move); err == nil && len(move.Changes) > 0 {
		m.Move = &move
		m.Receipt = &Receipt{Changes: move.Changes}
	}
	return nil
}

// Offers reports whether the snapshot at url is the newest and has that size, and no marker may outdate it.
func (l Listing) Offers(url string, size int64) bool {
	if len(l.Snapshots) == 0 || len(l.markers) > 0 {
		return false
	}
	return l.Snapshots[0].URL == url && l.Snapshots[0].Size == size
}

// Continues reports whether the snapshot at url is the one at earlierURL, or a later one of the same installation.
func Continues(url, earlierURL string) bool {
	s, ok := parseKey(url)
	return ok && s.Covers(earlierURL)
}

// Mark records that a cluster has left the catalog, and reports false if no marker is needed.
// newURL is the cluster's first snapshot in the new location. newChange returns [Move.Changes].
func (c *Catalog) Mark(ctx context.Context, newURL string, move Move, newChange func() (changes.Set, error)) (marked bool, err error) {
	listing, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	l, err := c.List(listing)
	if err != nil {
		return false, err
	}

	// The new location may be this one under another name, such as a second host name.
	first, _ := parseKey(newURL)
	if slices.ContainsFunc(l.Snapshots, func(s Snapshot) bool { return s.schedule == first.schedule && s.Covers(newURL) }) {
		return false, nil
	}

	dir, isDirectory := c.store.(directory)
	if isDirectory && len(l.Snapshots) == 0 {
		return false, nil // the owner has moved the files too, and no cluster initializes itself from a directory
	}

	move.Changes, err = newChange()
	if err != nil {
		return false, err
	}
	content, err := json.Marshal(move)
	if err != nil {
		return false, err
	}

	ctx, cancel = context.WithTimeout(ctx, markTimeout)
	defer cancel()
	key := fmt.Sprintf("%s%s%s_%s.json", c.prefix, markerPrefix, first.ClusterID, InstallationOf(NewWriterID()))
	if err := c.store.Put(ctx, key, bytes.NewReader(content), int64(len(content))); err != nil {
		return false, err
	}
	if isDirectory {
		backdate(dir.path(key), dir.path(l.Snapshots[0].Key))
	}
	return true, nil
}

// Unmark deletes the markers in l that s has made obsolete. Usually it sends no request.
func (c *Catalog) Unmark(ctx context.Context, l Listing, s Snapshot) error {
	for _, m := range l.markers {
		if !s.names(m) {
			continue
		}
		if err := c.store.Delete(ctx, m.Key); err != nil {
			return err
		}
	}
	return nil
}

// chooseUnlessMoved is like choose, but refuses a snapshot if its cluster had continued elsewhere at the requested time.
func (l Listing) chooseUnlessMoved(ctx context.Context, c *Catalog, q Query) (Snapshot, error) {
	s, err := l.choose(ctx, c, q)
	if err != nil {
		return s, c.explainWithMarker(ctx, l.markers, err)
	}

	for _, m := range l.markers {
		if m.ClusterID != s.ClusterID || s.names(m) {
			continue
		}
		if err := c.readMarker(ctx, &m); err != nil {
			return Snapshot{}, err
		}

		asksForEarlier := !q.At.IsZero() && !q.At.After(m.Move.Time)
		if asksForEarlier || s.hasChangesOf(head{m, m}) {
			continue
		}

		if m.Move.Changes.Has(s.Changes().Last()) {
			return Snapshot{}, refusalError(ErrMoved, "the snapshots in %s are outdated, because %s. "+
				"Use the new location, or a newer recovery kit. To use the old data anyway, specify the snapshot %s", c.URL(), m.Move, s.URL)
		}
		return Snapshot{}, refusalError(ErrMoved, "a copy of the cluster left a marker in %s, which says that %s. "+
			"Each location may have changes that the other lacks (last change here: %s). Use that location, or specify the snapshot %s",
			c.URL(), m.Move, FormatTime(s.LastChange()), s.URL)
	}
	return s, nil
}

// explainWithMarker adds a move to a refusal. A prefix with a marker is never empty: a new cluster would hide the loss.
func (c *Catalog) explainWithMarker(ctx context.Context, markers []Snapshot, err error) error {
	if len(markers) == 0 {
		return err
	}

	m := markers[0]
	_ = c.readMarker(ctx, &m) // its name alone says that the backups have moved
	switch {
	case errors.Is(err, ErrEmpty):
		return refusalError(ErrMoved, "%s has no snapshots, because %s. Use the new location, or a newer recovery kit. "+
			"A new cluster needs a prefix without the marker %q", c.URL(), m.Move, m.URL)
	case errors.Is(err, ErrNoMatch), errors.Is(err, ErrAmbiguous), errors.Is(err, ErrDamaged):
		return fmt.Errorf("%w. Newer snapshots may be elsewhere, because %s", err, m.Move)
	}
	return err
}

// String quotes the location, because anyone who can write to the bucket can choose it.
func (m Move) String() string {
	if m.URL == "" {
		return "the backups have moved to another location"
	}

	var text strings.Builder
	fmt.Fprintf(&text, "the backups moved to %.1000q", m.URL)
	if m.Endpoint != "" {
		fmt.Fprintf(&text, " at %.300q", m.Endpoint)
	}
	return text.String() + " on " + m.Time.UTC().Format(time.RFC3339)
}
