// Package mysqltest runs a real MariaDB for tests, on a loopback port and in a temporary directory.
// With STRONGROOM_TEST_MYSQL set to a version such as 8.4, it runs that MySQL from conda-forge instead.
package mysqltest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Admin is the user 'admin'@'%', who has all privileges with the grant option.
const Admin = "admin"

// timeout bounds a stop or a query.
const timeout = time.Minute

// Server is a running MariaDB or MySQL with an empty database called app.
type Server struct {
	Host     string // 127.0.0.1
	Port     int
	Password string // of Admin
	MariaDB  bool

	binary, dir string
	args        []string
	proc        *exec.Cmd
	done        <-chan struct{}
}

// New starts a server that stops with the test. args are added to its command line.
func New(t testing.TB, args ...string) *Server {
	t.Helper()
	s, stop, err := Shared(args...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return s
}

// Shared starts a server for several tests. Call stop after the last one.
func Shared(args ...string) (s *Server, stop func(), err error) {
	port, release, err := freeport.Reserve()
	if err != nil {
		return nil, nil, err
	}
	s = &Server{Host: "127.0.0.1", Port: port, Password: "super-Secret-1", args: args}
	if s.dir, err = os.MkdirTemp("", "strongroom-mysql-"); err != nil {
		release()
		return nil, nil, err
	}
	stop = func() {
		s.signal(syscall.SIGKILL)
		os.RemoveAll(s.dir)
		release()
	}
	for _, step := range []func() error{s.install, s.start} {
		if err := step(); err != nil {
			stop()
			return nil, nil, err
		}
	}
	return s, stop, nil
}

// command runs the server's binary on its directory, without the machine's option files.
func (s *Server) command(args ...string) *exec.Cmd {
	common := []string{"--no-defaults", "--datadir=" + filepath.Join(s.dir, "data"), "--tmpdir=" + s.dir, "--skip-name-resolve",
		"--innodb-buffer-pool-size=16M", "--innodb-flush-log-at-trx-commit=2", "--innodb-use-native-aio=0", "--performance-schema=0"}
	if os.Getuid() == 0 {
		common = append(common, "--user=root")
	}
	if s.MariaDB {
		common = append(common, "--innodb-log-file-size=4M", "--debug-no-sync")
	} else {
		common = append(common, "--innodb-redo-log-capacity=8M", "--skip-log-bin", "--loose-mysqlx=0")
	}
	cmd := exec.Command(s.binary, append(common, args...)...)
	cmd.Dir = s.dir
	return cmd
}

// Start starts the server again after Stop, on the same port and data.
func (s *Server) Start(t testing.TB) {
	t.Helper()
	if err := s.start(); err != nil {
		t.Fatal(err)
	}
}

func (s *Server) start() error {
	log, err := os.Create(filepath.Join(s.dir, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	setup := filepath.Join(s.dir, "setup.sql")
	statements := fmt.Sprintf("CREATE USER IF NOT EXISTS %s IDENTIFIED BY '%s';\nGRANT ALL ON *.* TO %[1]s WITH GRANT OPTION;\nCREATE DATABASE IF NOT EXISTS app;\n", Admin, s.Password)
	if err := os.WriteFile(setup, []byte(statements), 0o600); err != nil {
		return err
	}
	cmd := s.command(append([]string{"--bind-address=" + s.Host, "--port=" + strconv.Itoa(s.Port), "--socket=" + filepath.Join(s.dir, "socket"), "--init-file=" + setup}, s.args...)...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	done, err := child.Start(cmd)
	if err != nil {
		return err
	}
	s.proc, s.done = cmd, done
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	err = poll.Wait(ctx, func(context.Context) error {
		select {
		case <-done:
			cancel(errors.New("it exited"))
		default:
		}
		return s.Login(Admin, s.Password)
	})
	if err != nil {
		text, _ := os.ReadFile(log.Name())
		return fmt.Errorf("%s accepts no connections: %w\n%s", s.binary, err, text)
	}
	return nil
}

// Stop shuts the server down. Its connections break, and its data stays.
func (s *Server) Stop(t testing.TB) {
	t.Helper()
	if !s.signal(syscall.SIGTERM) {
		t.Fatalf("%s does not exit", s.binary)
	}
}

// signal sends sig and reports whether the server exited.
func (s *Server) signal(sig syscall.Signal) bool {
	if s.proc == nil {
		return true
	}
	s.proc.Process.Signal(sig) // it may have exited
	select {
	case <-s.done:
		return true
	case <-time.After(timeout):
		return false
	}
}

// Addr is the address that the server listens on.
func (s *Server) Addr() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

// URL is a connection_url for the server.
func (s *Server) URL() string { return "{{username}}:{{password}}@tcp(" + s.Addr() + ")/" }

// Open returns a pool for user, which accepts several statements in one query. The caller closes it.
func (s *Server) Open(user, password string) (*sql.DB, error) {
	c := mysql.NewConfig()
	c.User, c.Passwd, c.Addr = user, password, s.Addr()
	c.MultiStatements, c.Logger = true, &mysql.NopLogger{}
	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

// Login returns nil if user can log in with password.
func (s *Server) Login(user, password string) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	db, err := s.Open(user, password)
	if err != nil {
		return err
	}
	defer db.Close()
	return db.PingContext(ctx)
}

// Query runs statements as Admin and returns all their rows, each with its columns joined by '|'.
func (s *Server) Query(t testing.TB, statements string) []string {
	t.Helper()
	rows, err := s.query(statements)
	if err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
	return rows
}

func (s *Server) query(statements string) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	db, err := s.Open(Admin, s.Password)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	rows, err := db.QueryContext(ctx, statements)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	out := []string{}
	for more := true; more; more = rows.NextResultSet() {
		for rows.Next() {
			line, err := join(rows)
			if err != nil {
				return nil, err
			}
			out = append(out, line)
		}
	}
	return out, rows.Err()
}

// join returns the columns of the current row, separated by '|'.
func join(rows *sql.Rows) (string, error) {
	columns, err := rows.Columns()
	if err != nil {
		return "", err
	}
	values := make([]any, len(columns))
	for i := range values {
		values[i] = new(sql.NullString)
	}
	if err := rows.Scan(values...); err != nil {
		return "", err
	}
	for i, v := range values {
		columns[i] = v.(*sql.NullString).String
	}
	return strings.Join(columns, "|"), nil
}

// Users returns the sorted names of the users that start with prefix, each once.
func (s *Server) Users(t testing.TB, prefix string) []string {
	t.Helper()
	return s.Query(t, fmt.Sprintf("SELECT DISTINCT User FROM mysql.user WHERE HEX(User) LIKE '%X%%' ORDER BY User", prefix))
}

// Hosts returns the sorted hosts for which user has an account.
func (s *Server) Hosts(t testing.TB, user string) []string {
	t.Helper()
	return s.Query(t, fmt.Sprintf("SELECT Host FROM mysql.user WHERE HEX(User) = '%X' ORDER BY Host", user))
}
