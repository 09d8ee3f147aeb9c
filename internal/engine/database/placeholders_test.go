package database

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/database/mysql"
	"github.com/strongroom/strongroom/internal/engine/database/postgres"
)

func TestConnectionURLIsBounded(t *testing.T) {
	many, name := strings.Repeat("{{username}}", 5000), strings.Repeat("x", 5000)
	_, mysqlErr := mysql.Open(dbms.Settings{URL: many + ":{{password}}@tcp(127.0.0.1:1)/", Username: name, Password: "p"})
	_, postgresErr := postgres.Open(dbms.Settings{URL: "host=127.0.0.1 port=1 password={{password}} user=" + many, Username: name, Password: "p"})
	for _, err := range []error{mysqlErr, postgresErr} {
		if err == nil || !strings.Contains(err.Error(), "4 MiB") {
			t.Errorf("a user name of 25 MB: %v", err)
		}
	}
}
