package mirror

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
)

// identityCopy copies the entities and groups of a namespace.
type identityCopy struct{ *realm }

// identities copies entities, groups and their aliases. The new server gives them IDs of its own.
// An entity whose restriction is missing is copied disabled: without it, its next login would create an unrestricted one.
func (r identityCopy) identities(ctx context.Context) error {
	groups := map[string]map[string]any{}
	err := r.eachIdentity(ctx, "group", func(id string, data map[string]any) error {
		groups[id] = data
		return nil
	})
	if err != nil {
		return err
	}
	for id, group := range groups {
		r.restrictGroup(groups, id, cmp.Or(r.mfa.identities[id], r.missing.ofPolicies(group)))
	}
	if err := r.eachIdentity(ctx, "entity", func(id string, data map[string]any) error { return r.entity(ctx, id, data) }); err != nil {
		return err
	}
	if len(r.entities)+len(groups) > 0 {
		r.lose("identity/entity/id", "entities and groups have other IDs on the new server: check policies and paths that contain one")
	}
	visited := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		if err := r.group(ctx, groups, id, visited); err != nil {
			return err
		}
	}
	return nil
}

// eachIdentity calls do with each entity or group, and deletes those that the old server no longer has.
// One that cannot be read may be disabled or have a deny policy, so then all logins are restricted.
func (r identityCopy) eachIdentity(ctx context.Context, kind string, do func(id string, data map[string]any) error) error {
	ids, whole, err := r.names(ctx, "identity/"+kind+"/id")
	if err != nil {
		return err
	}
	var names []string
	for _, id := range ids {
		data, err := read(ctx, r.from, "identity/"+kind+"/id/"+id)
		if whole = whole && err == nil; data != nil {
			names, err = append(names, text(data["name"])), do(id, data)
		}
		if broken(err) {
			return err
		}
	}
	if !whole {
		r.missing.all = "the token may not read all of " + r.path + "identity/" + kind + " on the old server"
		r.lose("identity/"+kind+"/id", "the old server does not give all of them")
	}
	if whole {
		r.pruneIdentities(ctx, kind, names)
	}
	leftovers(ctx, r.realm, whole, "identity/"+kind+"/name/", names)
	return nil
}

// pruneIdentities is prune for entities and groups. It deletes them by ID, because a path cannot hold every name.
func (r identityCopy) pruneIdentities(ctx context.Context, kind string, names []string) {
	prefix := "identity/" + kind + "/name/"
	for at := range r.gone(prefix, names) {
		name := strings.TrimPrefix(at, prefix)
		if slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) }) { // only its case has changed
			continue
		}
		if here, err := r.lookup(ctx, kind, name); err != nil {
			r.lose(at, "the old server has deleted it, and the new one does not: "+short(err))
		} else if here != nil {
			r.remove(ctx, "identity/"+kind+"/id/"+text(here["id"]))
		}
	}
}

// lookup returns the new server's entity or group of that name, or nil.
func (r identityCopy) lookup(ctx context.Context, kind, name string) (map[string]any, error) {
	secret, err := r.to.Logical().WriteWithContext(ctx, "identity/lookup/"+kind, map[string]any{"name": name})
	if err != nil || secret == nil {
		return nil, err
	}
	return secret.Data, nil
}

// restrictGroup passes a group's missing restriction on to its members. Any login of its alias's auth method may join an external group.
func (r identityCopy) restrictGroup(groups map[string]map[string]any, id, cause string) {
	if cause == "" || r.missing.identities[id] != "" {
		return
	}
	r.missing.identities[id] = cause
	r.restrictMethod(object(groups[id]["alias"]), cause)
	for _, member := range slices.Concat(texts(groups[id]["member_entity_ids"]), texts(groups[id]["member_group_ids"])) {
		r.restrictGroup(groups, member, cause)
	}
}

// restrictMethod withholds the auth method of an alias.
func (r identityCopy) restrictMethod(alias map[string]any, cause string) {
	if accessor := text(alias["mount_accessor"]); accessor != "" {
		r.missing.methods[accessor] = cause
	}
}

// entity copies an entity with its aliases.
func (r identityCopy) entity(ctx context.Context, id string, data map[string]any) error {
	at := "identity/entity/name/" + text(data["name"])
	want := given(map[string]any{"metadata": data["metadata"], "policies": append([]string{}, texts(data["policies"])...), "disabled": data["disabled"]})
	if cause := cmp.Or(r.mfa.identities[id], r.missing.identities[id], r.missing.ofPolicies(data)); cause != "" && !flag(data["disabled"]) {
		want["disabled"] = true
		r.alert(at, "copied as disabled, because "+cause)
	}
	here, err := r.putIdentity(ctx, "entity", text(data["name"]), id, want)
	if err != nil {
		return err
	}
	if here != nil {
		r.count("entities")
	}
	aliases, _ := data["aliases"].([]any)
	for _, alias := range aliases {
		if here == nil || !r.alias(ctx, "identity/entity-alias", here["id"], here["aliases"], object(alias)) {
			r.restrictMethod(object(alias), "the entity "+text(data["name"])+" is not copied with its alias")
		}
	}
	return nil
}

