package mirror

import (
	"context"
	"regexp"
	"strings"
)

// onlyOnTarget is the alert for an object that only the new server has. The text does not name the object, so that the report can
// combine these alerts into one line.
const onlyOnTarget = "only the new server has it, and it may grant access. If it was deleted on the old server, delete it on the new server too"

// reportTargetOnly raises an alert for each object below prefix that exists only on the new server. It does nothing unless names
// is the old server's complete list. It never deletes these objects. After a restart, an earlier copy looks the same as an object
// that someone created on the new server.
func reportTargetOnly(ctx context.Context, r *namespaceCopy, listedAll bool, prefix string, names []string) {
	if !listedAll {
		return
	}
	dstData, err := list(ctx, r.to, strings.TrimSuffix(prefix, "/"))
	if err != nil && !isNotConfigured(err) {
		r.alert(strings.TrimSuffix(prefix, "/"), "check this path for objects that were deleted on the old server, because listing the path on the new server failed: "+summarizeError(err))
	}
	exists := make(map[string]bool, len(names))
	for _, name := range names {
		exists[strings.ToLower(name)] = true
	}
	for _, name := range dstData {
		if !exists[strings.ToLower(name)] && !isLoginEntity(ctx, r, prefix+name) {
			r.alert(prefix+name, onlyOnTarget)
		}
	}
}

// generatedEntity matches the path of an entity that a first login has created.
var generatedEntity = regexp.MustCompile(`^identity/entity/name/entity[_-][0-9a-f]{8}`)

// isLoginEntity reports whether a path on the new server is an entity that a login created. It returns false if the entity has
// policies.
func isLoginEntity(ctx context.Context, r *namespaceCopy, apiPath string) bool {
	if !generatedEntity.MatchString(apiPath) {
		return false
	}
	dstData, err := read(ctx, r.to, apiPath)
	return err == nil && isZero(dstData["policies"])
}
