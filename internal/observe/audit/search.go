package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"math"
	"os"
	"strings"
	"syscall"
	"time"
)

// Limits of one Search on each node.
const (
	maxScan   = 4 << 20 // bytes of the file that are looked at
	maxRecord = 1 << 20 // bytes; a longer record is passed over
	maxFound  = 1000    // records returned
	searchGap = 64 << 10

	maxScanTime = 2 * time.Second // a slow node returns less, so that the search does not time out
)

// Query selects records. An empty field matches every record. Nodes send it to each other as JSON.
type Query struct {
	Node       string    `json:"-"`      // "": all nodes
	Device     string    `json:"device"` // path; "": each node's first file device
	From       time.Time `json:"from"`
	To         time.Time `json:"to"`
	Type       string    `json:"type"` // request or response
	Operation  string    `json:"operation"`
	PathPrefix string    `json:"path_prefix"`
	ExactPath  bool      `json:"exact_path"` // PathPrefix is the whole path, from the caller's namespace
	Scope      *Scope    `json:"scope"`      // nil in the root namespace, which also sees deleted namespaces
	Name       string    `json:"name"`       // the entity ID, or part of the display name or metadata, in any case
	Request    string    `json:"request_id"`
	ErrorsOnly bool      `json:"errors_only"`
	Limit      int       `json:"limit"`  // 0: 100
	Cursor     string    `json:"cursor"` // Page.Next, or a position in a ScanRequest; "": the newest record
}

// Scope limits a search to the caller's namespace and its descendants.
type Scope struct {
	Path string          `json:"path"` // of the caller's namespace
	IDs  map[string]bool `json:"ids"`  // not paths, which a later tenant can reuse
}

// Scan is the result of reading part of one node's file backwards.
type Scan struct {
	Failure Reason   `json:"failure,omitempty"` // if set, the other fields are empty
	Device  string   `json:"device"`
	File    uint64   `json:"file"`  // see fingerprint
	Start   int64    `json:"start"` // offset at which reading began
	Matches []hit    `json:"matches"`
	End     progress `json:"end"`    // its Time is that of the last record read
	More    bool     `json:"more"`   // there may be matches before End
	Scoped  bool     `json:"scoped"` // the node applied Query.Scope; ca12fa1bb reads it
	Short   bool     `json:"short"`  // the file begins at End, which is after Query.From

	deferred func() // if set, the node has not been asked yet, and this replaces the Scan with its response
}

// progress is a point from which a Scan can be resumed.
type progress struct {
	Offset  int64 `json:"offset"`
	Time    int64 `json:"time"`    // Unix nanoseconds
	Skipped int   `json:"skipped"` // lines since Scan.Start
}

// hit is a record, and the point from which a Scan would find it first.
type hit struct {
	progress
	Record []byte `json:"record"`
}

var errRotated = invalidf("cursor belongs to another file: the log was rotated, or the request reached another node; start again without cursor")

// scan reads this node's file. An error gives the details of Scan.Failure.
func (d *Devices) scan(ctx context.Context, q Query) (Scan, error) {
	dev, err := d.searchableDevice(q.Device)
	if err != nil {
		return Scan{Failure: noDevice}, err
	}
	ctx, cancel := context.WithTimeout(ctx, maxScanTime)
	defer cancel()
	s := Scan{Device: dev.spec.Path, Scoped: q.Scope != nil, End: progress{Time: math.MaxInt64}}
	f, err := os.OpenFile(dev.sink.(*file).path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a named pipe would block
	if err == nil {
		defer f.Close()
		err = s.read(ctx, f, q, dev.settings.prefix)
	}
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case err == nil, missing && q.Cursor == "": // nothing has been recorded since the last rotation
		s.Short = s.End.Offset == 0 && time.Unix(0, s.End.Time).After(q.From)
		return s, nil
	case missing, errors.Is(err, errRotated):
		return Scan{Failure: rotated}, errRotated
	}
	return Scan{Failure: unreadable}, fmt.Errorf("audit: search: %w", err)
}

