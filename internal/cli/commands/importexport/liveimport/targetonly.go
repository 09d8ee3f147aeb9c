package liveimport

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
)

// onlyOnTarget is the alert for an object that only the new server has. The text is the same for every object, so that the report
// can combine these alerts into one line.
const onlyOnTarget = "exists only on the new server, and may grant access. " +
	"If this object was deleted on the old server, delete it on the new server too"

// reportTargetOnly raises an alert for each object below prefix that only the new server has. It does nothing unless listedAll, because
// names may be incomplete. It deletes nothing: after a restart, the mirror cannot distinguish its earlier copies from objects that someone
// created on the new server.
func (r *namespaceCopy) reportTargetOnly(ctx context.Context, listedAll bool, prefix string, names []string) {
	if !listedAll {
		return
	}

	dstNames, err := list(ctx, r.to, strings.TrimSuffix(prefix, "/"))
	if err != nil && !isNotConfigured(err) {
		r.alert(strings.TrimSuffix(prefix, "/"), "the new server may still have objects that were deleted on the old server; "+
			"check this path yourself. Listing it on the new server failed: "+summarizeError(err))
	}

	exists := make(map[string]bool, len(names))
	for _, name := range names {
		exists[strings.ToLower(name)] = true
	}
	for _, name := range dstNames {
		if !exists[strings.ToLower(name)] && !r.isLoginEntity(ctx, prefix+name) {
			r.alert(prefix+name, onlyOnTarget)
		}
	}
}

// generatedEntity matches the path of an entity that the server created automatically at a user's first login.
var generatedEntity = lazyregexp.New(`^identity/entity/name/entity[_-][0-9a-f]{8}`)

// isLoginEntity reports whether apiPath is an entity that the new server generated at a login, and that has no policies.
func (r *namespaceCopy) isLoginEntity(ctx context.Context, apiPath string) bool {
	if !generatedEntity().MatchString(apiPath) {
		return false
	}
	dstData, err := read(ctx, r.to, apiPath)
	return err == nil && isZero(dstData["policies"])
}
