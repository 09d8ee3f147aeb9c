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
	"strconv"
	"strings"
	"sync"
	"time"
)

// markerPrefix sorts before the snapshots, because backup jobs copy a directory's last file.
const markerPrefix = "00-moved_"

var markerPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:.*/)?` + markerPrefix + `([A-Za-z0-9-]{1,64})_([A-Za-z0-9-]{1,64})_(0|[1-9]\d{0,19})\.json$`)
})

// ErrMoved is the ErrNoMatch of a prefix that its cluster has left for another.
var ErrMoved = fmt.Errorf("%w, because the backups have moved", ErrNoMatch)

// Move is the content of a marker. Like a receipt, it is not signed.
type Move struct {
	Time     time.Time `json:"time"`
	URL      string    `json:"url"`                // of the new prefix or directory
	Endpoint string    `json:"endpoint,omitempty"` // a host and a port
}

// marker says that an installation stores its snapshots after index elsewhere. Its name has all that stops a restore,
// so damaged content cannot hide a move.
type marker struct {
	key, clusterID, writerID string
	index                    uint64
}

func parseMarker(key string) (marker, bool) {
	m := markerPattern().FindStringSubmatch(key)
	if m == nil {
		return marker{}, false
	}

	index, err := strconv.ParseUint(m[3], 10, 64)
	return marker{key: key, clusterID: m[1], writerID: m[2], index: index}, err == nil
}

func (m marker) sharesInstallation(s Snapshot) bool {
	return m.clusterID == s.ClusterID && InstallationOf(m.writerID) == s.Installation()
}

// outdates is false for another installation's snapshot, so a test copy that moves away does not stop production's restore.
func (m marker) outdates(s Snapshot) bool { return m.sharesInstallation(s) && s.Index <= m.index }

// Continues reports whether the snapshot at url is the one at earlierURL, or a later one of the same installation.
func Continues(url, earlierURL string) bool {
	s, ok := parseKey(url)
	return ok && s.Covers(earlierURL)
}

// Offers reports whether the snapshot at url is the newest, has that size, and is not outdated by a marker.
func (l Listing) Offers(url string, size int64) bool {
	if len(l.Snapshots) == 0 {
		return false
	}

	s := l.Snapshots[0]
	return s.URL == url && s.Size == size && !slices.ContainsFunc(l.markers, func(m marker) bool { return m.outdates(s) })
}

// Mark records that an installation has left the catalog. ownURL names any snapshot that it has stored here,
// and newURL its first snapshot in the new location. Mark reports false if no marker is needed.
func (c *Catalog) Mark(ctx context.Context, ownURL, newURL string, move Move) (marked bool, err error) {
	last, ok := parseKey(ownURL)
	if !ok {
		return false, nil // a restore never chooses an earlier release's file
	}
	l, err := c.List(ctx)
	if err != nil {
		return false, err
	}

	// The new location may be this one under another name, such as a second host name.
	first, _ := parseKey(newURL)
	if slices.ContainsFunc(l.Snapshots, func(s Snapshot) bool { return s.schedule == first.schedule && s.Covers(newURL) }) {
		return false, nil
	}

	dir, isDirectory := c.store.(directory)
	own := filter(l.Uploads(), func(s Snapshot) bool { return s.Covers(ownURL) })
	if len(own) > 0 {
		last = slices.MaxFunc(own, compareIndex)
	} else if isDirectory && len(l.Snapshots) == 0 {
		return false, nil // the owner has moved the files too, and no cluster initializes itself from a directory
	}

	content, err := json.Marshal(move)
	if err != nil {
		return false, err
	}
	key := fmt.Sprintf("%s%s%s_%s_%d.json", c.prefix, markerPrefix, last.ClusterID, last.WriterID, last.Index)
	if err := c.store.Put(ctx, key, bytes.NewReader(content), int64(len(content))); err != nil {
		return false, err
	}

	if isDirectory {
		backdate(dir.path(key), dir.path(last.Key))
	}
	return true, nil
}

// Unmark deletes the markers in l of the installation that has just stored s. Usually it sends no request.
func (c *Catalog) Unmark(ctx context.Context, l Listing, s Snapshot) error {
	for _, m := range l.markers {
		if !m.sharesInstallation(s) {
			continue
		}
		if err := c.store.Delete(ctx, m.key); err != nil {
			return err
		}
	}
	return nil
}

// chooseUnlessMoved is like choose, but refuses a snapshot whose installation had moved away at the requested time.
func (l Listing) chooseUnlessMoved(ctx context.Context, c *Catalog, q Query) (Snapshot, error) {
	s, err := l.choose(ctx, c, q)
	if err != nil {
		return s, c.explainWithMarker(ctx, l.markers, err)
	}

	for _, m := range l.markers {
		if !m.outdates(s) {
			continue
		}

		move := c.readMove(ctx, m)
		if asksForEarlier := !q.At.IsZero() && !q.At.After(move.Time); asksForEarlier {
			continue
		}
		return Snapshot{}, refusalError(ErrMoved, "the snapshots in %s are outdated, because %s. "+
			"Use the new location, or a newer recovery kit. To use the old data anyway, specify the snapshot %s", c.URL(), move, s.URL)
	}
	return s, nil
}

// explainWithMarker adds a move to a refusal. A prefix with a marker is never empty: a new cluster would hide the loss.
func (c *Catalog) explainWithMarker(ctx context.Context, markers []marker, err error) error {
	if len(markers) == 0 {
		return err
	}

	m := markers[0]
	switch {
	case errors.Is(err, ErrEmpty):
		return refusalError(ErrMoved, "%s has no snapshots, because %s. Use the new location, or a newer recovery kit. "+
			"A new cluster needs a prefix without the marker %q", c.URL(), c.readMove(ctx, m), c.store.URL(m.key))
	case errors.Is(err, ErrNoMatch), errors.Is(err, ErrAmbiguous), errors.Is(err, ErrDamaged):
		return fmt.Errorf("%w. Newer snapshots may be elsewhere, because %s", err, c.readMove(ctx, m))
	}
	return err
}

// readMove returns the zero Move if the marker is unreadable.
func (c *Catalog) readMove(ctx context.Context, m marker) Move {
	r, _, err := c.store.Open(ctx, m.key, "")
	if err != nil {
		return Move{}
	}
	defer r.Close()

	var move Move
	if err := json.NewDecoder(io.LimitReader(r, maxReceiptSize)).Decode(&move); err != nil {
		return Move{}
	}
	return move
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
