package liveimport

import (
	"context"
	"slices"
)

// mfaCopy compares the login MFA of a namespace on both servers.
type mfaCopy struct {
	*namespaceCopy
	mounts []*mount
}

// checkEnforcements reports each login MFA enforcement that the new server lacks. It records the affected auth methods, entities and
// groups in r.mfa, so that later steps block their logins. Enforcements cannot be copied, because the API does not return second factors.
// Without them, a user's password would be enough to enrol a new factor.
func (r mfaCopy) checkEnforcements(ctx context.Context) error {
	const apiPath = "identity/mfa/login-enforcement"
	names, listedAll, err := r.listSource(ctx, apiPath)
	if err != nil {
		return err
	}
	if !listedAll {
		r.mfa.all = "the token cannot list " + r.path + apiPath + " on the old server"
	}

	for _, name := range names {
		dstData, err := read(ctx, r.to, apiPath+"/"+name)
		if isFatal(err) {
			return err
		}
		srcData, srcErr := read(ctx, r.from, apiPath+"/"+name)
		if isFatal(srcErr) {
			return srcErr
		}
		unreadable := srcErr != nil

		cause := "the MFA enforcement " + r.path + name + " is not copied"
		if unreadable {
			r.mfa.all = cause
		}
		uncovered := r.restrictUncovered(ctx, srcData, dstData, cause)

		switch {
		case unreadable:
			r.alert(apiPath+"/"+name, "not copied: the token cannot read it on the old server")
		case uncovered && dstData == nil:
			r.alert(apiPath+"/"+name, "not copied, because this enforcement needs the users' second factors, "+
				"which cannot be read from the old server. "+
				"On the new server, create an enforcement that has this name and covers the same logins. "+
				"Then copy again. Or import a snapshot")
		case uncovered:
			r.alert(apiPath+"/"+name, "this enforcement covers fewer logins on the new server than on the old server. "+
				"On the new server, add the missing auth method types, auth methods, entities and groups to the enforcement. "+
				"Then copy again")
		}
	}
	return nil
}

// restrictUncovered records in r.mfa each auth method, entity or group that an MFA enforcement covers only on the old server. It reports
// whether it found any.
func (r mfaCopy) restrictUncovered(ctx context.Context, srcData, dstData map[string]any, cause string) (found bool) {
	dstCovers := func(field, value string) bool {
		return value != "" && slices.Contains(asStrings(dstData[field]), value)
	}

	for _, kind := range asStrings(srcData["auth_method_types"]) {
		if !dstCovers("auth_method_types", kind) {
			r.mfa.methods[kind] = cause
			found = true
		}
	}

	for _, accessor := range asStrings(srcData["auth_method_accessors"]) {
		byType := slices.ContainsFunc(r.mounts, func(m *mount) bool {
			return m.accessor == accessor && dstCovers("auth_method_types", m.mountType)
		})
		if !byType && !dstCovers("auth_method_accessors", r.accessors[accessor]) {
			r.mfa.methods[accessor] = cause
			found = true
		}
	}

	for _, kind := range []string{"entity", "group"} {
		field := "identity_" + kind + "_ids"
		for _, id := range asStrings(srcData[field]) {
			if dstData == nil || !dstCovers(field, r.newID(ctx, kind, id)) {
				r.mfa.identities[id] = cause
				found = true
			}
		}
	}
	return found
}

// newID returns the ID of an entity or group on the new server. If it cannot be read, newID returns "", which counts as not covered by the
// enforcement.
func (r mfaCopy) newID(ctx context.Context, kind, id string) string {
	srcData, _ := read(ctx, r.from, "identity/"+kind+"/id/"+id)
	if srcData == nil {
		return ""
	}
	dstData, _ := read(ctx, r.to, "identity/"+kind+"/name/"+asString(srcData["name"]))
	return asString(dstData["id"])
}
