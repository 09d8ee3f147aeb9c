package storageimport

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha1"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// cubbyholeMount returns the old cubbyhole/ mount. If a damaged snapshot lacks it, the result is an empty mount with no records.
func (ns *oldNamespace) cubbyholeMount() *oldMount {
	for _, m := range ns.mounts {
		if m.mountType() == "cubbyhole" {
			return m
		}
	}
	return &oldMount{}
}

func (ns *oldNamespace) cubbyholeRoot() string { return ns.cubbyholeMount().storagePrefix(ns) }

// cubbyholePrefix returns the storage prefix of a token's cubbyhole on the old server.
func (ns *oldNamespace) cubbyholePrefix(t *storedToken) string {
	id := t.CubbyholeID
	if id == "" { // a token with a custom ID, or from before Vault 1.0
		id = fmt.Sprintf("%x", sha1.Sum([]byte(ns.cubbyholeMount().UUID+t.name)))
	}
	return ns.cubbyholeRoot() + id + "/"
}

// importCubbyhole imports the old token's cubbyhole or wrapped response. It updates the Cubbyhole or Path field of the new token t,
// and reports whether t is usable.
func (r *importRun) importCubbyhole(ctx context.Context, ns *oldNamespace, w *batchWriter, old *storedToken, t *token.Token) (bool, error) {
	prefix := ns.cubbyholePrefix(old)
	if t.Wraps {
		return r.importWrapped(ctx, ns, w, prefix, t)
	}

	entry, _ := ns.table.Find("cubbyhole/")
	for key, err := range r.snapshot.ListKeys(prefix) {
		if err != nil {
			return false, err
		}
		value, err := r.snapshot.Get(key)
		if err != nil {
			return false, err
		}

		t.Cubbyhole = true
		newKey := mount.DataPrefix(entry.UUID) + t.ID + "/" + strings.TrimPrefix(key, prefix)
		if err := w.put(ctx, newKey, bytes.TrimSpace(value)); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (r *importRun) importWrapped(ctx context.Context, ns *oldNamespace, w *batchWriter, prefix string, t *token.Token) (bool, error) {
	var wrapped struct {
		Response string
		Path     string `json:"creation_path"`
	}
	for _, name := range []string{"response", "wrapinfo"} {
		if _, err := r.readJSON(prefix+name, &wrapped); err != nil {
			return false, err
		}
	}

	payload, err := gateway.ConvertWrappedResponse([]byte(wrapped.Response))
	if err != nil {
		r.report.AddLoss(ns.path+"auth/token/accessors/"+t.Accessor,
			"the wrapping token is not imported: the response that it wraps cannot be read. Wrap the response again")
		return false, nil
	}

	t.Path = cmp.Or(wrapped.Path, t.Path) // a rewrap changes the token's path, but clients check the original creation path
	return true, w.runInBatch(ctx, func(tx *storage.Tx) error {
		ns.tokens.AdoptResponse(tx, t, payload)
		return nil
	})
}
