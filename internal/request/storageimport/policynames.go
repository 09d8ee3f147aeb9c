package storageimport

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
)

// checkExistingPolicies fails the import if an imported object refers to a policy that only this cluster has. The reference
// granted nothing on the old server, but would grant that policy here. The check marks records as read, so it must run after the
// unread records have been reported.
func (r *importRun) checkExistingPolicies(ctx context.Context, ns *oldNamespace) error {
	existing, err := acl.Open(ns.id, ns.identities).Names(ctx, storage.Begin(r.store))
	if err != nil {
		return err
	}
	existing = slices.DeleteFunc(existing, func(name string) bool {
		return name == "root" || name == "default" || ns.policies.stored[name]
	})
	if len(existing) == 0 {
		return nil
	}

	check := func(holder string, named []string) error {
		for _, name := range existing {
			if slices.ContainsFunc(named, func(pattern string) bool { return matchesPolicy(pattern, name) }) {
				return engine.Invalidf("nothing was imported: %s refers to the policy %q, "+
					"which exists in %s but not on the old server. "+
					"After the import, that reference would grant the policy's permissions, which it did not grant on the old server. "+
					"First rename or delete the policy on this cluster",
					holder, name, r.dest.displayName())
			}
		}
		return nil
	}
	if err := check("an entity or group", ns.policies.assigned); err != nil {
		return err
	}

	holders := map[string]string{"sys/token/id/": "a token", "sys/token/roles/": "a token role"}
	for _, m := range ns.mounts {
		if e, ok := ns.table.Find(m.apiPath()); ok && e.Auth() && e.UUID == m.UUID {
			holders[m.storagePrefix(ns)] = "a role or user of " + m.apiPath()
		}
	}
	for prefix, holder := range holders {
		err := r.eachRecord(prefix, func(path string, value []byte) error { return check(holder, grantedPolicies(path, value)) })
		if err != nil {
			return err
		}
	}
	return nil
}

// grantedPolicies returns the policy names and patterns in the JSON object stored at path. A field that lists policies has
// "policies" in its name, except in GitHub's team and user mappings.
func grantedPolicies(path string, record []byte) (names []string) {
	var fields mountimport.Record
	_ = json.Unmarshal(record, &fields) // a record that is not a JSON object has no policies

	if strings.HasPrefix(path, "struct/map/teams/") || strings.HasPrefix(path, "struct/map/users/") {
		names = strings.Split(fields.Text("value"), ",")
	}

	for key, value := range fields {
		key = strings.ToLower(key)
		if !strings.Contains(key, "policies") || strings.HasPrefix(key, "disallowed") {
			continue
		}

		var list []string
		if err := json.Unmarshal(value, &list); err == nil {
			names = append(names, list...)
		}
	}
	return names
}

// matchesPolicy treats everything from the first "*" to the last "*" in pattern as one wildcard.
func matchesPolicy(pattern, name string) bool {
	parts := strings.Split(strings.ToLower(strings.TrimSpace(pattern)), "*")
	if len(parts) == 1 {
		return parts[0] == name
	}
	return strings.HasPrefix(name, parts[0]) && strings.HasSuffix(name, parts[len(parts)-1])
}
