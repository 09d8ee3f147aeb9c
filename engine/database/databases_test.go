package database

import (
	"testing"

	"github.com/strongroom/strongroom/test/pgtest"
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
	return map[string]func(*testing.T) realDatabase{"mysql": startMySQL, "postgresql": startPostgres}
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
