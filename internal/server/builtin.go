package server

import (
	"slices"

	"github.com/strongroom/strongroom/internal/auth/approle"
	"github.com/strongroom/strongroom/internal/auth/cert"
	"github.com/strongroom/strongroom/internal/auth/github"
	"github.com/strongroom/strongroom/internal/auth/jwt"
	"github.com/strongroom/strongroom/internal/auth/kubernetes"
	"github.com/strongroom/strongroom/internal/auth/ldap"
	"github.com/strongroom/strongroom/internal/auth/userpass"
	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine/database"
	kubeengine "github.com/strongroom/strongroom/internal/engine/kubernetes"
	"github.com/strongroom/strongroom/internal/engine/kv"
	ldapengine "github.com/strongroom/strongroom/internal/engine/ldap"
	"github.com/strongroom/strongroom/internal/engine/pki"
	"github.com/strongroom/strongroom/internal/engine/ssh"
	"github.com/strongroom/strongroom/internal/engine/totp"
	"github.com/strongroom/strongroom/internal/engine/transit"
)

// builtin lists what can be enabled. A new engine is one folder and one line here.
func builtin() map[string]mount.Type {
	return map[string]mount.Type{
		"database":   {Factory: database.Factory, Databases: database.Builtin()},
		"kv":         {Factory: kv.Factory, Readable: kv.Readable{}},
		"pki":        {Factory: pki.Factory},
		"ssh":        {Factory: ssh.Factory},
		"totp":       {Factory: totp.Factory},
		"transit":    {Factory: transit.Factory},
		"approle":    {Factory: approle.Factory, Auth: true},
		"cert":       {Factory: cert.Factory, Auth: true},
		"github":     {Factory: github.Factory, Auth: true},
		"jwt":        {Factory: jwt.Factory, Auth: true},
		"kubernetes": {Factory: kubernetes.Factory, Auth: true},
		"ldap":       {Factory: ldap.Factory, Auth: true},
		"oidc":       {Factory: jwt.Factory, Auth: true},
		"userpass":   {Factory: userpass.Factory, Auth: true},

		mount.SecretsKey("ldap"):       {Factory: ldapengine.Factory},
		"openldap":                     {Factory: ldapengine.Factory},
		mount.SecretsKey("kubernetes"): {Factory: kubeengine.Factory},
	}
}

// isBuiltin reports whether a plugin's name is reserved for a built-in type.
func isBuiltin(id catalog.ID) bool {
	if id.Type == catalog.Database {
		return slices.Contains(database.Builtin(), id.Name)
	}
	return mount.IsReservedType(builtin(), id.Name)
}
