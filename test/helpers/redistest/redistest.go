// Package redistest runs a real Redis or Valkey for tests, on a loopback port and in a temporary directory.
package redistest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Admin and Password are for the connection under test, which may rotate the password. The methods of Server log in as another user.
const (
	Admin    = "admin"
	Password = "super-Secret-1"

	tester  = "tester"
	timeout = time.Minute
)

// Options select the server. The zero value is Debian's Redis with an ACL file.
type Options struct {
	Valkey    bool     // conda-forge's Valkey
	NoACLFile bool     // users are defined in the configuration file, so ACL SAVE fails
	Config    []string // more lines of the configuration file
}

// Server is a running Redis or Valkey. Its default user is off.
type Server struct {
	Host string // 127.0.0.1
	Port int
	Dir  string // holds server.conf and acl/users.acl

	binary string
	proc   *exec.Cmd
	done   <-chan struct{}
}

// New starts a server, which exits with the test.
func New(t testing.TB, o Options) *Server {
	t.Helper()
	s := &Server{Host: "127.0.0.1", Port: freeport.Port(t), Dir: t.TempDir(), binary: install(t, o.Valkey)}
	users := []string{"user default off", "user " + Admin + " on >" + Password + " ~* &* +@all", "user " + tester + " on >" + Password + " ~* &* +@all"}
	config := []string{"bind " + s.Host, "port " + strconv.Itoa(s.Port), "dir " + strconv.Quote(s.Dir), `save ""`, "masteruser " + tester, "masterauth " + Password}
	if o.NoACLFile {
		config = append(config, users...)
	} else {
		config = append(config, "aclfile "+strconv.Quote(s.ACLFile()))
		writeLines(t, s.ACLFile(), users)
	}
	writeLines(t, filepath.Join(s.Dir, "server.conf"), append(config, o.Config...))
	t.Cleanup(func() { s.Stop(t) })
	s.Start(t)
	return s
}

// install returns the path of the server's binary. Debian's redis-tools has it under another name, and starts no service.
func install(t testing.TB, valkey bool) string {
	t.Helper()
	if valkey {
		if path, err := exec.LookPath("valkey-server"); err == nil {
			return path
		}
		return filepath.Join(conda.Require(t, "valkey-server"), "valkey-server")
	}
	var path string
	err := apt.Install("redis-tools", "", func() bool {
		path, _ = exec.LookPath("redis-check-rdb")
		return path != ""
	})
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func writeLines(t testing.TB, path string, lines []string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Start starts a stopped server, and waits until it accepts logins.
func (s *Server) Start(t testing.TB) {
	t.Helper()
	log, err := os.Create(filepath.Join(s.Dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	s.proc = exec.Command(s.binary, filepath.Join(s.Dir, "server.conf"))
	s.proc.Args[0] = "redis-server" // the binary chooses what to be by its name
	s.proc.Stdout, s.proc.Stderr = log, log
	s.proc.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if s.done, err = child.Start(s.proc); err != nil {
		t.Fatal(err)
	}
	poll.Within(t, poll.Timeout, func() error {
		select {
		case <-s.done:
			text, _ := os.ReadFile(log.Name())
			t.Fatalf("the server exited:\n%s", text)
		default:
		}
		return s.Login(tester, Password)
	})
}

// Stop kills the server, so that it saves nothing.
func (s *Server) Stop(t testing.TB) {
	t.Helper()
	if s.proc != nil && s.proc.Process != nil {
		_ = s.proc.Process.Kill() // it may have exited
		<-s.done
	}
}

// Restart kills the server and starts it again. It then has the users that were saved.
func (s *Server) Restart(t testing.TB) {
	t.Helper()
	s.Stop(t)
	s.Start(t)
}

// Addr is where the server listens.
func (s *Server) Addr() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

// ACLFile is the path of the ACL file. It is alone in its directory.
func (s *Server) ACLFile() string { return filepath.Join(s.Dir, "acl", "users.acl") }

// Connection returns the parameters of a database connection as Admin that allows all roles.
func (s *Server) Connection() map[string]any {
	return map[string]any{"plugin_name": "redis-database-plugin", "host": s.Host, "port": s.Port, "username": Admin, "password": Password, "allowed_roles": "*"}
}

// Dial logs in as user. The caller closes the connection.
func (s *Server) Dial(user, password string) (redis.Conn, error) {
	conn, err := redis.Dial("tcp", s.Addr(), redis.DialReadTimeout(timeout))
	if err != nil {
		return nil, err
	}
	if _, err := conn.Do("AUTH", user, password); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// Login returns why user cannot log in with password, or nil.
func (s *Server) Login(user, password string) error {
	conn, err := s.Dial(user, password)
	if err == nil {
		conn.Close()
	}
	return err
}

// RunCommand runs a command with all permissions, and returns the strings and numbers of its reply, with nested lists flattened.
func (s *Server) RunCommand(t testing.TB, command string, args ...any) []string {
	t.Helper()
	conn, err := s.Dial(tester, Password)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	reply, err := conn.Do(command, args...)
	if err != nil {
		t.Fatalf("%s %v: %v", command, args, err)
	}
	return flatten(reply)
}

func flatten(reply any) (values []string) {
	switch v := reply.(type) {
	case nil:
	case []any:
		for _, item := range v {
			values = append(values, flatten(item)...)
		}
	case []byte:
		values = []string{string(v)}
	default:
		values = []string{fmt.Sprint(v)}
	}
	return values
}

// Users returns the sorted names of the users, without those that the server started with.
func (s *Server) Users(t testing.TB) []string {
	t.Helper()
	users := slices.DeleteFunc(s.RunCommand(t, "ACL", "USERS"), func(name string) bool { return name == "default" || name == Admin || name == tester })
	slices.Sort(users)
	return users
}
