package kv

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
)

// versionState says whether a version can be read.
type versionState string

const (
	versionReadable  versionState = "readable"
	versionDeleted   versionState = "deleted"
	versionDestroyed versionState = "destroyed"
)

// versionList is the part of a secret's metadata that describes its versions.
type versionList struct {
	Current  int64                     `json:"current_version"`
	Created  time.Time                 `json:"created_time"`
	Versions map[int64]versionMetadata `json:"versions"`
}

type versionMetadata struct {
	Created   time.Time     `json:"created_time"`
	Deletion  string        `json:"deletion_time"` // empty, in the past, or scheduled
	Destroyed bool          `json:"destroyed"`
	CreatedBy versionAuthor `json:"created_by"`
	DeletedBy versionAuthor `json:"deleted_by"`
}

type versionAuthor struct {
	Actor string `json:"actor"`
}

// listVersions returns nil if there is no such secret.
func (k *kvClient) listVersions(ctx context.Context, path cli.KVPath) (*versionList, error) {
	data, err := k.get(ctx, path.APIPath("metadata"), nil)
	if err != nil || data == nil {
		return nil, err
	}

	var list versionList
	if err := cli.Decode(data, &list); err != nil {
		return nil, errNotKVResponse
	}
	return &list, nil
}

func (v versionMetadata) stateAt(now time.Time) versionState {
	deletion, err := time.Parse(time.RFC3339, v.Deletion)
	switch {
	case v.Destroyed:
		return versionDestroyed
	case err == nil && deletion.Before(now):
		return versionDeleted
	}
	return versionReadable
}
