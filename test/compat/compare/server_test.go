package compare

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
	"github.com/strongroom/strongroom/test/helpers/nometadata"
	"github.com/strongroom/strongroom/test/helpers/poll"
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
	return append(nometadata.Env(), "HOME="+home, "PATH="+home+"/bin:"+os.Getenv("PATH"), "TZ=UTC")
}

func startServer(t *testing.T, binary string, useTLS bool) *server {
	supervisor, dir := cluster.NewSupervisor(), t.TempDir()
	t.Cleanup(supervisor.Close)
	host := freeport.Addr(t)
	s := &server{address: "http://" + host, home: t.TempDir()}
	cmd := exec.Command(binary, "server", "-dev", "-dev-root-token-id=root", "-dev-no-store-token", "-dev-listen-address="+host)
	if useTLS {
		s.address, cmd.Args = "https://"+host, append(cmd.Args, "-dev-tls", "-dev-tls-cert-dir="+dir)
	}
	cmd.Dir, cmd.Env = dir, environment(dir)
	process := must(supervisor.Start(cmd, filepath.Join(dir, "log")))(t)
	if err := poll.Wait(t.Context(), s.checkReady); err != nil {
		t.Fatalf("%s did not start: %v\n%s", binary, err, process.Tail())
	}
	s.mock, s.github, s.stop = startMock(t), githubtest.New(t).URL, process.Kill
	return s
}

func (s *server) checkReady(ctx context.Context) error {
	req, err := http.NewRequestWithContext(ctx, "GET", s.address+"/v1/secret/config", nil)
	if err != nil {
		return err
	}
	req.Header.Set("X-Vault-Token", "root")
	resp, _, err := roundTrip(req, nil)
	if err == nil && resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return err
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
