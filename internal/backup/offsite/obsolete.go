package offsite

import (
	"maps"
	"time"
)

// Obsolete has, by installation ID, the last snapshot that a cluster has found obsolete.
type Obsolete struct {
	Supersedes map[string]uint64 `json:"supersedes,omitempty"` // its index
	// SupersededTimes has its time in Unix milliseconds, because a reverted volume may use the index again.
	// Old records have none.
	SupersededTimes map[string]int64 `json:"superseded_times,omitempty"`
}

// Names reports whether s is the recorded snapshot of its installation. A higher index proves nothing: the volume may be reverted.
func (o Obsolete) Names(s Snapshot) bool {
	index, ok := o.Supersedes[s.Installation()]
	if !ok || index != s.Index {
		return false
	}

	created, hasTime := o.SupersededTimes[s.Installation()]
	return !hasTime || created == s.Created.UnixMilli()
}

// showsRevert reports whether s has an index that the recorded snapshot had already reached at another time.
func (o Obsolete) showsRevert(s Snapshot) bool {
	created, hasTime := o.SupersededTimes[s.Installation()]
	index := o.Supersedes[s.Installation()]
	if !hasTime || s.Index > index {
		return false
	}

	later := s.Created.Sub(time.UnixMilli(created))
	if s.Index == index {
		later = later.Abs()
	}
	return later > time.Minute // two schedules can share an index, but only for a moment
}

// Record makes s the recorded snapshot of its installation.
func (o *Obsolete) Record(s Snapshot) {
	named := Obsolete{Supersedes: map[string]uint64{s.Installation(): s.Index}}
	if s.Move == nil { // a marker's name has no time
		named.SupersededTimes = map[string]int64{s.Installation(): s.Created.UnixMilli()}
	}
	o.take(named, s.Installation())
}

// Merge returns each installation's snapshot with the higher index. If the indexes are equal, that of later wins.
func (o Obsolete) Merge(later Obsolete) Obsolete {
	var merged Obsolete
	for _, from := range []Obsolete{o, later} {
		for installation, index := range from.Supersedes {
			if index >= merged.Supersedes[installation] {
				merged.take(from, installation)
			}
		}
	}
	return merged
}

// ForLocation returns the entries for the snapshots in l. o has each installation's highest of any location, and local those of l.
func (o Obsolete) ForLocation(l Listing, local Obsolete) Obsolete {
	result := o.Merge(local)
	for installation := range local.Supersedes {
		result.take(local, installation)
	}

	for _, s := range l.Uploads() {
		if o.Names(s) { // it may be newer than local, after a resume
			result.take(o, s.Installation())
		}
	}
	return result
}

// Equal reports whether both name the same snapshots.
func (o Obsolete) Equal(other Obsolete) bool {
	return maps.Equal(o.Supersedes, other.Supersedes) && maps.Equal(o.SupersededTimes, other.SupersededTimes)
}

// take copies one installation's entry.
func (o *Obsolete) take(from Obsolete, installation string) {
	if o.Supersedes == nil {
		o.Supersedes = map[string]uint64{}
	}
	if o.SupersededTimes == nil {
		o.SupersededTimes = map[string]int64{}
	}

	o.Supersedes[installation] = from.Supersedes[installation]
	delete(o.SupersededTimes, installation)
	if created, ok := from.SupersededTimes[installation]; ok {
		o.SupersededTimes[installation] = created
	}
}
