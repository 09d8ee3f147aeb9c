//go:build integration

package inplace_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"filippo.io/age"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
	"github.com/strongroom/strongroom/test/helpers/vaultdata/volumes"
)

const (
	vaultSnapshot = "../../helpers/vaultdata/atomic/vault.snap"
	fileArchive   = "../../helpers/vaultdata/volumes/file.tar.gz"
)

func (s *site) abs(path string) string {
	s.t.Helper()
	path, err := filepath.Abs(path)
	s.must(err)
	return path
}

func TestOutdatedFilesOfATakeoverAreNotImported(t *testing.T) {
	t.Parallel()
	s := stopped(t, "other", 1)
	n := s.Nodes[0]
	volumes.Unpack(t, "other", n.Data, n.ClusterAddr)
	s.start(n)
	s.succeeds(n, importInPlace)
	s.succeeds(n, "login "+s.vault.RootToken)
	s.fails(n, "operator import "+n.Data, "Strongroom has taken over", "snapshot save", `pass the path of that directory's vault.db file (Raft) or its "core" subdirectory`)
	s.fails(n, "operator import "+filepath.Join(n.Data, "vault.db"), "Code: 400") // it reaches the server, with the stored token
	s.fails(n, "operator raft snapshot restore -force "+s.abs(vaultSnapshot), "a snapshot of Vault or OpenBao", "vault operator import")
}

func TestDamagedFilesAreNeverDroppedSilently(t *testing.T) {
	t.Parallel()
	s, n := onFile(t)
	empty := func(name string) error { return os.Truncate(name, 0) }
	swap := func(name string) error { // a value is bound to its path
		return errors.Join(os.Remove(name), os.Link(filepath.Join(n.Data, "core/_mounts"), name))
	}
	for _, c := range []struct {
		file   string
		damage func(string) error
		want   string
	}{
		{"core/_mounts", os.Remove, "* Vault's data is damaged: the mount table core/mounts is missing or empty"},
		{"core/_mounts", empty, "the mount table core/mounts is missing or empty"},
		{"logical/*/_early", empty, "/early"},
		{"sys/policy/_default", empty, "the record's file is empty"},
		{"sys/policy/_default", swap, "* Vault's data is damaged: the value at sys/policy/default was altered. Restore that record"},
		{"core/_auth", func(name string) error {
			return errors.Join(os.MkdirAll(n.Data+"/auth/uuid", 0o700), os.Rename(name, n.Data+"/auth/uuid/_user"))
		}, "the mount table core/auth is missing or empty"},
	} {
		s.remove(n.Data, "core", "logical", "sys", "auth")
		volumes.Unpack(t, "file", n.Data)
		files, err := filepath.Glob(filepath.Join(n.Data, c.file))
		s.must(err)
		s.must(c.damage(files[0]))
		s.start(n)
		s.fails(n, importInPlace+"-fail-on-loss", c.want)
	}
}

func TestLostResponseSaysHowToLearnTheOutcome(t *testing.T) {
	t.Parallel()
	s, n := onFile(t)
	dying := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if io.Copy(io.Discard, r.Body); r.Method == http.MethodPost {
			panic(http.ErrAbortHandler)
		}
		resp, err := http.Get(n.Addr + r.URL.Path)
		if err != nil {
			t.Error(err)
			return
		}
		defer resp.Body.Close()
		io.Copy(w, resp.Body)
	}))
	defer dying.Close()
	command := "operator import -address=" + dying.URL + " "
	s.fails(n, command+"-in-place", "all or nothing", "vault status")
	s.fails(n, command+s.abs(fileArchive), "all or nothing", "vault secrets list")
	if out := s.fails(n, "operator import "+s.abs(fileArchive)); strings.Contains(out, "all or nothing") {
		t.Errorf("the server has responded, so the outcome is known:\n%s", out)
	}
}

func TestHangupRemovesTheUnpackedArchive(t *testing.T) {
	t.Parallel()
	testenv.CatchSIGHUP(t)
	s, n := onFile(t)
	temp := t.TempDir()
	isEmpty := func() bool {
		entries, err := os.ReadDir(temp)
		s.must(err)
		return len(entries) == 0
	}
	cmd := s.command(n, "operator import "+s.abs(fileArchive))
	cmd.Stdin, cmd.Env = nil, append(cmd.Env, "TMPDIR="+temp)
	keys, err := cmd.StdinPipe()
	s.must(err)
	s.must(cmd.Start())
	poll.Until(s.t, "the unpacked archive", func() bool { return !isEmpty() })
	s.must(errors.Join(cmd.Process.Signal(syscall.SIGHUP), keys.Close()))
	if cmd.Wait(); !isEmpty() {
		t.Error("the unpacked archive is still there")
	}
}

func TestExportUsesTheTokenOfLogin(t *testing.T) {
	t.Parallel()
	s, n := onFile(t)
	s.succeeds(n, importInPlace)
	s.succeeds(n, "login "+s.vault.RootToken)
	key, err := age.GenerateHybridIdentity()
	s.must(err)
	s.succeeds(n, "operator export -age "+key.Recipient().String()+" all.age")
}