// searchableDevice is the file device at path.
func (d *Devices) searchableDevice(path string) (*device, error) {
	if path != "" {
		clean, err := CleanPath(path)
		if err != nil {
			return nil, invalidf("%v", err)
		}
		path = clean
	}
	if d != nil {
		for _, r := range d.list {
			if r.device == nil || path != "" && r.device.spec.Path != path {
				continue
			}
			_, isFile := r.device.sink.(*file)
			switch {
			case isFile && r.settings.raw && path != "":
				return nil, invalidf("the records of %s contain plaintext secrets (log_raw), so the API does not return them", path)
			case isFile && !r.settings.raw:
				return r.device, nil
			}
		}
	}
	if path != "" {
		return nil, invalidf("this node has no file audit device at %s to search (stdout cannot be searched)", path)
	}
	return nil, invalidf("this node has no file audit device to search (stdout cannot be searched): declare one in the server's configuration, such as audit \"file\" \"main\" { file_path = … }")
}

// identity tells a file from the one that follows it at its path.
func identity(info fs.FileInfo) uint64 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return st.Ino
	}
	return 0
}

// fingerprint identifies a file by its inode and first line. The inode alone survives copytruncate, and repeats across machines.
func fingerprint(f io.ReaderAt, inode uint64) (uint64, error) {
	buf := make([]byte, 4096)
	n, err := f.ReadAt(buf, 0)
	if err != nil && err != io.EOF {
		return 0, err
	}
	line, _, _ := bytes.Cut(buf[:n], []byte("\n"))
	h := fnv.New64a()
	h.Write(line)
	return h.Sum64() ^ inode, nil
}

// read fills s with the matches before q's cursor. Once ctx is done, it stops early, and s can be resumed.
func (s *Scan) read(ctx context.Context, f *os.File, q Query, prefix string) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		*s = Scan{Failure: unreadable}
		return nil
	}
	if s.File, err = fingerprint(f, identity(info)); err != nil {
		return err
	}
	s.Start = info.Size()
	if q.Cursor != "" {
		from, err := parsePosition(q.Cursor)
		if err != nil {
			return err
		}
		if from.file != s.File || from.offset > s.Start {
			return errRotated
		}
		s.Start = from.offset
	}
	b := &reverseReader{from: f, offset: s.Start}
	s.End = progress{Offset: s.Start, Time: math.MaxInt64}
	for b.offset > 0 && len(s.Matches) < min(q.Limit, maxFound) && s.Start-b.offset < maxScan && ctx.Err() == nil {
		line, err := b.previousLine()
		if err != nil {
			return err
		}
		line = redactTokens(bytes.TrimPrefix(line, []byte(prefix))) // or filters could guess a token letter by letter
		at, wanted, ok := q.matches(line)
		switch {
		case ok && !q.From.IsZero() && at.Before(q.From.Add(-slack)):
			return nil
		case ok:
			s.End.Time = at.UnixNano()
		case len(bytes.TrimSpace(line)) > 0, s.End.Offset-b.offset > maxRecord:
			s.End.Skipped++
		}
		if wanted {
			s.Matches = append(s.Matches, hit{s.End, bytes.Clone(line)})
		}
		s.End.Offset = b.offset
	}
	s.More = b.offset > 0
	return nil
}

// head is what a search looks at of a record.
type head struct {
	Time    time.Time `json:"time"`
	Type    string    `json:"type"`
	Error   string    `json:"error"`
	Auth    person    `json:"auth"`
	Request struct {
		ID        string                    `json:"id"`
		Operation string                    `json:"operation"`
		Path      string                    `json:"path"`
		Namespace struct{ ID, Path string } `json:"namespace"`
	} `json:"request"`
	Response struct {
		Auth person `json:"auth"`
	} `json:"response"`
}

