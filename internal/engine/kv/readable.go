package kv

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
)

// Readable shows the secrets of a version 2 mount in exports; see mountimport.Readable.
type Readable struct{}

// exportedSecret is a secret in an export. docs/format/export.md specifies it.
type exportedSecret struct {
	Created     stamp             `json:"created_time"`
	Updated     stamp             `json:"updated_time"`
	CASRequired bool              `json:"cas_required,omitempty"`
	MaxVersions uint32            `json:"max_versions,omitempty"`
	DeleteAfter string            `json:"delete_version_after,omitempty"`
	Custom      json.RawMessage   `json:"custom_metadata,omitempty"`
	Current     uint64            `json:"current_version"`
	Versions    []exportedVersion `json:"versions,omitempty"` // the last is the current one
	Data        json.RawMessage   `json:"data,omitempty"`     // of the current version
}

type exportedVersion struct {
	Created   stamp `json:"created_time"`
	Deletion  stamp `json:"deletion_time,omitzero"`
	Destroyed bool  `json:"destroyed,omitempty"`
}

// stamp is a time in Unix nanoseconds, written as RFC 3339.
type stamp int64

// MarshalJSON implements json.Marshaler.
func (s stamp) MarshalJSON() ([]byte, error) {
	return append(appendTime([]byte{'"'}, int64(s)), '"'), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *stamp) UnmarshalJSON(b []byte) error {
	var t time.Time
	if err := json.Unmarshal(b, &t); err != nil {
		return err
	}

	*s = stamp(t.UnixNano())
	if !time.Unix(0, int64(*s)).Equal(t) {
		return fmt.Errorf("the time %s is out of range", t)
	}
	return nil
}

// Show implements mountimport.Readable.
func (Readable) Show(key string, value []byte) json.RawMessage {
	if !strings.HasPrefix(key, secretPrefix) || len(value) == 0 || value[0] != formatV2 {
		return nil
	}
	r, err := decodeRecord(value)
	if err != nil {
		return nil
	}

	out := exportedSecret{
		Created:     stamp(r.created),
		Updated:     stamp(r.updated),
		CASRequired: r.casRequired,
		MaxVersions: r.maxVersions,
		Custom:      r.custom,
		Current:     r.current,
		Data:        r.data,
	}
	if r.deleteAfter != 0 {
		out.DeleteAfter = r.deleteAfter.String()
	}
	for i := range r.history.len() {
		v := r.history.at(i)
		out.Versions = append(out.Versions, exportedVersion{stamp(v.created), stamp(v.deletion), v.destroyed})
	}

	text, err := encodeJSON(out)
	if err != nil {
		return nil
	}
	if repacked, err := (Readable{}).Pack(text); err != nil || string(repacked) != string(value) {
		return nil // if the round trip is lossy, export the raw value
	}
	return text
}

// Pack implements mountimport.Readable.
func (Readable) Pack(exported json.RawMessage) ([]byte, error) {
	var in exportedSecret
	if err := json.Unmarshal(exported, &in); err != nil {
		return nil, err
	}
	if uint64(len(in.Versions)) > min(in.Current, math.MaxUint32) {
		return nil, errors.New("the secret has too many versions: their number must not exceed current_version")
	}

	r := record{
		casRequired: in.CASRequired,
		maxVersions: in.MaxVersions,
		created:     int64(in.Created),
		updated:     int64(in.Updated),
		current:     in.Current,
		custom:      in.Custom,
		data:        in.Data,
	}
	if in.DeleteAfter != "" {
		var err error
		r.deleteAfter, err = time.ParseDuration(in.DeleteAfter)
		if err != nil {
			return nil, err
		}
	}
	for _, v := range in.Versions {
		r.history = version{created: int64(v.Created), deletion: int64(v.Deletion), destroyed: v.Destroyed}.append(r.history)
	}

	b := r.encode()
	_, err := decodeRecord(b)
	return b, err
}