// putIdentity writes an entity or a group, and returns it as the new server has it, or nil.
func (r identityCopy) putIdentity(ctx context.Context, kind, name, id string, want map[string]any) (map[string]any, error) {
	if err := r.writeIdentity(ctx, kind, name, want); err != nil {
		r.lose("identity/"+kind+"/name/"+name, "the new server refuses it: "+short(err))
		return nil, nil
	}
	here, err := r.lookup(ctx, kind, name)
	if here != nil {
		r.entities[id] = text(here["id"])
	}
	return here, unless(err)
}

// writeIdentity is write for an entity or a group. It sends the name in the body: in a path, "/org/dev" would address "org/dev".
func (r identityCopy) writeIdentity(ctx context.Context, kind, name string, want map[string]any) error {
	at := "identity/" + kind + "/name/" + name
	want["name"] = name
	now := stateOf(want)
	if r.before(at).sum == now.sum {
		return nil
	}
	if have, err := r.lookup(ctx, kind, name); err != nil || !holds(have, want) {
		if _, err := r.to.Logical().WriteWithContext(ctx, "identity/"+kind, want); err != nil {
			return err
		}
		r.wrote()
	}
	r.remember(at, now)
	return nil
}

// alias copies an alias to its owner, unless the owner has it with the same custom_metadata. It reports whether the owner has it now.
func (r identityCopy) alias(ctx context.Context, at string, owner, have any, old map[string]any) bool {
	accessor := r.accessors[text(old["mount_accessor"])]
	if accessor == "" {
		r.lose(at+"/id/"+text(old["id"]), "its auth method is not on the new server")
		return false
	}
	want := map[string]any{"name": old["name"], "mount_accessor": accessor, "canonical_id": owner, "custom_metadata": old["custom_metadata"]}
	all, _ := have.([]any)
	i := slices.IndexFunc(all, func(a any) bool { return object(a)["name"] == old["name"] && object(a)["mount_accessor"] == accessor })
	switch {
	case i >= 0 && maps.Equal(object(object(all[i])["custom_metadata"]), object(old["custom_metadata"])):
		return true
	case i >= 0 && old["custom_metadata"] == nil:
		want["custom_metadata"] = map[string]any{}
	case i < 0 && at == "identity/entity-alias": // only the alias's own path shows these, and only its creation sets them
		full, err := read(ctx, r.from, at+"/id/"+text(old["id"]))
		if err != nil {
			r.note(at+"/id/"+text(old["id"]), "copied without external_id and issuer, if it has them: "+short(err))
		}
		want["external_id"], want["issuer"] = full["external_id"], full["issuer"]
	}
	if _, err := r.to.Logical().WriteWithContext(ctx, at, given(want)); err != nil {
		r.lose(at+"/"+text(old["name"]), "the new server refuses it: "+short(err))
		return false
	}
	r.wrote()
	return true
}

// group copies a group with its members, after the groups among them.
func (r identityCopy) group(ctx context.Context, groups map[string]map[string]any, id string, visited map[string]bool) error {
	data := groups[id]
	if visited[id] || data == nil {
		return nil
	}
	visited[id] = true
	for _, member := range texts(data["member_group_ids"]) {
		if err := r.group(ctx, groups, member, visited); err != nil {
			return err
		}
	}
	want := map[string]any{"type": data["type"], "metadata": data["metadata"], "policies": append([]string{}, texts(data["policies"])...)}
	if text(data["type"]) != "external" {
		want["member_entity_ids"], want["member_group_ids"] = r.members(data["member_entity_ids"]), r.members(data["member_group_ids"])
	}
	here, err := r.putIdentity(ctx, "group", text(data["name"]), id, given(want))
	cause := "the group " + text(data["name"]) + " is not copied completely"
	if here == nil {
		r.missing.all = cause
		return err
	}
	r.count("groups")
	if alias := object(data["alias"]); len(alias) > 0 && !r.alias(ctx, "identity/group-alias", here["id"], []any{here["alias"]}, alias) {
		r.restrictMethod(alias, cause)
	}
	return nil
}

// members are the IDs here of those that are known.
func (r *realm) members(ids any) []string {
	all, _ := ids.([]any)
	found := []string{}
	for _, id := range all {
		if here := r.entities[text(id)]; here != "" {
			found = append(found, here)
		}
	}
	return found
}
