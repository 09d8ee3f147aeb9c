package discovery

import (
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
)

// collection is the named records of one kind in a mount.
type collection struct {
	path    string // the list endpoint; empty for KV
	kind    string
	nested  bool // names may contain slashes
	actions []action
}

// action is a request to the path prefix+NAME+suffix, below the mount.
type action struct {
	name           string
	op             engine.Operation
	prefix, suffix string
}

func get(name, prefix string) action  { return action{name, engine.Read, prefix, ""} }
func post(name, prefix string) action { return action{name, engine.Update, prefix, ""} }

func records(path, kind string, uses ...action) collection {
	return collection{
		path:    path,
		kind:    kind,
		actions: append(uses, get("view settings", path+"/"), action{"create", engine.Create, path + "/", ""}),
	}
}

func (c collection) item(m *mount.Mounted, name string) Item {
	item := Item{Mount: m.Entry.Path, Type: m.Entry.Type, Collection: c.path, Kind: c.kind, Name: name}
	isKV := c.path == ""
	isFolder := name == "" || strings.HasSuffix(name, "/")
	if isKV && isFolder {
		item.Kind = "folder"
	}
	return item
}

// kvSections returns the prefixes of a KV mount's data and of its lists.
func kvSections(m *mount.Mounted) (data, lists string) {
	if m.Entry.Options["version"] == "2" {
		return "data/", "metadata/"
	}
	return "", ""
}

// collectionsOf returns nothing for a plugin, even one named like a built-in type, because its routes are unknown.
func collectionsOf(m *mount.Mounted) []collection {
	switch m.Engine.(type) {
	case engine.Plugin:
		return nil
	case engine.SecretLister:
		data, lists := kvSections(m)
		return []collection{{kind: "secret", nested: true, actions: []action{
			get("read", data),
			{"create", engine.Create, data, ""},
			post("update", data),
			{"patch", engine.Patch, data, ""},
			{"list", engine.List, lists, ""},
		}}}
	}

	if m.Entry.Auth() {
		return authCollections(m.Entry.Type)
	}
	return engineCollections(m.Entry.Type)
}

func engineCollections(mountType string) []collection {
	rotate := post("rotate", "rotate-role/")
	switch mountType {
	case "system":
		return []collection{records("policies/acl", "policy"), records("policies/password", "password policy")}
	case "identity":
		return []collection{records("oidc/client", "OIDC client"), records("oidc/provider", "OIDC provider")}
	case "database":
		return []collection{
			records("roles", "role", get("get credentials", "creds/")),
			records("static-roles", "static role", get("get credentials", "static-creds/"), rotate),
			records("config", "connection"),
		}
	case "kubernetes":
		return []collection{records("roles", "role", post("get a token", "creds/"))}
	case "ldap", "openldap":
		roles := records("static-role", "static role", get("get credentials", "static-cred/"), rotate)
		roles.nested = true
		return []collection{roles}
	case "pki":
		return []collection{records("roles", "role", post("issue a certificate", "issue/"), post("sign a CSR", "sign/"))}
	case "ssh":
		return []collection{records("roles", "role",
			post("sign a key", "sign/"),
			post("issue a key", "issue/"),
			post("get a one-time password", "creds/"))}
	case "totp":
		return []collection{records("keys", "key", get("show the code", "code/"), post("check a code", "code/"))}
	case "transit":
		return []collection{records("keys", "key",
			post("encrypt", "encrypt/"),
			post("decrypt", "decrypt/"),
			post("rewrap", "rewrap/"),
			post("sign", "sign/"),
			post("verify", "verify/"),
			post("compute an HMAC", "hmac/"),
			post("generate a wrapped data key", "datakey/wrapped/"),
			post("generate a data key", "datakey/plaintext/"))}
	}
	return nil
}

func authCollections(mountType string) []collection {
	switch mountType {
	case "approle":
		return []collection{records("role", "role",
			action{"show the role ID", engine.Read, "role/", "/role-id"},
			action{"generate a secret ID", engine.Update, "role/", "/secret-id"})}
	case "kubernetes", "jwt", "oidc":
		return []collection{records("role", "role")}
	case "token":
		return []collection{records("roles", "role")}
	case "cert":
		return []collection{records("certs", "role")}
	case "userpass":
		return []collection{records("users", "user")}
	case "ldap":
		return []collection{records("groups", "group"), records("users", "user")}
	case "github":
		return []collection{records("map/teams", "team"), records("map/users", "user")}
	}
	return nil
}