type person struct {
	DisplayName string            `json:"display_name"`
	EntityID    string            `json:"entity_id"`
	Metadata    map[string]string `json:"metadata"`
}

// slack is how much later than its neighbours a record may have been written
// than it was made.
const slack = time.Minute

// matches returns a record's time, and whether q selects it. ok is false if line is not a record.
func (q *Query) matches(line []byte) (at time.Time, wanted, ok bool) {
	var h head
	if json.Unmarshal(line, &h) != nil || h.Type == "" {
		return at, false, false
	}
	if h.Time.Before(q.From) {
		return h.Time, false, true
	}
	wanted = (q.To.IsZero() || !h.Time.After(q.To)) && (q.Type == "" || h.Type == q.Type) && (q.Operation == "" || h.Request.Operation == q.Operation) &&
		q.matchesPath(&h) && (q.Request == "" || h.Request.ID == q.Request) && (!q.ErrorsOnly || h.Error != "") &&
		(q.Name == "" || h.Auth.hasName(q.Name) || h.Response.Auth.hasName(q.Name))
	return h.Time, wanted, true
}

// matchesPath checks the scope, and accepts a path from the caller's namespace, the record's or the root.
func (q *Query) matchesPath(h *head) bool {
	full := h.Request.Namespace.Path + h.Request.Path
	relative := full
	if q.Scope != nil {
		if !q.Scope.IDs[h.Request.Namespace.ID] {
			return false
		}
		relative = strings.TrimPrefix(full, q.Scope.Path)
	}
	if q.ExactPath {
		return relative == q.PathPrefix
	}
	if strings.HasPrefix(h.Request.Path, q.PathPrefix) {
		return true
	}
	// Part of a namespace's name, or the caller's own namespace, would select all of its records.
	return strings.Contains(q.PathPrefix, "/") && (strings.HasPrefix(relative, q.PathPrefix) || len(q.PathPrefix) > len(full)-len(relative) && strings.HasPrefix(full, q.PathPrefix))
}

func (p person) hasName(name string) bool {
	name = strings.ToLower(name)
	if p.EntityID == name || strings.Contains(strings.ToLower(p.DisplayName), name) {
		return true
	}
	for _, v := range p.Metadata {
		if strings.Contains(strings.ToLower(v), name) {
			return true
		}
	}
	return false
}

// reverseReader reads the lines of a file from its end to its begin.
type reverseReader struct {
	from   io.ReaderAt
	offset int64  // of the begin of the line returned last
	buf    []byte // what of the file stands before offset, as far as it was read
}

// previousLine returns the line before the last one; io.EOF where the file begins. One
// that is longer than maxRecord, or is still being written, comes as empty. The
// bytes are overwritten by the next call.
func (b *reverseReader) previousLine() ([]byte, error) {
	if b.offset == 0 {
		return nil, io.EOF
	}
	for {
		// The byte before offset ends the line that is wanted.
		if n := len(b.buf); n > 0 {
			end := n
			if b.buf[n-1] == '\n' {
				end = n - 1
			}
			if i := bytes.LastIndexByte(b.buf[:end], '\n'); i >= 0 || int64(n) == b.offset {
				line := b.buf[i+1 : end]
				b.offset -= int64(n - (i + 1))
				b.buf = b.buf[:i+1]
				if end == n || len(line) > maxRecord {
					return nil, nil
				}
				return line, nil
			}
			if n > maxRecord { // drop what was read of it: it counts as read
				b.offset -= int64(n)
				b.buf = b.buf[:0]
				return nil, nil
			}
		}
		step := min(b.offset-int64(len(b.buf)), searchGap)
		grown := make([]byte, step+int64(len(b.buf)))
		if _, err := b.from.ReadAt(grown[:step], b.offset-int64(len(b.buf))-step); err == io.EOF {
			return nil, errRotated // truncated during the search
		} else if err != nil {
			return nil, err
		}
		copy(grown[step:], b.buf)
		b.buf = grown
	}
}
