package compare

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

// A server is a development server on loopback, whose root token is "root".
type server struct {
	address string
	home    string // an empty directory for the scenario's files
	mock    string // host:port of a socket that closes every connection
	github  string // the base_url of a stand-in for GitHub
	stop    func()
}

// environment keeps a process away from the user's files and from metadata addresses.
func environment(home string) []string {
	return []string{"HOME=" + home, "PATH=" + home + "/bin:" + os.Getenv("PATH"), "TZ=UTC", "AWS_EC2_METADATA_DISABLED=true"}
}

func startServer(t *testing.T, binary string, useTLS bool) *server {
	supervisor, dir := cluster.NewSupervisor(), t.TempDir()
	t.Cleanup(supervisor.Close)
	var process *cluster.Process
	for range 5 { // another process may take the port first
		host := freeAddress(t)
		s := &server{address: "http://" + host, home: t.TempDir()}
		cmd := exec.Command(binary, "server", "-dev", "-dev-root-token-id=root", "-dev-no-store-token", "-dev-listen-address="+host)
		if useTLS {
			s.address, cmd.Args = "https://"+host, append(cmd.Args, "-dev-tls", "-dev-tls-cert-dir="+dir)
		}
		cmd.Dir, cmd.Env = dir, environment(dir)
		process = must(supervisor.Start(cmd, filepath.Join(dir, "log")))(t)
		if s.waitUntilReady(t, process) {
			s.mock, s.github, s.stop = startMock(t), githubtest.New(t).URL, process.Kill
			return s
		}
		process.Kill()
	}
	t.Fatalf("%s did not start:\n%s", binary, process.Tail())
	return nil
}

// freeAddress returns an address whose next port is free too, since a development server takes both.
func freeAddress(t *testing.T) string {
	for {
		first := must(net.Listen("tcp", "127.0.0.1:0"))(t)
		second, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", first.Addr().(*net.TCPAddr).Port+1))
		first.Close()
		if err == nil {
			second.Close()
			return first.Addr().String()
		}
	}
}

func (s *server) waitUntilReady(t *testing.T, process *cluster.Process) bool {
	for deadline := time.Now().Add(3 * time.Minute); time.Now().Before(deadline); {
		req := must(http.NewRequestWithContext(t.Context(), "GET", s.address+"/v1/secret/config", nil))(t)
		req.Header.Set("X-Vault-Token", "root")
		if resp, _, err := roundTrip(req, nil); err == nil && resp.StatusCode == http.StatusOK {
			return true
		}
		select {
		case <-process.Exited():
			return false
		case <-time.After(100 * time.Millisecond):
		}
	}
	return false
}

func startMock(t *testing.T) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()
	return listener.Addr().String()
}

// variables returns the variables that every scenario starts with.
func (s *server) variables() *variables {
	_, host, _ := strings.Cut(s.address, "://")
	return &variables{
		values: map[string]string{"ADDR": s.address, "HOST": host, "MOCK": s.mock, "GITHUB": s.github, "TMP": s.home},
		places: [][2]string{{s.github, "$GITHUB"}, {host, "$HOST"}, {s.mock, "$MOCK"}, {s.home, "$TMP"}},
		names:  map[string]string{},
	}
}
