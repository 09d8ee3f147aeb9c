package mirror

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
)

// mount is one on both servers.
type mount struct {
	*realm
	path     string // with a slash at its end; "auth/" before that of an auth method
	kind     string
	accessor string // on the old server
	v2       bool   // of KV
	untuned  bool   // its settings could not be copied
	records  atomic.Int64
}

// builtin are the types of mounts that every server has, and Vault's agent registry, which no client of the new server can use.
var builtin = []string{"system", "cubbyhole", "identity", "token", "agent_registry"}

// enableMounts gives the new server the old one's mounts with their settings, and returns those whose content is to be copied.
func enableMounts(ctx context.Context, r *realm) (mounts []*mount, err error) {
	for _, table := range []struct{ at, class string }{{"sys/auth", "auth/"}, {"sys/mounts", ""}} {
		all, err := r.source(ctx, table.at)
		if err != nil {
			return nil, err
		}
		have, err := read(ctx, r.to, table.at)
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(have)) {
			if table.class != "" && all != nil && all[name] == nil && name != "token/" {
				r.alert(table.class+name, onlyOnTarget)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(all)) {
			entry := object(all[name])
			m := &mount{
				realm: r, path: table.class + name, kind: strings.TrimPrefix(text(entry["type"]), "ns_"),
				accessor: text(entry["accessor"]), v2: text(object(entry["options"])["version"]) == "2",
			}
			at := table.at + "/" + strings.Trim(name, "/")
			switch {
			case entry == nil:
			case slices.Contains(builtin, m.kind):
				m.tuneBuiltin(ctx, at, entry, object(have[name]))
				if m.kind == "token" {
					mounts = append(mounts, m)
				}
			case m.enable(ctx, at, entry, object(have[name])):
				mounts = append(mounts, m)
			}
		}
	}
	return mounts, nil
}

// tuneBuiltin copies what an operator has tuned on a mount that every server has.
func (m *mount) tuneBuiltin(ctx context.Context, at string, entry, have map[string]any) {
	if have == nil {
		return
	}
	m.accessors[m.accessor] = text(have["accessor"])
	want := map[string]any{}
	for _, name := range []string{"default_lease_ttl", "max_lease_ttl", "token_type", "audit_non_hmac_request_keys", "audit_non_hmac_response_keys", "listing_visibility"} {
		if value := object(entry["config"])[name]; !isZero(value) && !same(value, object(have["config"])[name]) {
			want[name] = value
		}
	}
	m.untuned = len(want) > 0 && !m.put(ctx, at+"/tune", want)
}

// enable has the new server have the mount that entry describes.
func (m *mount) enable(ctx context.Context, at string, entry, have map[string]any) bool {
	if _, known := contents[m.class()]; !known {
		m.lose(m.path, "not copied: the type "+m.kind+" is not built in. If it is a plugin, register it on the new server and import a snapshot")
		return false
	}
	if have != nil && text(have["type"]) != m.kind {
		m.lose(m.path, "the new server has a mount of the type "+text(have["type"])+" there: disable it first")
		return false
	}
	config := given(object(entry["config"]))
	delete(config, "user_lockout_config") // only the tune path takes it, with other names
	if have == nil {
		body := map[string]any{"type": m.kind, "description": entry["description"], "options": entry["options"], "local": entry["local"], "seal_wrap": entry["seal_wrap"],
			"external_entropy_access": entry["external_entropy_access"], "config": config}
		if _, err := m.to.Logical().WriteWithContext(ctx, at, given(body)); err != nil {
			m.lose(m.path, "the new server does not mount it: "+short(err))
			return false
		}
		m.wrote()
	}
	config["description"] = entry["description"]
	lockout, readable := m.lockout(ctx, at, entry)
	if len(lockout) > 0 {
		config["user_lockout_config"] = lockout
	}
	m.untuned = !readable || (have != nil || len(lockout) > 0) && !m.put(ctx, at+"/tune", given(config))
	if now, err := read(ctx, m.to, at); err == nil && now != nil {
		m.accessors[m.accessor] = text(now["accessor"])
	}
	return true
}

// lockout returns the mount's tuned user lockout, as the tune path takes it. Vault has it in the mount table, and Strongroom at the tune path.
func (m *mount) lockout(ctx context.Context, at string, entry map[string]any) (config map[string]any, readable bool) {
	tuned := object(object(entry["config"])["user_lockout_config"])
	if tuned == nil && slices.Contains([]string{"auth/approle", "auth/ldap", "auth/userpass"}, m.class()) {
		var err error
		if tuned, err = read(ctx, m.from, at+"/tune"); err != nil {
			m.lose(at+"/tune", "the old server does not give it: "+short(err))
			return nil, false
		}
	}
	config = map[string]any{}
	for name, value := range tuned {
		if strings.HasPrefix(name, "user_lockout_") {
			config[strings.TrimPrefix(name, "user_")] = value
		}
	}
	return config, true
}

// class is the mount's key in contents. A secrets engine and an auth method can have the same type, as LDAP and Kubernetes do.
func (m *mount) class() string {
	if strings.HasPrefix(m.path, "auth/") {
		return "auth/" + m.kind
	}
	return m.kind
}

// restriction returns why the mount's content must be withheld, or "".
func (m *mount) restriction() string {
	switch {
	case m.untuned:
		return "the tuning of its mount is not copied"
	case m.class() == m.kind || m.kind == "token": // these have no logins
		return ""
	}
	return cmp.Or(m.missing.all, m.missing.methods[m.accessor], m.mfa.all, m.mfa.methods[m.accessor], m.mfa.methods[m.kind])
}
