package schedule

import (
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
)

// history is what a plan remembers about the snapshots in its bucket or directory. It is valid for one writer.
type history struct {
	Writer string         `json:"writer"`
	Paused bool           `json:"paused,omitempty"`
	Last   changes.Change `json:"last_change,omitzero"` // in the last good snapshot
	// Obsolete is from that snapshot's receipt. The writer's also has what other plans found, which a restore from here cannot see.
	offsite.Obsolete
	// Extra identifies the stored snapshots that were taken between two interval snapshots, by their time in Unix milliseconds.
	Extra []int64 `json:"extra,omitempty"`

	// These are from offsite.Verdict.
	Rivals []Rival `json:"rivals,omitempty"`
	Behind bool    `json:"behind,omitempty"`
	// Unchecked is why the last check for rivals failed, or "".
	Unchecked string `json:"unchecked,omitempty"`
}

// Rival is another copy's snapshot, with changes that this cluster may lack. A time is zero if it is unknown.
type Rival struct {
	URL        string    `json:"url"`
	Move       string    `json:"move,omitempty"` // if URL is a marker, what it says
	LastChange time.Time `json:"last_change,omitzero"`
	LastShared time.Time `json:"last_shared,omitzero"`
}

// hasStored reports whether the last good snapshot has all of own.
func (h history) hasStored(own changes.Set) bool {
	return len(own) > 0 && changes.Set{h.Last}.Has(own.Last())
}

// Warning explains why a restore might not choose the snapshots of the plan called name, or is "" if it would.
func (h history) Warning(name string) string {
	if len(h.Rivals) == 0 && h.Unchecked == "" {
		return ""
	}
	if len(h.Rivals) == 0 {
		return "a restore may not choose this cluster's snapshots, because the check for other copies of it failed: " + h.Unchecked
	}

	var stored strings.Builder
	for _, r := range h.Rivals {
		if r.Move != "" {
			fmt.Fprintf(&stored, "Another copy of this cluster left a marker, which says that %s. ", r.Move)
			continue
		}
		stored.WriteString(fmt.Sprintf("Another copy of this cluster stored %s (last shared change: %s, last change there: %s). ",
			path.Base(r.URL), offsite.FormatTime(r.LastShared), offsite.FormatTime(r.LastChange)))
	}

	if h.Behind {
		return "this cluster is behind, so a restore would not choose its snapshots. " + stored.String() +
			"That copy has later changes, and has kept or discarded all changes of this cluster"
	}
	return fmt.Sprintf("the history has split, so a restore would wait for you to choose. %s"+
		"Each may have changes that the other lacks (last change here: %s). "+
		"To keep the other data, restore its snapshot, which replaces this cluster's data. "+
		"To discard it, stop any other copy, and then write to sys/storage/raft/snapshot-auto/resume/%s",
		stored.String(), offsite.FormatTime(h.Last.Time), name)
}

// withWarning returns st with the warning as its last error, unless the last attempt failed.
func (st Status) withWarning(name string) Status {
	if warning := st.Bucket.Warning(name); warning != "" && st.ConsecutiveErrors == 0 {
		st.LastError = warning
	}
	return st
}

func (a *attempt) judge() offsite.Verdict { return a.lineage.Judge(a.self(), a.changes) }

// recordVerdict updates the history's rivals. An unreadable receipt neither proves nor clears one.
func (a *attempt) recordVerdict() {
	verdict := a.judge()
	h := a.history
	if len(verdict.Rivals) == 0 {
		h.Unchecked = ""
	}
	if h.Unchecked != "" {
		return
	}

	h.Behind = verdict.Behind
	h.Rivals = nil
	for _, s := range verdict.Rivals {
		r := Rival{URL: s.URL, LastChange: s.LastChange(), LastShared: a.changes.LastShared(s.Changes()).Time}
		if s.Move != nil {
			r.Move = s.Move.String()
		}
		h.Rivals = append(h.Rivals, r)
	}
}
