package mysqltest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/conda"
)

const mariadbd = "/usr/sbin/mariadbd"

// install finds or installs the server's binary, and creates its data directory.
func (s *Server) install() error {
	prepare := s.bootstrapMariaDB
	if version := os.Getenv("STRONGROOM_TEST_MYSQL"); version != "" {
		prepare = func() (*exec.Cmd, error) {
			bin, err := conda.Install(context.Background(), os.Stderr, "mysql-server="+version)
			s.binary = filepath.Join(bin, "mysqld")
			return s.command("--initialize-insecure"), err
		}
	}
	cmd, err := prepare()
	if err != nil {
		return err
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s could not create its data directory: %w\n%s", s.binary, err, out)
	}
	return nil
}

// bootstrapMariaDB returns the command that creates the system tables. mariadb-install-db would need the package
// mariadb-server, which starts a service.
func (s *Server) bootstrapMariaDB() (*exec.Cmd, error) {
	s.binary, s.MariaDB = mariadbd, true
	err := apt.Install("mariadb-server-core", "", func() bool {
		_, err := os.Stat(mariadbd)
		return err == nil
	})
	if err != nil {
		return nil, err
	}
	script := []byte("CREATE DATABASE IF NOT EXISTS mysql;\nUSE mysql;\nSET @auth_root_socket=NULL;\n")
	for _, name := range []string{"system_tables", "system_tables_data"} {
		found, _ := filepath.Glob("/usr/share/m*/m*_" + name + ".sql") // mysql/mysql_ before MariaDB 11, mariadb/mariadb_ since
		if len(found) == 0 {
			return nil, fmt.Errorf("MariaDB's %s.sql is not in /usr/share", name)
		}
		text, err := os.ReadFile(found[0])
		if err != nil {
			return nil, err
		}
		script = append(script, text...)
	}
	script = append(script, "DELETE FROM global_priv WHERE User IN ('root', '');\n"...) // they have no password
	cmd := s.command("--bootstrap")
	cmd.Stdin = bytes.NewReader(script)
	return cmd, os.Mkdir(filepath.Join(s.dir, "data"), 0o700)
}
