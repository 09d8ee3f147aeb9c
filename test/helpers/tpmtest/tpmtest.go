// Package tpmtest runs Debian's swtpm, a TPM in software, on a Unix socket for tests. It never touches a real TPM.
package tpmtest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// TPM is one machine's TPM. Its state survives PowerOff. Its methods are not for concurrent use.
type TPM struct {
	Socket string // the value for the seal's device setting

	t      testing.TB
	dir    string
	flags  []string
	cmd    *exec.Cmd // nil while the power is off
	exited <-chan struct{}
}

// New starts a new TPM 2.0, which stops with the test.
func New(t testing.TB) *TPM {
	t.Helper()
	return NewWithFlags(t, "--tpm2", "--flags", "not-need-init,startup-clear")
}

// NewWithFlags is New with other flags for swtpm. Without --tpm2, it is a TPM 1.2.
func NewWithFlags(t testing.TB, flags ...string) *TPM {
	t.Helper()
	for name, binary := range map[string]string{"swtpm": "swtpm", "tpm2-tools": "tpm2"} {
		if err := apt.Install(name, "", func() bool { _, err := exec.LookPath(binary); return err == nil }); err != nil {
			t.Fatal(err)
		}
	}
	dir := socketdir.New(t)
	m := &TPM{Socket: filepath.Join(dir, "socket"), t: t, dir: dir, flags: flags}
	t.Cleanup(m.PowerOff)
	m.PowerOn()
	return m
}

// PowerOn starts the TPM, with all PCRs reset, and waits until it listens.
func (m *TPM) PowerOn() {
	m.t.Helper()
	state := filepath.Join(m.dir, "state")
	if err := os.MkdirAll(state, 0o700); err != nil {
		m.t.Fatal(err)
	}
	cmd := exec.Command("swtpm", append([]string{"socket", "--tpmstate", "dir=" + state,
		"--server", "type=unixio,path=" + m.Socket, "--ctrl", "type=unixio,path=" + m.Socket + ".ctrl"}, m.flags...)...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	exited, err := child.Start(cmd)
	if err != nil {
		m.t.Fatal(err)
	}
	m.cmd, m.exited = cmd, exited
	poll.Within(m.t, poll.Timeout, func() error {
		select {
		case <-exited:
			m.t.Fatalf("swtpm exited: %s", &output)
		default:
		}
		conn, err := net.Dial("unix", m.Socket)
		if err == nil {
			conn.Close()
		}
		return err
	})
}

// PowerOff kills the TPM without TPM2_Shutdown, as a power cut does.
func (m *TPM) PowerOff() {
	if m.cmd != nil {
		_ = m.cmd.Process.Kill() // it may have exited
		<-m.exited
		m.cmd = nil
	}
}

// Wipe cuts the power and deletes the TPM's state. After PowerOn, it is another TPM.
func (m *TPM) Wipe() {
	m.t.Helper()
	m.PowerOff()
	if err := os.RemoveAll(filepath.Join(m.dir, "state")); err != nil {
		m.t.Fatal(err)
	}
}

// Measure extends a PCR of the SHA-256 bank with the digest of event, as firmware does during a boot.
func (m *TPM) Measure(pcr int, event string) {
	m.t.Helper()
	m.Tool("pcrextend", fmt.Sprintf("%d:sha256=%x", pcr, sha256.Sum256([]byte(event))))
}

// Tool runs a command of tpm2-tools, such as "getcap", and returns its output. The command must succeed.
func (m *TPM) Tool(args ...string) string {
	m.t.Helper()
	out, err := m.TryTool(args...)
	if err != nil {
		m.t.Fatal(err)
	}
	return out
}

// TryTool is Tool for a command that may fail. Files that commands create stay available to later ones.
func (m *TPM) TryTool(args ...string) (string, error) {
	cmd := exec.Command("tpm2", args...)
	cmd.Dir, cmd.Env = m.dir, append(os.Environ(), "TPM2TOOLS_TCTI=swtpm:path="+m.Socket)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("tpm2 %v: %w\n%s", args, err, &stderr)
	}
	return string(out), nil
}
