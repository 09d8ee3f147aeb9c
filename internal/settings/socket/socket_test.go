package socket

import (
	"errors"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestListenSetsPermissions(t *testing.T) {
	t.Chdir(t.TempDir())
	access := Access{Mode: 0o660, Owner: os.Getuid(), Group: os.Getgid()}
	if access.Owner == 0 {
		access.Owner, access.Group = 1234, 5678
	}
	ln, err := Listen("s", access)
	if err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat("s")
	if err != nil {
		t.Fatal(err)
	}
	if stat := info.Sys().(*syscall.Stat_t); (Access{info.Mode().Perm(), int(stat.Uid), int(stat.Gid)}) != access {
		t.Errorf("mode %v, owner %d:%d; want %+v", info.Mode(), stat.Uid, stat.Gid, access)
	}
	ln.Close()
	if _, err := os.Stat("s"); err == nil {
		t.Error("the socket is left behind")
	}
}

func TestListenReplacesOnlyAStaleSocket(t *testing.T) {
	t.Chdir(t.TempDir())
	killed, err := net.ListenUnix("unix", &net.UnixAddr{Name: "s"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Listen("s", OwnerOnly()); !errors.Is(err, ErrInUse) {
		t.Errorf("a socket in use: %v", err)
	}
	killed.SetUnlinkOnClose(false)
	killed.Close()
	ln, err := Listen("s", OwnerOnly())
	if err != nil {
		t.Fatalf("a stale socket: %v", err)
	}
	ln.Close()

	if err := os.WriteFile("s", []byte("data"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Listen("s", OwnerOnly()); err == nil || !strings.Contains(err.Error(), "not a socket") {
		t.Errorf("a regular file: %v", err)
	}
	if text, _ := os.ReadFile("s"); string(text) != "data" {
		t.Error("the file was replaced")
	}
}
