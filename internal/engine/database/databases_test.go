//go:build services

package database

import (
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// realDatabase is a running database with the administrator keeper and the user app. Both have the password "first".
type realDatabase struct {
	addr         string
	config       func(addr string) object // the connection's parameters, without its user
	creation     string
	login        func(user, password string) error
	dynamicUsers func() []string
}

// realDatabases start one server of each kind. A new kind adds its own here.
func realDatabases() map[string]func(*testing.T) realDatabase {
	return map[string]func(*testing.T) realDatabase{
		"mysql":      startMySQL,
		"postgresql": startPostgres,
		"redis":      func(t *testing.T) realDatabase { return startRedis(t, redistest.Options{}) },
		"valkey":     func(t *testing.T) realDatabase { return startRedis(t, redistest.Options{Valkey: true}) },
	}
}

func startPostgres(t *testing.T) realDatabase {
	pg := pgtest.New(t)
	pg.Query(t, `CREATE ROLE keeper WITH LOGIN SUPERUSER PASSWORD 'first'; CREATE ROLE app WITH LOGIN PASSWORD 'first'`)
	return realDatabase{
		addr: pg.Addr(), creation: create, login: pg.Login,
		config: func(addr string) object {
			return object{"plugin_name": plugin, "connection_url": "postgresql://{{username}}:{{password}}@" + addr + "/postgres?sslmode=disable"}
		},
		dynamicUsers: func() []string { return roles(t, pg) },
	}
}

func startRedis(t *testing.T, options redistest.Options) realDatabase {
	db := redistest.New(t, options)
	db.RunCommand(t, "ACL", "SETUSER", "keeper", "on", ">first", "+@all", "~*")
	db.RunCommand(t, "ACL", "SETUSER", "app", "on", ">first", "+@all", "~app:*")
	return realDatabase{
		addr: db.Addr(), login: db.Login, creation: `["~*", "+@read"]`,
		config: func(addr string) object {
			host, port, _ := net.SplitHostPort(addr)
			return object{"plugin_name": "redis-database-plugin", "host": host, "port": port}
		},
		dynamicUsers: func() []string {
			return slices.DeleteFunc(db.Users(t), func(name string) bool { return !strings.HasPrefix(name, "V_") })
		},
	}
}
