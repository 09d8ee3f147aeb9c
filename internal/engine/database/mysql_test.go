package database

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
)

func newMount(t *testing.T) *mounted {
	m := &mounted{enginetest.New(t, storage.NewMem(), "database/", Factory, nil), t}
	t.Cleanup(m.Engine.(engine.Closer).Close)
	return m
}

func TestMySQLNamesStayUnique(t *testing.T) {
	const long = "kubernetes-production-payments-frontend"
	for template, want := range map[string]string{
		"": `^v-kubernetes-kubernetes-\w{8}$`,
		`{{printf "%s-%s" .DisplayName (random 20) | truncate 32}}`:             `^kubernetes-production-pa[a-z2-7]{8}$`,
		`{{printf "%.29s-%s" .DisplayName uuid | truncate 32}}`:                 `^kubernetes-production-pa[a-z2-7]{8}$`,
		`{{printf "%s-%s" .RoleName unix_time | truncate 16 | replace "-" ""}}`: `^kuberne[a-z2-7]{8}$`,
		`{{printf "%s-%s" (.RoleName | truncate 4) uuid | truncate 16}}`:        `^kube-[0-9a-f]{8}-[0-9a-f]{2}$`,
		`{{.RoleName | truncate 12}}_{{random 7 | uppercase}}`:                  `^kubernetes-p_[A-Z0-9]{7}$`,
	} {
		seen := map[string]bool{}
		for range 50 {
			name, err := (&connection{Template: template}).username(kinds()[mysqlPlugin], long, long)
			if err != nil || seen[name] || !regexp.MustCompile(want).MatchString(name) {
				t.Fatalf("%s generates %q, want a new one like %s: %v", template, name, want, err)
			}
			seen[name] = true
		}
	}
}

func TestMySQLParameters(t *testing.T) {
	const url = "root:p@s/s:(word)@tcp(127.0.0.1:1)/app?timeout=1s"
	m := newMount(t)
	m.must(engine.Update, "config/my", object{"plugin_name": mysqlPlugin, "connection_url": url, "verify_connection": false, "tls_server_name": "db", "tls_skip_verify": true})
	details := m.must(engine.Read, "config/my", nil)["connection_details"].(object)
	if details["connection_url"] != "root:*****@tcp(127.0.0.1:1)/app?timeout=1s" || details["tls_server_name"] != "db" || details["tls_skip_verify"] != true {
		t.Errorf("details %v", details)
	}
	m.must(engine.Update, "config/my", details) // what was read can be written back
	page := string(must(os.ReadFile("../../../docs/format/database.md")))
	if got := string(must(json.Marshal(m.connection("my")))); !strings.Contains(page, "\n"+got+"\n") {
		t.Errorf("stored %s, which is not the vector", got)
	}
	for why, change := range map[string]object{
		"does not accept private_key":      {"private_key": "x"},
		"tls_certificate_key must contain": {"tls_certificate_key": "x"},
		"connection_url is required":       {"connection_url": ""},
		"cannot connect":                   {"verify_connection": true},
	} {
		m.fails(engine.Update, "config/my", change, engine.Invalid, why)
	}
}

// A form shows the masked connection_url, and sends it back with an edit.
func TestMaskNeverReplacesAPassword(t *testing.T) {
	m := newMount(t)
	for _, c := range []struct{ plugin, url, edit string }{
		{mysqlPlugin, "root:secret@tcp(127.0.0.1:1)/", "?timeout=5s"},
		{plugin, "postgresql://root:secret@127.0.0.1:1/app", "?sslmode=disable"},
		{plugin, "postgresql://root@127.0.0.1:1/app?password=secret", "&sslmode=disable"},
		{plugin, "host=127.0.0.1 port=1 user=root password=secret", " sslmode=disable"},
	} {
		m.must(engine.Update, "config/db", object{"plugin_name": c.plugin, "connection_url": c.url, "verify_connection": false})
		shown := fmt.Sprint(m.must(engine.Read, "config/db", nil)["connection_details"].(object)["connection_url"])
		m.fails(engine.Update, "config/db", object{"connection_url": shown + c.edit}, engine.Invalid, "the mask that responses show instead of the password")
		if got := m.connection("db").URL; got != c.url {
			t.Errorf("stored %s, want %s", got, c.url)
		}
		m.must(engine.Update, "config/db", object{"connection_url": c.url + c.edit})
		m.must(engine.Update, "config/db", object{"connection_url": strings.Replace(c.url, "secret", "{{password}}", 1), "password": "secret"})
		m.fails(engine.Update, "config/db", object{"connection_url": shown}, engine.Invalid, "the mask that responses show instead of the password")
		m.must(engine.Delete, "config/db", nil)
	}
}

// PostgreSQL has always ignored tls_skip_verify, and ignoring it weakens nothing.
func TestPostgreSQLIgnoresSkipVerify(t *testing.T) {
	resp, err := newMount(t).Do(engine.Update, "config/pg", object{"plugin_name": "postgresql-database-plugin", "connection_url": "postgresql://u:p@127.0.0.1:1/app",
		"verify_connection": false, "tls_skip_verify": true})
	if err != nil || !strings.Contains(fmt.Sprint(resp.Warnings), "tls_skip_verify is ignored") {
		t.Errorf("got %v, %v", resp, err)
	}
}
